using Paxos.Actors.Limits;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

internal enum TopicEventKind
{
    Notification,

    /// <summary>Earlier notifications may be missing, so the caller should ask for the current state.</summary>
    Reset,

    /// <summary>There were no notifications up to this index.</summary>
    Progress,
}

internal sealed record TopicEvent(TopicEventKind Kind, ulong Index, string Topic, Value Notification = default)
{
    /// <summary>True for the last notification of a command that matches the watch. False if that is unknown.</summary>
    public bool IsLast { get; init; }
}

internal sealed class TopicWatcher(string topicOrPrefix, bool isPrefix, ulong? after, int buffer, SharedBuffer? memory = null)
    : BufferedWatcher<TopicEvent>(topicOrPrefix, isPrefix, after, buffer, memory)
{
    // With the index of the progress event, the caller can go on at another node.
    public override Action Read(IStateMachine machine, ulong index) =>
        () => Begin(index, [new TopicEvent(TopicEventKind.Reset, index, TopicOrPrefix), ToProgress(index)]);

    protected override TopicEvent ToEvent(ulong index, string topic, Value notification, bool isLast) =>
        new(TopicEventKind.Notification, index, topic, notification) { IsLast = isLast };

    protected override TopicEvent ToProgress(ulong index) => new(TopicEventKind.Progress, index, TopicOrPrefix);
}
