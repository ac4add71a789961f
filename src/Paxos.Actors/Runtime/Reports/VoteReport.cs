using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Protocol;
using Paxos.Protocol.Healing;

namespace Paxos.Actors.Monitoring.Reports;

/// <summary>Applies <see cref="VoteReadiness"/> to what the actors have published. Any thread may use it.</summary>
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

    // A new node may not have heard from the leader of an optional group yet.
    private bool Runs(LogGroup log, Configuration current) => !log.IsOptional || log.State.Leader != default
        || current.Voters.All(voter => voter == self || (HasRecentHeartbeat(voter) && Hosts(voter, log.Group)));

    private bool Hosts(Member peer, GroupId group) => board.Peers.LastOf(peer)?.Groups.Contains(group.ToString()) == true;

    private bool HasRecentHeartbeat(Member member) => member == self || board.Peers.RecentOf(member.Id)?.Member == member;
}
