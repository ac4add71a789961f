using System.Collections.Concurrent;
using System.Collections.Immutable;
using Paxos.Actors.Settings;
using Paxos.Protocol;
using Paxos.Protocol.Membership;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.State;

/// <summary>What a member said in its last heartbeat.</summary>
/// <param name="OpenEpoch">See <see cref="DecisionBoard.OpenEpoch"/>. An older value is lower, which delays the next change.</param>
internal sealed record PeerHeartbeat(Member Member, string Address, string? Http, uint OpenEpoch)
{
    /// <summary>The timestamp of its arrival.</summary>
    public long At { get; init; }

    /// <inheritdoc cref="StatusBoard.IsLaggingLearner"/>
    public bool IsLagging { get; init; }

    /// <inheritdoc cref="StatusBoard.IsUnready"/>
    public bool IsUnready { get; init; }

    /// <summary>The groups that the member hosts.</summary>
    public IEnumerable<string> Groups { get; init; } = [];

    /// <summary>The groups that any of its heartbeats has named as begun. After a restart, it must first read their logs again.</summary>
    public IEnumerable<string> Begun { get; init; } = [];

    /// <inheritdoc cref="StoreCondition.Obstacle"/>
    public string? Obstacle { get; init; }

    /// <summary>The marked position of its store, from the last heartbeat that had one.</summary>
    public Cursor? Stored { get; init; }
}

/// <summary>The facts from the heartbeats of the other nodes. The formation writes all of them, and any thread may read them.</summary>
/// <remarks>
/// A stale value is safe, because a reader cannot tell it from a heartbeat that is still on the network, and the protocols tolerate any
/// delay of that.
/// </remarks>
internal sealed class PeerBoard(PaxosSettings settings, TimeProvider time)
{
    private readonly ConcurrentDictionary<NodeId, PeerHeartbeat> members = new();
    private readonly ConcurrentDictionary<NodeId, PeerHeartbeat> strangers = new();
    private readonly long startedAt = time.GetTimestamp();
    private volatile ImmutableHashSet<Member> formerMembers = [];
    private volatile ImmutableHashSet<ulong> rivals = [];

    /// <summary>The memory of the voter that has the least. All replicas must be able to hold what a leader's limits allow.</summary>
    public LowestOfVoters MemoryOfVoters { get; } = new(settings.Buffers.Budget.TotalBytes);

    public PreferredLeaders Preferred { get; } = new(settings);

    /// <summary>The processes that use the data of a member which runs elsewhere. Their messages are dropped.</summary>
    public ImmutableHashSet<ulong> Rivals => rivals;

    /// <summary>The strangers that have a genesis. A former founder may appear in no entry of the log.</summary>
    public ImmutableHashSet<Member> FormerMembers => formerMembers;

    /// <summary>The nodes with a recent heartbeat that are not members.</summary>
    public ImmutableHashSet<NodeId> Strangers => [.. strangers.Where(each => IsRecent(each.Value)).Select(each => each.Key)];

    public IEnumerable<PeerHeartbeat> LastOfAll => members.Values;

    public IReadOnlyDictionary<NodeId, string> RecentAddresses =>
        members.Where(each => IsRecent(each.Value)).OrderBy(each => each.Key).ToDictionary(each => each.Key, each => each.Value.Address);

    /// <summary>True while a missing heartbeat means nothing, because this node has not waited long enough for one.</summary>
    public bool HasJustStarted => time.GetElapsedTime(startedAt) < settings.SilentAfter;

    public void PublishHeartbeat(PeerHeartbeat heartbeat) => members[heartbeat.Member.Id] = heartbeat with { At = time.GetTimestamp() };

    public void PublishStranger(Member stranger, string address)
    {
        foreach (var (gone, last) in strangers)
        {
            if (!IsRecent(last))
                strangers.TryRemove(gone, out _);
        }
        strangers[stranger.Id] = new PeerHeartbeat(stranger, address, Http: null, OpenEpoch: 0) { At = time.GetTimestamp() };
    }

    public void PublishFormerMember(Member member) => formerMembers = formerMembers.Add(member);

    public void PublishRivals(ImmutableHashSet<ulong> processes) => rivals = processes;

    /// <summary>
    /// Returns true if the member's last heartbeat is younger than <see cref="PaxosSettings.SilentAfter"/>. Unlike
    /// <see cref="Connectivity.Hears"/>, this does not say that the member receives anything from this node.
    /// </summary>
    public bool HasRecentHeartbeat(NodeId peer) => RecentOf(peer) is not null;

    public PeerHeartbeat? RecentOf(NodeId peer) => LastOf(peer) is { } last && IsRecent(last) ? last : null;

    public PeerHeartbeat? LastOf(NodeId peer) => members.GetValueOrDefault(peer);

    /// <summary>Returns null if the last heartbeat with this id was of another incarnation.</summary>
    public PeerHeartbeat? LastOf(Member peer) => LastOf(peer.Id) is { } last && last.Member == peer ? last : null;

    public TimeSpan AgeOf(PeerHeartbeat heartbeat) => time.GetElapsedTime(heartbeat.At);

    public (Member Member, string Address)? Stranger(NodeId node) =>
        strangers.TryGetValue(node, out var known) && IsRecent(known) ? (known.Member, known.Address) : null;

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

    public string? AddressOf(Member member, Configuration configuration)
    {
        if (member.Id == settings.Node)
            return settings.Self.Address;
        if (LastOf(member) is { } last)
            return last.Address;
        return configuration.Addresses.TryGetValue(member.Id, out var address) ? address
            : settings.Members.TryGetValue(member.Id, out var named) && named.Address is not "" ? named.Address
            : null;
    }

    private bool IsRecent(PeerHeartbeat heartbeat) => AgeOf(heartbeat) < settings.SilentAfter;
}
