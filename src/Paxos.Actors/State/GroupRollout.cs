using Paxos.Actors.Settings;
using Paxos.Protocol;

namespace Paxos.Actors.State;

/// <summary>Finds the groups that were added to a formed cluster, and wait until a majority of the voters has their machine.</summary>
/// <remarks>A group counts even if it has run, because a rollback or a second rollout must go on too.</remarks>
/// <param name="isNewNode">True if the data directory was empty when this process started.</param>
internal sealed class GroupRollout(bool isNewNode)
{
    public bool IsPending(LogGroup log, StatusBoard board)
    {
        var name = log.Group.ToString();
        if (PaxosSettings.IsRegisterGroup(name) || board.Logs.Membership.State.InForce is not { Configuration: var members })
            return false;
        // Founders with different machines are a mistake, and no rollout.
        if (isNewNode && members.Epoch == Configuration.FirstEpoch)
            return false;
        // If a voter is down, its last heartbeat says whether it hosts the group.
        return !members.IsQuorumHeard(board.Self, voter => board.Peers.LastOf(voter)?.Groups.Contains(name) ?? board.Peers.HasJustStarted);
    }
}
