namespace Paxos.Protocol.Groups;

/// <summary>
/// Tells whether this node applies a log promptly enough to serve calls. It notes a chosen slot, and measures how long the learner takes to
/// reach it.
/// </summary>
/// <param name="patienceMs">The time after which a call would fail.</param>
/// <param name="window">The number of slots that can be chosen at once. A larger step means that this node has missed some.</param>
internal sealed class CatchUp(long patienceMs, int window)
{
    private ulong chosen;
    private ulong applied;
    private ulong target;
    private long targetSinceMs;
    private bool keepsUp;
    private bool isLearnerDown;
    private bool hasHeardPeer;

    /// <summary>A message has said that the slots up to this one are chosen.</summary>
    public void OnChosen(ulong slot, bool isFromPeer, long nowMs)
    {
        hasHeardPeer |= isFromPeer;
        if (slot <= chosen)
            return;
        keepsUp &= slot - chosen <= (ulong)window;
        chosen = slot;
        if (applied >= target)
            (target, targetSinceMs) = (chosen, nowMs);
    }

    public void OnApplied(ulong slot, long nowMs)
    {
        (applied, isLearnerDown) = (slot, false);
        if (applied < target)
            return;
        keepsUp = applied >= chosen || nowMs - targetSinceMs <= patienceMs / 2;
        (chosen, target, targetSinceMs) = (Math.Max(chosen, applied), Math.Max(chosen, applied), nowMs);
    }

    public void OnLearnerStopped() => (isLearnerDown, keepsUp, target) = (true, false, chosen);

    /// <summary>Returns how long the learner has been catching up to its target slot, or 0 if it has applied all slots.</summary>
    public long LagMs(long nowMs) => applied < chosen ? nowMs - targetSinceMs : 0;

    /// <summary>Returns why this node cannot serve the group yet, or null.</summary>
    /// <param name="isFollower">True if another node leads.</param>
    public string? Reason(GroupId group, bool isFollower, long nowMs)
    {
        if (isLearnerDown)
            return $"The learner of group {group} has stopped, and restarts. The node's log says why.";
        if (applied < chosen && (!keepsUp || nowMs - targetSinceMs > patienceMs))
            return $"This node is catching up with group {group}.";
        return isFollower && !hasHeardPeer ? $"This node has not heard yet how long the log of group {group} is." : null;
    }
}
