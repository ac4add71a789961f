using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>A stretch of a watch of a topic, or of all topics with a prefix, as the <see cref="WatchesActor"/> sees it.</summary>
/// <param name="after">The last index that the caller has seen. Null: the watcher begins with the current state.</param>
internal abstract class Watcher(string topicOrPrefix, bool isPrefix, ulong? after)
{
    public string TopicOrPrefix => topicOrPrefix;

    public bool IsPrefix => isPrefix;

    /// <summary>The watcher has been given everything up to this index. Null: it needs a reset.</summary>
    public ulong? After { get; protected set; } = after;

    /// <summary>The lowest index of a reset. Null: no read has confirmed one, so the watcher ends if it needs a reset.</summary>
    public ulong? NotBefore { get; set; } = 0;

    /// <inheritdoc cref="WatchMode.IsInternal"/>
    public bool IsInternal { get; set; }

    /// <summary>The index of the last progress that the watcher has been given. Null: it has had none.</summary>
    public ulong? LastProgress { get; set; }

    /// <summary>Returns false if the watcher has ended already.</summary>
    /// <param name="onClosed">Called on the caller's thread.</param>
    public abstract bool Accept(WatchPins pins, Action onClosed);

    /// <summary>
    /// Returns an action that begins the watcher with the current state. The learner waits for this method, so its duration must not grow
    /// with the size of the state.
    /// </summary>
    public abstract Action Read(IStateMachine machine, ulong index);

    /// <summary>Takes the watched notifications of a command, or none of them. Returns false if the watcher has ended.</summary>
    /// <param name="command">All notifications of one index. At least one of them is watched.</param>
    public abstract bool Offer(Notified command);

    public abstract void Progress(ulong index);

    /// <summary>Ends a watcher that has everything up to the index. The next one goes on from the history.</summary>
    public abstract void Pause(ulong through);

    /// <summary>Ends the watcher. Without a reason, the next one begins with a reset.</summary>
    public abstract void End(Exception? reason = null);

    /// <summary>Ends the watcher, and discards all that waits for its caller, unless the caller has released the pin meanwhile.</summary>
    public abstract void Drop(Pin pin);

    public bool IsAbout(string topic) => isPrefix ? topic.StartsWith(topicOrPrefix, StringComparison.Ordinal) : topic == topicOrPrefix;
}
