using Paxos.Actors.Limits;
using Paxos.Actors.Log;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Registers;

internal sealed class RegisterWatcher(string keyOrPrefix, bool isPrefix, ulong? after, int buffer, SharedBuffer? memory = null)
    : BufferedWatcher<RegisterEvent>(keyOrPrefix, isPrefix, after, buffer, memory)
{
    public override Action Read(IStateMachine machine, ulong index)
    {
        var store = (RegisterMachine)machine;
        var current = IsPrefix ? store.All(TopicOrPrefix) : [.. store.Answer(new RegisterQuery.Get(TopicOrPrefix)).Rows];
        return () => Reset(index, current);
    }

    public void Reset(ulong revision, IReadOnlyList<RegisterRow> current)
    {
        var events = current.Select(row => new RegisterEvent(RegisterEventKind.Reset, revision, row.Key, row.Value.Bytes, row.Version))
            .DefaultIfEmpty(new RegisterEvent(RegisterEventKind.Reset, revision, TopicOrPrefix, null, 0));
        // After the progress event, the caller can go on at another node.
        if (IsPrefix)
            Begin(revision, events.Append(ToProgress(revision)), rows: current.Count);
        else
            Begin(revision, events, valueBytes: current.Sum(row => row.Value.Bytes.Length));
    }

    protected override RegisterEvent ToEvent(ulong index, string topic, Value notification, bool isLast)
    {
        var (value, version) = RegisterChange.Decode(notification);
        var kind = value is null ? RegisterEventKind.Delete : RegisterEventKind.Put;
        return new RegisterEvent(kind, isLast ? index : index - 1, topic, value?.Bytes, version) { HasMore = !isLast };
    }

    protected override RegisterEvent ToProgress(ulong index) => new(RegisterEventKind.Progress, index, TopicOrPrefix, null, 0);
}
