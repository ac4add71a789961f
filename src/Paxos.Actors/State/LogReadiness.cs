using Paxos.Actors.Platforms;
using Paxos.Protocol;
using Paxos.Protocol.Groups;

namespace Paxos.Actors.State;

/// <summary>Collects from the actors of one log whether this node keeps up with it. Any thread may use it.</summary>
/// <remarks>
/// It has a lock, because a message for each slot would cost throughput. The protocol sees its verdict only in this node's heartbeat,
/// where it says whether a learner is fit for a vote. The leader checks the learner's progress again before it promotes the learner.
/// </remarks>
internal sealed class LogReadiness(CatchUp catchUp, Platform platform)
{
    /// <summary>True once the learner has restored its snapshot, or has found none.</summary>
    public bool HasRestored { get => Volatile.Read(ref field); private set => Volatile.Write(ref field, value); }

    /// <inheritdoc cref="CatchUp.LagMs"/>
    public long LagMs()
    {
        lock (catchUp)
            return catchUp.LagMs(platform.NowMs);
    }

    public void OnChosen(ulong slot, bool isFromPeer)
    {
        lock (catchUp)
            catchUp.OnChosen(slot, isFromPeer, platform.NowMs);
    }

    public void OnApplied(ulong slot)
    {
        HasRestored = true;
        lock (catchUp)
            catchUp.OnApplied(slot, platform.NowMs);
    }

    public void OnLearnerStopped()
    {
        lock (catchUp)
            catchUp.OnLearnerStopped();
    }

    public string? WhyNotReady(GroupState state, NodeId self)
    {
        lock (catchUp)
            return state.Fault ?? state.WhyNotReady(self, catchUp, platform.NowMs);
    }
}
