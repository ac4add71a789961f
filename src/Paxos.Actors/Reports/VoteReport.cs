using Paxos.Actors.Monitoring;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Protocol;
using Paxos.Protocol.Healing;

namespace Paxos.Actors.Reports;

/// <summary>Says whether the cluster waits for this node's vote, see <see cref="VoteReadiness"/>. Any thread may use it.</summary>
internal sealed class VoteReport(PaxosSettings settings, StatusBoard board, Member self)
{
    private readonly Lock gate = new();
    private readonly VoteReadiness readiness = new(self, settings.Healing);

    /// <summary>Called regularly, because readiness depends on what was before, also if nobody has asked then.</summary>
    public void Observe() => WhyNotReady();

    /// <inheritdoc cref="VoteReadiness.WhyNotReady"/>
    public string? WhyNotReady()
    {
        lock (gate)
        {
            // Programs that change the members themselves rely on a joining learner being ready.
            if ((!settings.AutoJoin && settings.Healing is null) || board.State != NodeState.Running)
                return null;
            // The configuration of a node that is behind may be old. Such a node is not ready anyway.
            var first = board.Logs.Membership.Board;
            if (first.WhyNotReady(self.Id) is { } behind)
                return behind;
            if (first.State is not { InForce.Configuration: var current } state || state.Leader == default)
                return null;
            var groups = board.Logs.All.Where(log => Runs(log, current) && !board.Reported.Rollout.IsPending(log, board))
                .Select(log => (log.Group, log.State.WhyClosed is null ? log.State.InForce?.Configuration : null));
            return readiness.WhyNotReady(current, groups, board.Decisions.OpenEpoch, HasRecentHeartbeat);
        }
    }

    /// <summary>Returns why an orchestrator must wait until this voter has room for decisions, or null.</summary>
    /// <remarks>Disks fill together. If all full voters were unready, no node would get the calls for registers and locks.</remarks>
    public string? WhyRoomIsNeeded() =>
        !board.Disk.HasRoom(self.Id)
        && board.Logs.Membership.State.InForce is { Configuration: var current }
        && current.Voters.Contains(self)
        && current.HasQuorum(voter => HasRecentHeartbeat(voter) && board.Disk.HasRoom(voter.Id))
            ? "This voter has reached its disk reserve, so new decisions depend on the other voters. It serves, but is not ready."
            : null;

    // A new node may not have heard from the leader of an optional group yet.
    private bool Runs(LogGroup log, Configuration current) => !log.IsOptional || log.State.Leader != default
        || current.Voters.All(voter => voter == self || (HasRecentHeartbeat(voter) && Hosts(voter, log.Group)));

    private bool Hosts(Member peer, GroupId group) => board.Peers.LastOf(peer)?.Groups.Contains(group.ToString()) == true;

    private bool HasRecentHeartbeat(Member member) => member == self || board.Peers.RecentOf(member.Id)?.Member == member;
}
