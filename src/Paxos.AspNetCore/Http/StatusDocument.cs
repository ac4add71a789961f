using System.Text.Json.Serialization;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Settings;
using Paxos.Protocol;

namespace Paxos.AspNetCore.Http;

/// <param name="Leader">The leader of the first group, if this node can reach it.</param>
/// <param name="Settled"><see cref="NodeStatus.HasSettled"/>. Left out if it is false.</param>
/// <param name="ZooKeeper">Left out if the node does not serve ZooKeeper's clients.</param>
/// <param name="Tls"><see cref="NodeStatus.UsesTls"/>. Left out if it is null.</param>
internal sealed record StatusDocument(
    string Cluster,
    string Node,
    string? Incarnation,
    string State,
    string? Reason,
    LeaderDocument? Leader,
    IReadOnlyList<GroupDocument> Groups,
    IReadOnlyList<PeerDocument> Peers,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] bool Settled = false,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] ZooKeeperDocument? ZooKeeper = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] HealingDocument? Healing = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyList<string>? Notices = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] IReadOnlyList<string>? PreferredLeaders = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] bool? Tls = null)
{
    public static StatusDocument From(NodeStatus status, ZooKeeperDocument? zooKeeper) => new(
        status.Cluster,
        status.Node.ToString(),
        status.Incarnation?.ToString(),
        NameOf(status.State),
        status.Reason,
        status.Groups is [{ Leader: { } leader } first, ..] ? LeaderDocument.From(leader, first) : null,
        [.. status.Groups.Select(GroupDocument.From)],
        [.. status.Peers.Select(PeerDocument.From)],
        status.HasSettled,
        zooKeeper,
        HealingDocument.From(status.Healing),
        status.Notices.Count > 0 ? status.Notices : null,
        status.PreferredLeaders.Count > 0 ? [.. status.PreferredLeaders.Select(node => node.ToString())] : null,
        status.UsesTls);

    public static string NameOf(NodeState state) => state switch
    {
        NodeState.Forming => "forming",
        NodeState.Recovering => "recovering",
        NodeState.Running => "running",
        NodeState.Refused => "refused",
        _ => "failed",
    };
}

internal sealed record ZooKeeperDocument(string Address, bool IsServing, int Clients, int Watches, int Sessions, int Znodes);

internal sealed record LeaderDocument(string Id, string? Http)
{
    public static LeaderDocument From(NodeId leader, GroupStatus group) =>
        new(leader.ToString(), group.Voters.FirstOrDefault(voter => voter.Id == leader)?.Http);
}

internal sealed record BallotDocument(ulong Round, string Node)
{
    public static BallotDocument? From(Ballot ballot) => ballot.Round == 0 ? null : new(ballot.Round, ballot.Node.ToString());
}

/// <param name="Reason">Why this node does not work in the group, and what to do.</param>
/// <param name="Ballot">Only with Paxos.</param>
/// <param name="Protocol">"raft". Left out with Paxos.</param>
/// <param name="Term">The leader's term, or the highest that this node has heard of. Left out with Paxos.</param>
/// <param name="Lags">The number of chosen slots that each other node lacks. Only the leader knows it.</param>
/// <param name="JournalBytes">The size of the journal file, which all groups share.</param>
internal sealed record GroupDocument(
    string Group,
    string? Reason,
    string? Leader,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)] BallotField Ballot,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Protocol,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] ulong? Term,
    ulong Chosen,
    ulong Applied,
    ulong Trimmed,
    bool QuorumConnected,
    IReadOnlyDictionary<string, ulong> Lags,
    long? JournalBytes,
    ConfigurationDocument Configuration)
{
    /// <summary>The version of the state machine. Left out if it is 0.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public int Version { get; init; }

    /// <summary>True if the replica of this node has stopped. Otherwise left out.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool Stopped { get; init; }

    public static GroupDocument From(GroupStatus group) => new(
        group.Group,
        group.Reason,
        group.Leader?.ToString(),
        group.Protocol == ProtocolNames.Paxos ? BallotField.Of(BallotDocument.From(group.Ballot)) : default,
        group.Protocol == ProtocolNames.Paxos ? null : group.Protocol,
        group.Protocol == ProtocolNames.Paxos ? null : group.Ballot.Round,
        group.Chosen,
        group.Applied,
        group.Trimmed,
        group.QuorumConnected,
        group.Lags.ToDictionary(lag => lag.Key.ToString(), lag => lag.Value),
        group.JournalBytes,
        ConfigurationDocument.From(new ConfigurationStatus(group.Epoch, group.ConfigurationSlot, group.Voters, group.Learners)))
    {
        Version = group.Version,
        Stopped = group.IsStopped,
    };
}

/// <param name="Epoch">0: there is no configuration yet, only the members in the settings.</param>
/// <param name="Slot">The slot of its entry in the log. 0: the first configuration.</param>
internal sealed record ConfigurationDocument(uint Epoch, ulong Slot, IReadOnlyList<MemberDocument> Voters, IReadOnlyList<MemberDocument> Learners)
{
    public static ConfigurationDocument From(ConfigurationStatus status) => new(
        status.Epoch, status.Slot, [.. status.Voters.Select(MemberDocument.From)], [.. status.Learners.Select(MemberDocument.From)]);
}

internal sealed record MemberDocument(string Id, string? Incarnation, string Address, string? Http)
{
    public static MemberDocument From(MemberStatus member) =>
        new(member.Id.ToString(), member.Incarnation?.ToString(), member.Address, member.Http);
}

/// <param name="IsHeard">True if the failure detector hears the node. Elections depend on it.</param>
/// <param name="Hears">The nodes that the node hears, if this node knows it. Null: it does not.</param>
/// <param name="Problem">The addresses that were tried for a silent node, each with its error.</param>
internal sealed record PeerDocument(
    string Id,
    long? HeardMsAgo,
    bool IsHeard = false,
    IReadOnlyList<string>? Hears = null,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingNull)] string? Problem = null)
{
    public static PeerDocument From(PeerStatus peer) => new(
        peer.Id.ToString(),
        (long?)peer.HeardAgo?.TotalMilliseconds,
        peer.IsHeard,
        peer.Hears is { } hears ? [.. hears.Select(node => node.ToString())] : null,
        peer.Problem);
}

/// <summary>The JSON form of <see cref="HealingStatus"/>.</summary>
internal sealed record HealingDocument(int WantedVoters, bool Paused, IReadOnlyList<string> Waits, IReadOnlyList<HealingChange> Changes)
{
    public static HealingDocument? From(HealingStatus? status) => status is null ? null : new(status.WantedVoters, status.IsPaused, status.Waits, status.Changes);
}

/// <summary>The body of <c>POST /v1/healing</c>, and of its answer.</summary>
internal sealed record PauseDocument(bool? Paused);
