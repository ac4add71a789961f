using System.Collections.Immutable;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Protocol;
using Paxos.Protocol.Groups;

namespace Paxos.Actors.Reports;

/// <summary>Reads the <see cref="NodeStatus"/> from what the actors have published. Any thread may use it.</summary>
internal sealed class StatusReport(PaxosSettings settings, StatusBoard board, Member self)
{
    public VoteReport Votes { get; } = new(settings, board, self);

    /// <summary>Why this node gets its vote back only with a restart, or null. Damaged data is no such case.</summary>
    public string? WhyRestartIsNeeded => board switch
    {
        { StartsOver: true } => "The cluster serves without this node's data. Restart the node, which then joins as an empty node.",
        { Current: { IsFinal: true } end } => end.NeedsRestart ? end.Reason : null,
        _ => board.Reported.QuarantineRestart,
    };

    private LogGroups Logs => board.Logs;

    /// <param name="needsRoom">False: the status says only whether the node serves, which a full voter does.</param>
    public NodeStatus Read(bool needsRoom = true)
    {
        var now = board.Current;
        var journalBytes = board.Reported.JournalBytes?.Invoke();
        // Most groups have the same configuration.
        var described = new Dictionary<Configuration, (ConfigurationStatus Members, bool IsConnected)>(ReferenceEqualityComparer.Instance);
        var status = new NodeStatus(
            settings.Cluster,
            settings.Node,
            self.Incarnation,
            now.State,
            now.Reason,
            Logs.All.Count == 0 ? [Read(GroupId.Default, new LogBoard(GroupId.Default, new CatchUp(0, 0), settings.Platform))] : [.. Logs.All.Select(OfGroup)],
            [.. Others().Select(Peer)])
        {
            HasSettled = HasSettled(),
            Healing = now.State == NodeState.Running ? board.Reported.Healing : null,
            PreferredLeaders = board.Peers.Preferred.Named,
            Notices = now.IsFinal ? [] : board.Reported.Notices.InStatus(),
        };
        return needsRoom && now.State == NodeState.Running && Votes.WhyRoomIsNeeded() is { } full
            ? status with { Groups = [.. status.Groups.Select(group => WithReason(group, full))] }
            : status;

        // A removed member is listed as long as a group still needs it.
        IEnumerable<NodeId> Others() => (described.Count > 0 ? described.Keys.SelectMany(configuration => configuration.Everyone) : settings.Members.Keys)
            .Distinct()
            .Order()
            .Where(id => id != settings.Node);

        // A group that is closed will begin with the current members.
        GroupStatus OfGroup(LogGroup log) => log.State.WhyClosed is { } why
            ? Read(log.Group, Logs.Membership.Board) with
            {
                IsOptional = log.IsOptional,
                IsPending = board.Reported.Rollout.IsPending(log, board),
                Reason = log.IsOptional ? null : why,
                Leader = null,
                Ballot = Ballot.None,
                Chosen = 0,
                Applied = 0,
                Trimmed = 0,
                IsStopped = false,
                Lags = ImmutableDictionary<NodeId, ulong>.Empty,
            }
            : Read(log.Group, log.Board) with { IsOptional = log.IsOptional, IsPending = board.Reported.Rollout.IsPending(log, board) };

        GroupStatus Read(GroupId group, LogBoard log)
        {
            if (log.State.InForce is not { Configuration: var configuration, Slot: var slot })
                return Status(group, log, now, new ConfigurationStatus(0, 0, Members(NodeRoles.Acceptor), Members(NodeRoles.Learner)), false, journalBytes);
            if (!described.TryGetValue(configuration, out var known))
                described.Add(configuration, known = (Describe(configuration, slot), board.HasHeartbeatsOfQuorum(configuration, self)));
            return Status(group, log, now, known.Members with { Slot = slot }, known.IsConnected, journalBytes);
        }
    }

    private bool HasSettled() =>
        Logs.All.Count > 0
        && board is { Storage.Trouble: null, State: not NodeState.Failed }
        && Logs.Membership.State.InForce is { Configuration: { Joining.IsEmpty: true } newest }
        && Logs.Open.All(log => log.State.HasSettled(newest.Epoch))
        && board.DecisionsHaveMoved(newest, self);

    private GroupStatus Status(
        GroupId group, LogBoard log, StatusBoard.Phase now, ConfigurationStatus members, bool isConnected, long? journalBytes)
    {
        var (chosen, applied, _, _) = log.Progress;
        // Read before the reason, which is incomplete while there is no leader.
        var leader = log.State.Leader;
        return new GroupStatus(group.ToString(), isConnected, members.Voters, members.Learners)
        {
            Epoch = members.Epoch,
            ConfigurationSlot = members.Slot,
            Reason = now.State == NodeState.Running ? board.WhyNotReady(log) ?? Awaited(group) : null,
            // A node without heartbeats of a quorum cannot lead, even if it has not noticed yet.
            Leader = leader == default || (leader == self.Id && !isConnected) ? null : leader,
            Ballot = log.State.Ballot,
            Protocol = settings.ProtocolOf(group),
            Chosen = chosen,
            Applied = applied,
            Trimmed = log.Reported.Trimmed,
            Version = log.Version,
            IsStopped = log.State.Fault is not null,
            Lags = log.State.Leader == self.Id
                ? log.Learned
                    .Where(node => node.Key != self.Id && members.Voters.Concat(members.Learners).Any(member => member.Id == node.Key))
                    .ToImmutableDictionary(node => node.Key, node => chosen > node.Value ? chosen - node.Value : 0)
                : ImmutableDictionary<NodeId, ulong>.Empty,
            JournalBytes = journalBytes,
        };
    }

    // The first group stands for the whole node.
    private string? Awaited(GroupId group) =>
        group == GroupId.Default ? board.Decisions.WhyNotReady ?? Votes.WhyNotReady() : null;

    private static GroupStatus WithReason(GroupStatus group, string reason) =>
        group.Group == GroupId.Default.ToString() ? group with { Reason = group.Reason ?? reason } : group;

    public ConfigurationStatus Describe(Configuration configuration, ulong slot)
    {
        return new ConfigurationStatus(
            configuration.Epoch, slot, [.. configuration.Voters.Select(Status)], [.. configuration.Learners.Select(Status)]);

        MemberStatus Status(Member member) => new(
            member.Id,
            member.Incarnation,
            board.Peers.AddressOf(member, configuration) ?? "",
            member.Id == settings.Node ? settings.HttpAddress : board.Peers.LastOf(member.Id)?.Http);
    }

    // The members in the settings are shown until there is a configuration.
    private List<MemberStatus> Members(NodeRoles role) =>
    [
        .. settings.Members.Values
            .Where(member => role == NodeRoles.Acceptor == member.Roles.HasFlag(NodeRoles.Acceptor))
            .Select(Status),
    ];

    private MemberStatus Status(MemberSettings member)
    {
        if (member.Id == self.Id)
            return new MemberStatus(member.Id, self.Incarnation, settings.Self.Address, settings.HttpAddress);
        return board.Peers.LastOf(member.Id) is { } known
            ? new MemberStatus(member.Id, known.Member.Incarnation, member.Address is "" ? known.Address : member.Address, known.Http)
            : new MemberStatus(member.Id, null, member.Address, null);
    }

    private PeerStatus Peer(NodeId id) =>
        new(id, board.Peers.LastOf(id) is { } known ? board.Peers.AgeOf(known) : null)
        {
            Problem = board.Reported.ProblemOf(id, board.Peers),
            Conflict = board.Reported.Conflicts.GetValueOrDefault(id),
            IsHeard = board.Hearing.Hears(id),
            Hears = board.Hearing.HeardBy(id),
        };
}
