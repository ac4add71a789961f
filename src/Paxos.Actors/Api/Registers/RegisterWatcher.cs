using System.Diagnostics.CodeAnalysis;
using Paxos.Actors.Limits;
using Paxos.Actors.Log;
using Paxos.Protocol.Log;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Registers;

internal sealed class RegisterWatcher(string keyOrPrefix, bool isPrefix, ulong? after, int buffer, SharedBuffer? memory = null)
    : BufferedWatcher<RegisterEvent>(keyOrPrefix, isPrefix, after, buffer, memory)
{
    // The caller's thread reads the rows of a reset, because copying them into the buffer would block an actor.
    private IReadOnlyList<RegisterRow> rows = [];
    private ulong rowsRevision;
    private int nextRow;

    public override Action Read(IStateMachine machine, ulong index)
    {
        var store = (RegisterMachine)machine;
        var current = IsPrefix ? store.All(TopicOrPrefix) : [.. store.Answer(new RegisterQuery.Get(TopicOrPrefix)).Rows];
        return () => Reset(index, current);
    }

    public void Reset(ulong revision, IReadOnlyList<RegisterRow> current)
    {
        // As many events may wait as there are rows to read. Otherwise steady writes would reset a large prefix again and again.
        var more = current.Count + 1;
        if (current.Count == 0)
            Begin(new RegisterEvent(RegisterEventKind.Reset, revision, TopicOrPrefix, null, 0), more);
        else if (IsPrefix)
            (rows, rowsRevision) = (current, revision);
        else
            Begin(ToReset(current[0], revision), more);
        // After this event, the caller can go on at another node. The event also wakes the caller.
        if (IsPrefix)
            Begin(new RegisterEvent(RegisterEventKind.Progress, revision, TopicOrPrefix, null, 0), more);
    }

    protected override int ValueBytesOf(RegisterEvent item) => item.Value?.Length ?? 0;

    protected override bool TryTake([MaybeNullWhen(false)] out RegisterEvent next)
    {
        if (nextRow == rows.Count)
            return base.TryTake(out next);
        next = ToReset(rows[nextRow++], rowsRevision);
        // The rows may keep a frozen view of the whole store in memory.
        if (nextRow == rows.Count)
            (rows, nextRow) = ([], 0);
        return true;
    }

    private static RegisterEvent ToReset(RegisterRow row, ulong revision) =>
        new(RegisterEventKind.Reset, revision, row.Key, row.Value.Bytes, row.Version);

    public override bool Offer(Notified notified)
    {
        // A node that lags behind repeats changes that the caller has seen.
        if (notified.Index <= After || !IsAbout(notified.Topic))
            return true;
        var change = RegisterChange.Decode(notified.Notification);
        return Add(change.Value is { } value
            ? new RegisterEvent(RegisterEventKind.Put, notified.Index, notified.Topic, value.Bytes, change.Version)
            : new RegisterEvent(RegisterEventKind.Delete, notified.Index, notified.Topic, null, change.Version));
    }

    public override bool Progress(ulong index) => index < After || Add(new RegisterEvent(RegisterEventKind.Progress, index, TopicOrPrefix, null, 0));
}
