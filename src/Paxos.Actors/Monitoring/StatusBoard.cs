using System.Collections.Concurrent;
using System.Collections.Immutable;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;
using Paxos.Protocol;

namespace Paxos.Actors.Monitoring;

/// <summary>The state of this node. Any thread may read it.</summary>
internal sealed class StatusBoard(PaxosSettings settings, TimeProvider time)
{
    private readonly ConcurrentDictionary<NodeId, Heard> heard = new();
    private readonly ConcurrentDictionary<NodeId, Heard> strangers = new();
    private readonly ConcurrentDictionary<NodeId, string> problems = new();
    private readonly ConcurrentDictionary<NodeId, string?> conflicts = new();
    private readonly long startedAt = time.GetTimestamp();
    private volatile LogGroups logs = LogGroups.None;
    private volatile uint openEpoch;
    private volatile Connectivity hearing = Connectivity.Nobody;
    private volatile Formed formed = new(NodeState.Recovering, null);

    public CallTimes Calls { get; } = new();

    public StateQuota Quota { get; } = new(settings.QuotaBytes);

    /// <summary>The groups that each other member hosted when it was last heard.</summary>
    public ConcurrentDictionary<Member, IEnumerable<string>> GroupsOfPeers { get; } = new();

    /// <summary>The view of the failure detector.</summary>
    public Connectivity Hearing { set => hearing = value; }

    public Func<long?>? JournalBytes { get; init; }

    /// <summary>Returns the free space on the disk of the data directory, in bytes. Null: it is unknown.</summary>
    public Func<long?>? FreeBytes { get; init; }

    public void Host(LogGroups groups) => logs = groups;

    public LogGroups Logs => logs;

    public TaskCompletionSource<string> Quarantined { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public NodeId Self => settings.Node;

    public NodeState State => formed.State;

    public string? Reason => formed.Reason;

    /// <summary>Why this node serves no calls now, or null.</summary>
    public (NotAppliedReason Reason, string Message)? Refusal => State switch
    {
        NodeState.Running => null,
        NodeState.Refused or NodeState.Failed => (NotAppliedReason.NotMember, $"This node takes no part: {Reason}"),
        NodeState.Recovering => (NotAppliedReason.Forming, "This node is reading its journal. Try again in a moment."),
        _ => (NotAppliedReason.Forming, $"This node takes no part yet. {Reason}"),
    };

    /// <summary>Refused and Failed are final, and keep their first reason.</summary>
    public void Set(NodeState state, string? reason = null)
    {
        if (formed.State is not (NodeState.Refused or NodeState.Failed))
            formed = new Formed(state, reason);
    }

    public uint OpenEpoch => openEpoch;

    public void DecisionsOpenIn(uint epoch) => openEpoch = epoch;

    /// <summary>
    /// Returns true if a quorum of the voters is known to have taken over the decisions. Before that, the voters must not change again.
    /// </summary>
    public bool DecisionsHaveMoved(Configuration configuration, Member self)
    {
        return configuration.HasQuorum(voter => OpenEpochOf(voter) >= configuration.VoterEpoch);

        uint OpenEpochOf(Member voter) => voter == self ? openEpoch
            : heard.TryGetValue(voter.Id, out var known) && known.Incarnation == voter.Incarnation ? known.OpenEpoch
            : 0;
    }

    public void Hear(Member peer, string? http, string address, uint open) =>
        heard[peer.Id] = new Heard(peer.Incarnation, time.GetTimestamp(), http, address, open);

    public IReadOnlyDictionary<NodeId, string> AddressesHeard =>
        heard.Where(known => IsRecent(known.Value)).ToDictionary(known => known.Key, known => known.Value.Address);

    public void Miss(NodeId peer, string problem) => problems[peer] = problem;

    public string? ProblemOf(NodeId peer) => HasJustStarted || IsHeard(peer) ? null : problems.GetValueOrDefault(peer);

    /// <param name="conflict">Why this node ignores the other one, and what to do. Null: it does not.</param>
    public void Conflict(NodeId peer, string? conflict) => conflicts[peer] = conflict;

    public bool HasJustStarted => time.GetElapsedTime(startedAt) < settings.SilentAfter;

    public bool IsHeard(NodeId peer) => heard.TryGetValue(peer, out var known) && IsRecent(known);

    public void Meet(Member stranger, string address)
    {
        foreach (var (gone, last) in strangers)
        {
            if (!IsRecent(last))
                strangers.TryRemove(gone, out _);
        }
        strangers[stranger.Id] = new Heard(stranger.Incarnation, time.GetTimestamp(), null, address, 0);
    }

    public ImmutableHashSet<NodeId> Strangers => [.. strangers.Where(stranger => IsRecent(stranger.Value)).Select(stranger => stranger.Key)];

    public (Member Member, string Address)? Stranger(NodeId node) =>
        strangers.TryGetValue(node, out var known) && IsRecent(known) ? (new Member(node, known.Incarnation), known.Address) : null;

    public IReadOnlyDictionary<NodeId, string> AddressesOf(Configuration configuration)
    {
        var addresses = new Dictionary<NodeId, string>();
        foreach (var member in configuration.Voters.Concat(configuration.Learners))
        {
            if (AddressOf(member, configuration) is { } address)
                addresses.Add(member.Id, address);
        }
        return addresses;
    }

    private string? AddressOf(Member member, Configuration configuration)
    {
        if (member.Id == settings.Node)
            return settings.Self.Address;
        if (heard.TryGetValue(member.Id, out var known) && known.Incarnation == member.Incarnation)
            return known.Address;
        return configuration.Addresses.TryGetValue(member.Id, out var address) ? address
            : settings.Members.TryGetValue(member.Id, out var named) ? named.Address
            : null;
    }

    private bool IsRecent(Heard known) => time.GetElapsedTime(known.At) < settings.SilentAfter;

    public NodeStatus Read(Member self)
    {
        var now = formed;
        var journalBytes = JournalBytes?.Invoke();
        // Most groups have the same configuration.
        var described = new Dictionary<Configuration, (ConfigurationStatus Members, bool IsConnected)>(ReferenceEqualityComparer.Instance);
        return new NodeStatus(
            settings.Cluster,
            settings.Node,
            self.Incarnation,
            now.State,
            now.Reason,
            logs.All.Count == 0 ? [Read(GroupId.Default, new LogBoard())] : [.. logs.All.Select(OfGroup)],
            [.. Others().Select(Peer)])
        {
            HasSettled = HasSettled(self),
        };

        // A removed member is listed as long as a group still needs it.
        IEnumerable<NodeId> Others() => (described.Count > 0 ? described.Keys.SelectMany(configuration => configuration.Everyone) : settings.Members.Keys)
            .Distinct()
            .Order()
            .Where(id => id != settings.Node);

        // A group that is closed will begin with the current members.
        GroupStatus OfGroup(LogGroup log) => log.Board.Closed is { } why
            ? Read(log.Group, logs.Membership.Board) with
            {
                IsOptional = log.IsOptional,
                Reason = log.IsOptional ? null : why,
                Leader = null,
                Ballot = Ballot.None,
                Chosen = 0,
                Applied = 0,
                Trimmed = 0,
                Lags = ImmutableDictionary<NodeId, ulong>.Empty,
            }
            : Read(log.Group, log.Board) with { IsOptional = log.IsOptional };

        GroupStatus Read(GroupId group, LogBoard log)
        {
            if (log.InForce is not { Configuration: var configuration, Slot: var slot })
                return Status(group, log, now, self, new ConfigurationStatus(0, 0, Members(NodeRoles.Acceptor, self), Members(NodeRoles.Learner, self)), false, journalBytes);
            if (!described.TryGetValue(configuration, out var known))
                described.Add(configuration, known = (Describe(configuration, slot), QuorumConnected(now, configuration, self)));
            return Status(group, log, now, self, known.Members with { Slot = slot }, known.IsConnected, journalBytes);
        }
    }

    private bool HasSettled(Member self) =>
        logs.All.Count > 0
        && logs.Membership.Board.InForce is { Configuration: { Joining.IsEmpty: true } newest }
        && logs.Open.All(log => log.Board.HasSettled(newest.Epoch))
        && DecisionsHaveMoved(newest, self);

    private GroupStatus Status(
        GroupId group, LogBoard log, Formed now, Member self, ConfigurationStatus members, bool isConnected, long? journalBytes)
    {
        var chosen = log.Chosen;
        return new GroupStatus(group.ToString(), isConnected, members.Voters, members.Learners)
        {
            Epoch = members.Epoch,
            ConfigurationSlot = members.Slot,
            Reason = now.State == NodeState.Running
                ? log.Reason ?? log.CatchUp?.Reason(group.ToString(), log.Leader != default && log.Leader != self.Id, Environment.TickCount64)
                : null,
            // A node that hears no quorum cannot lead, even if it has not noticed yet.
            Leader = log.Leader == default || (log.Leader == self.Id && !isConnected) ? null : log.Leader,
            Ballot = log.Ballot,
            Protocol = settings.ProtocolOf(group),
            Chosen = chosen,
            Applied = log.Applied,
            Trimmed = log.Trimmed,
            Lags = log.Leader == self.Id
                ? log.Learned
                    .Where(node => node.Key != self.Id && members.Voters.Concat(members.Learners).Any(member => member.Id == node.Key))
                    .ToImmutableDictionary(node => node.Key, node => chosen > node.Value ? chosen - node.Value : 0)
                : ImmutableDictionary<NodeId, ulong>.Empty,
            JournalBytes = journalBytes,
        };
    }

    public bool HearsQuorum(LogBoard log, Member self) =>
        log.InForce is { } inForce && QuorumConnected(formed, inForce.Configuration, self);

    /// <summary>The number of other voters that this node does not hear.</summary>
    public int SilentVoters(LogBoard log, Member self) =>
        log.InForce?.Configuration.Voters.Count(voter => voter != self && !IsHeard(voter.Id)) ?? 0;

    private bool QuorumConnected(Formed now, Configuration configuration, Member self)
    {
        if (now.State != NodeState.Running)
            return false;
        var quorum = new Quorum(configuration);
        foreach (var voter in configuration.Voters)
        {
            if (voter == self || IsHeard(voter.Id))
                quorum.Add(voter.Id);
        }
        return quorum.Count >= Math.Max(configuration.Rule.Phase1, configuration.Rule.Phase2);
    }

    public ConfigurationStatus Describe(Configuration configuration, ulong slot)
    {
        return new ConfigurationStatus(
            configuration.Epoch, slot, [.. configuration.Voters.Select(Status)], [.. configuration.Learners.Select(Status)]);

        MemberStatus Status(Member member) => new(
            member.Id,
            member.Incarnation,
            AddressOf(member, configuration) ?? "",
            member.Id == settings.Node ? settings.HttpAddress : heard.TryGetValue(member.Id, out var known) ? known.Http : null);
    }

    // The members in the settings are shown until there is a configuration.
    private List<MemberStatus> Members(NodeRoles role, Member self) =>
    [
        .. settings.Members.Values
            .Where(member => role == NodeRoles.Acceptor == member.Roles.HasFlag(NodeRoles.Acceptor))
            .Select(member => Status(member, self)),
    ];

    private MemberStatus Status(MemberSettings member, Member self)
    {
        if (member.Id == self.Id)
            return new MemberStatus(member.Id, self.Incarnation, member.Address, settings.HttpAddress);
        return heard.TryGetValue(member.Id, out var known)
            ? new MemberStatus(member.Id, known.Incarnation, member.Address, known.Http)
            : new MemberStatus(member.Id, null, member.Address, null);
    }

    private PeerStatus Peer(NodeId id) =>
        new(id, heard.TryGetValue(id, out var known) ? time.GetElapsedTime(known.At) : null)
        {
            Problem = ProblemOf(id),
            Conflict = conflicts.GetValueOrDefault(id),
            IsHeard = hearing.Hears(id),
            Hears = hearing.HeardBy(id),
        };

    private sealed record Formed(NodeState State, string? Reason);

    private sealed record Heard(Incarnation Incarnation, long At, string? Http, string Address, uint OpenEpoch);
}
