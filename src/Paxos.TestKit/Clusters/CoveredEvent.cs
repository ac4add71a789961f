namespace Paxos.TestKit.Clusters;

/// <summary>The events that show whether a run has tested anything. See <see cref="VirtualTime.Require"/>.</summary>
public enum CoveredEvent
{
    /// <summary>Another node has taken over the lead of a group.</summary>
    LeaderChange,

    /// <summary>A call for Paxos, or a call of the load, has ended with an unknown outcome.</summary>
    UnknownOutcome,

    /// <summary>The holder of a lock, a leadership or a lease has lost it without releasing it.</summary>
    ExpiredLock,

    /// <summary>A node or an app has started again.</summary>
    Restart,
}
