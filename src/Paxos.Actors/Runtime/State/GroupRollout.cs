using Paxos.Actors.Settings;
using Paxos.Protocol;

namespace Paxos.Actors.State;

/// <summary>Finds the groups that were added to a formed cluster, and wait until a majority of the voters has their machine.</summary>
/// <param name="isNewNode">True if the data directory was empty when this process started.</param>
/// <param name="added">The groups that this process has added to the directory. They count during a rollback too.</param>
internal sealed class GroupRollout(bool isNewNode, HashSet<string> added)
{
    public bool IsPending(LogGroup log, StatusBoard board)
    {
        var name = log.Group.ToString();
        if (PaxosSettings.IsRegisterGroup(name) || board.Logs.Membership.State.InForce is not { Configuration: var members })
            return false;
        // Founders with different machines are a mistake, and no rollout.
        var isFounding = isNewNode && members.Epoch == Configuration.FirstEpoch;
        var mayHaveRun = log.State.WhyClosed is null && (!log.State.IsJournalRead || log.Board.HasEntries || log.Board.Chosen > 0);
        if (isFounding || (mayHaveRun && !added.Contains(name)))
            return false;
        // A voter that is down counts with its last heartbeat.
        return !members.IsQuorumHeard(board.Self, voter => board.Peers.LastOf(voter)?.Groups.Contains(name) ?? board.Peers.HasJustStarted);
    }
}
