namespace Paxos.Protocol.Log;

/// <summary>Notifications of one command that reach each watcher together, each with another topic. Any thread may read the set.</summary>
internal interface INotificationSet
{
    /// <summary>The log and the actors read at most this many notifications of a set, because a set may have millions.</summary>
    const int MaxEager = 128;

    int Count { get; }

    /// <summary>The memory that the set keeps alive. It is the same on all replicas.</summary>
    long SizeBytes { get; }

    /// <summary>Returns the notifications of a topic or a prefix, lazily, and in the same order on all replicas.</summary>
    IEnumerable<(string Topic, Value Notification)> About(string topicOrPrefix = "", bool isPrefix = true);
}
