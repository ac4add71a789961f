using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>One watch of a topic, or of all topics with a prefix.</summary>
/// <param name="after">The last index that the caller has seen. Null: the watch begins with the current state.</param>
internal abstract class Watcher(string topicOrPrefix, bool isPrefix, ulong? after)
{
    public string TopicOrPrefix => topicOrPrefix;

    public bool IsPrefix => isPrefix;

    public ulong? After => after;

    /// <summary>The lowest index of a reset. Null: no read has confirmed one, so the watcher ends if it needs a reset.</summary>
    public ulong? NotBefore { get; set; } = 0;

    /// <summary>Set before the watch begins. Null: nobody counts what the watcher pins.</summary>
    public WatchPins? Pins { get; set; }

    public abstract bool IsClosed { get; }

    /// <summary>
    /// Returns an action that begins the watch with the current state. The learner waits for this method, so its duration must not grow
    /// with the size of the state.
    /// </summary>
    public abstract Action Read(IStateMachine machine, ulong index);

    /// <summary>Returns false if the caller has fallen behind, which ends the watch.</summary>
    public abstract bool Offer(Notified notified);

    public abstract bool Progress(ulong index);

    public abstract void End(Exception? reason = null);

    /// <summary>Ends the watch, and releases all its pins at once, although the caller has not read them.</summary>
    public virtual void Drop() => End();

    protected bool IsAbout(string topic) => isPrefix ? topic.StartsWith(topicOrPrefix, StringComparison.Ordinal) : topic == topicOrPrefix;
}
