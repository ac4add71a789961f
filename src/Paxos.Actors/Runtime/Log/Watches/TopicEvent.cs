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
    public override Action Read(IStateMachine machine, ulong index) => () =>
    {
        Begin(new TopicEvent(TopicEventKind.Reset, index, TopicOrPrefix), more: 2);
        // With this index, the caller can go on at another node.
        Begin(new TopicEvent(TopicEventKind.Progress, index, TopicOrPrefix), more: 2);
    };

    public override bool Offer(Notified notified) =>
        notified.Index <= After
        || !IsAbout(notified.Topic)
        || Add(new TopicEvent(TopicEventKind.Notification, notified.Index, notified.Topic, notified.Notification));

    public override bool Progress(ulong index) => index < After || Add(new TopicEvent(TopicEventKind.Progress, index, TopicOrPrefix));

    public override ulong IndexOf(TopicEvent item) => item.Index;

    protected override int ValueBytesOf(TopicEvent item) => item.Notification.Bytes.Length;
}
