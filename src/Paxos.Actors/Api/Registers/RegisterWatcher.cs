using System.Collections.Concurrent;
using System.Diagnostics.CodeAnalysis;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Limits;
using Paxos.Actors.Log;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Registers;

internal sealed class RegisterWatcher(string keyOrPrefix, bool isPrefix, ulong? after, int buffer, SharedBuffer? memory = null)
    : BufferedWatcher<RegisterEvent>(keyOrPrefix, isPrefix, after, buffer, memory)
{
    // A watcher is reset if it gets a large set while earlier ones of this size still wait.
    private const long MaxSharedBytes = 16 * 1024 * 1024;

    // Only the first event of a revision is in the buffer, so the buffer never ends inside a transaction. This holds the others.
    private readonly ConcurrentDictionary<ulong, Remainder> remainingByRevision = new(concurrencyLevel: 1, capacity: 1);

    // The caller's thread holds it while it takes an event, because an actor may drop what it reads.
    private readonly Lock gate = new();
    private bool isDropped;

    // True if the caller has a part of a reset or of a revision.
    private bool isInside;

    // Of the reset or the revision that the caller is reading.
    private Pin? pin;

    // The caller's thread reads the rows of a reset, because copying them into the buffer would block an actor.
    private IReadOnlyList<RegisterRow> rows = [];
    private ulong rowsRevision;
    private int nextRow;

    // The rest of the revision that the caller is reading.
    private IEnumerator<RegisterEvent>? remaining;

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
        using var beginning = gate.EnterScope();
        if (current.Count == 0)
            Begin(new RegisterEvent(RegisterEventKind.Reset, revision, TopicOrPrefix, null, 0), more);
        else if (IsPrefix)
            (rows, rowsRevision, pin) = (current, revision, Pins?.Add(this));
        else
            Begin(ToReset(current[0], revision), more);
        // After this event, the caller can go on at another node. The event also wakes the caller.
        if (IsPrefix)
            Begin(new RegisterEvent(RegisterEventKind.Progress, revision, TopicOrPrefix, null, 0), more);
    }

    public override ulong IndexOf(RegisterEvent item) => item.HasMore ? item.Version : item.Revision;

    protected override int ValueBytesOf(RegisterEvent item) => item.HasMore ? remainingByRevision[item.Version].Bytes : item.Value?.Length ?? 0;

    public override void Drop()
    {
        lock (gate)
        {
            (isDropped, rows, nextRow, remaining) = (true, [], 0, null);
            while (base.TryTake(out _))
                continue;
            foreach (var held in remainingByRevision.Values.Select(each => each.Pin).Append(pin))
                held?.IsReleased = true;
            remainingByRevision.Clear();
        }
        End();
    }

    protected override bool TryTake([MaybeNullWhen(false)] out RegisterEvent next)
    {
        lock (gate)
        {
            // A reset must not follow a part of another one, or of a transaction, because the caller could take them for one.
            if (isDropped && isInside)
                throw new NotAppliedException(
                    NotAppliedReason.Overloaded, "The watch has ended, because it was read too slowly. Watch again.");
            next = default;
            if (isDropped || !(TryTakeRow(out next) || TryTakeChange(out next)))
                return false;
            isInside = next.HasMore || (IsPrefix && next.Kind == RegisterEventKind.Reset);
            return true;
        }
    }

    private bool TryTakeRow([MaybeNullWhen(false)] out RegisterEvent next)
    {
        next = default;
        if (nextRow == rows.Count)
            return false;
        next = ToReset(rows[nextRow++], rowsRevision);
        // The rows may keep a frozen view of the whole store in memory.
        if (nextRow == rows.Count)
            (rows, nextRow) = ([], 0);
        return true;
    }

    private bool TryTakeChange([MaybeNullWhen(false)] out RegisterEvent next)
    {
        if (remaining?.MoveNext() == true)
        {
            next = remaining.Current;
            return true;
        }
        pin?.IsReleased = true;
        var isTaken = base.TryTake(out next);
        var others = next is { HasMore: true } && remainingByRevision.TryRemove(next.Version, out var found) ? found : null;
        (remaining, pin) = (others?.Events.GetEnumerator(), others?.Pin);
        return isTaken;
    }

    private static RegisterEvent ToReset(RegisterRow row, ulong revision) =>
        new(RegisterEventKind.Reset, revision, row.Key, row.Value.Bytes, row.Version);

    public override bool Offer(Notified notified)
    {
        // A node that lags behind repeats changes that the caller has seen.
        if (notified.Index <= After)
            return true;
        if (isDropped)
            return false;
        if (notified.Set is not { } set)
            return !IsAbout(notified.Topic) || Add(ToEvent(notified.Index, notified.Topic, notified.Notification, hasMore: false));
        var all = EventsOf(notified.Index, set);
        var first = all.Take(INotificationSet.MaxEager).ToList();
        // The caller's thread reads a large set. All watchers share its memory, so it counts as a pin.
        var isLarge = first is [.., { HasMore: true }];
        if (isLarge && remainingByRevision.Values.Sum(waiting => waiting.SharedBytes) > MaxSharedBytes)
            return false;
        var bytes = first.Sum(each => EventBytes + (each.Value?.Length ?? 0));
        if (first.Count <= 1)
            return first.Count == 0 || Add(first[0]);
        var others = remainingByRevision[notified.Index] = isLarge
            ? new Remainder(all.Skip(1), bytes, set.SizeBytes, Pins?.Add(this))
            : new Remainder(first.Skip(1), bytes, SharedBytes: 0, Pin: null);
        if (Add(first[0]))
            return true;
        remainingByRevision.TryRemove(notified.Index, out _);
        others.Pin?.IsReleased = true;
        return false;
    }

    private IEnumerable<RegisterEvent> EventsOf(ulong revision, INotificationSet set)
    {
        using var changes = set.About(TopicOrPrefix, IsPrefix).GetEnumerator();
        for (var hasMore = changes.MoveNext(); hasMore;)
        {
            var (key, notification) = changes.Current;
            hasMore = changes.MoveNext();
            yield return ToEvent(revision, key, notification, hasMore);
        }
    }

    private static RegisterEvent ToEvent(ulong revision, string key, Value notification, bool hasMore)
    {
        var (value, version) = RegisterChange.Decode(notification);
        var kind = value is null ? RegisterEventKind.Delete : RegisterEventKind.Put;
        return new RegisterEvent(kind, hasMore ? revision - 1 : revision, key, value?.Bytes, version) { HasMore = hasMore };
    }

    public override bool Progress(ulong index) => index < After || Add(new RegisterEvent(RegisterEventKind.Progress, index, TopicOrPrefix, null, 0));

    /// <summary>The events of a revision after its first one.</summary>
    private sealed record Remainder(IEnumerable<RegisterEvent> Events, int Bytes, long SharedBytes, Pin? Pin);
}
