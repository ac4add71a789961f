using System.Collections.Immutable;

namespace Paxos.Protocol;

/// <summary>A node and its incarnation. A node that lost its disk has a new incarnation, so it is not taken for the old member.</summary>
internal readonly record struct Member(NodeId Id, Incarnation Incarnation);

/// <summary>The voters, the learners and the quorum rule of a cluster. Votes count only within one configuration.</summary>
internal sealed class Configuration : IEquatable<Configuration>
{
    /// <summary>
    /// A new cluster that begins with the data of an old one starts at the next multiple of this epoch. So members of the old cluster know
    /// that it is newer than all of their configurations.
    /// </summary>
    private const int EpochsPerCluster = 1 << 20;

    /// <summary>The maximum number of voters, because <see cref="Quorum"/> stores them as bits of a <see cref="ulong"/>.</summary>
    public const int MaxVoters = 64;

    /// <summary>The epoch of the first configuration, which has no entry in the log.</summary>
    public const uint FirstEpoch = 1;

    /// <summary>The log rules that introduced <see cref="HasStore"/>. Earlier versions would drop that field.</summary>
    private const ulong LowestStoreRules = 8;

    /// <exception cref="ArgumentException">There are no voters or too many, a node is named twice, or the rule does not fit.</exception>
    public Configuration(uint epoch, IEnumerable<Member> voters, IEnumerable<Member> learners, QuorumRule? rule = null)
    {
        Epoch = epoch;
        VoterEpoch = epoch;
        Voters = [.. voters.OrderBy(voter => voter.Id)];
        Learners = [.. learners.OrderBy(learner => learner.Id)];
        if (Voters.Length is 0 or > MaxVoters)
            throw new ArgumentException($"A configuration has 1 to {MaxVoters} voters, not {Voters.Length}.", nameof(voters));
        Everyone = [.. Voters.Select(voter => voter.Id), .. Learners.Select(learner => learner.Id)];
        if (Everyone.Distinct().Count() != Everyone.Length)
            throw new ArgumentException("A configuration names a node only once, either as a voter or as a learner.", nameof(learners));
        Rule = rule ?? QuorumRule.Majority(Voters.Length);
        Rule.Validate(Voters.Length);
    }

    public uint Epoch { get; }

    /// <summary>
    /// The epoch of the ballots that make decisions. It increases when the voters or the quorum rule change, or when a learner that gets no
    /// vote is replaced.
    /// </summary>
    public uint VoterEpoch { get; init; }

    /// <summary>Sorted by name.</summary>
    public ImmutableArray<Member> Voters { get; }

    /// <summary>The members without a vote, sorted by name.</summary>
    public ImmutableArray<Member> Learners { get; }

    /// <summary>The voters, then the learners.</summary>
    public ImmutableArray<NodeId> Everyone { get; }

    public QuorumRule Rule { get; }

    /// <summary>The learners that become voters as soon as they have caught up.</summary>
    public ImmutableSortedSet<NodeId> Joining { get; private init; } = [];

    /// <summary>HOST:PORT of each member. Empty until the members change for the first time.</summary>
    public ImmutableSortedDictionary<NodeId, string> Addresses { get; private init; } = ImmutableSortedDictionary<NodeId, string>.Empty;

    /// <summary>The same in all configurations of a cluster.</summary>
    internal Succession Succession { get; init; }

    /// <summary>
    /// The <see cref="Log.LogRules"/> that all founders supported, or 0. Each log uses them before its first command. The same in all
    /// configurations of a cluster.
    /// </summary>
    internal ulong FirstRules { get; init; }

    /// <summary>
    /// Tells clusters of the same name apart (<see cref="Lineage.Id"/>). The same in all configurations of a cluster and of its successors.
    /// </summary>
    internal ulong ClusterId { get; init; }

    internal Lineage Lineage => new(ClusterId, Succession.Floor);

    internal HealingState Healing { get; init; } = HealingState.None;

    /// <summary>
    /// True if the learners keep the chosen decisions in their stores, and the acceptors keep only open instances. It changes only once,
    /// and only together with the <see cref="VoterEpoch"/>.
    /// </summary>
    internal bool HasStore { get => field || FirstRules >= LowestStoreRules; init; }

    /// <summary>Returns true if the two belong to different clusters, of which neither has replaced the other.</summary>
    internal bool IsUnrelatedTo(Configuration other) => Lineage.IsUnrelatedTo(other.Lineage);

    /// <summary>Returns true if the old cluster was lost, and this configuration belongs to one that began with its data.</summary>
    internal bool IsOfClusterAfter(Configuration old) => Epoch / EpochsPerCluster > old.Epoch / EpochsPerCluster;

    /// <summary>Returns a copy with an epoch for which <see cref="IsOfClusterAfter"/> is true. The decisions begin with this copy.</summary>
    internal Configuration After(Configuration? old) =>
        new(((old?.Epoch ?? 0) / EpochsPerCluster + 1) * EpochsPerCluster, Voters, Learners, Rule)
        {
            VoterEpoch = VoterEpoch,
            Succession = Succession,
            ClusterId = ClusterId,
            HasStore = HasStore,
        };

    public bool Names(Member member) => Voters.Contains(member) || Learners.Contains(member);

    public Member? Find(NodeId node)
    {
        foreach (var member in Voters.AsSpan())
        {
            if (member.Id == node)
                return member;
        }
        foreach (var member in Learners.AsSpan())
        {
            if (member.Id == node)
                return member;
        }
        return null;
    }

    internal Member? FindOrEvicted(NodeId node) =>
        Find(node) ?? Healing.Evicted.Cast<Member?>().LastOrDefault(member => member?.Id == node);

    /// <summary>Returns a copy with these addresses for the members that have none.</summary>
    public Configuration WithAddresses(IEnumerable<KeyValuePair<NodeId, string>> known) => new(this)
    {
        Joining = Joining,
        Addresses = Addresses.AddRange(known.Where(address => Find(address.Key) is not null && !Addresses.ContainsKey(address.Key))),
    };

    /// <summary>Returns a copy in which these learners are to become voters.</summary>
    /// <exception cref="ArgumentException">One of the nodes is not a learner.</exception>
    public Configuration WithJoining(IEnumerable<NodeId> nodes)
    {
        var joining = nodes.ToImmutableSortedSet();
        if (joining.Any(node => !Learners.Any(learner => learner.Id == node)))
            throw new ArgumentException("Only a learner can be marked to become a voter.", nameof(nodes));
        return new(this) { Joining = joining, Addresses = Addresses };
    }

    /// <summary>Returns the next configuration, with this member as a learner until it has caught up.</summary>
    /// <exception cref="ArgumentException">The node is already a member.</exception>
    public Configuration Add(Member member, string address)
    {
        if (Find(member.Id) is { } known)
        {
            throw new ArgumentException(known == member
                ? $"Node {member.Id} is a member already."
                : $"Node {member.Id} is a member with another incarnation: replace it, if its data directory is lost for good.");
        }
        return Next(Voters, Learners.Add(member), Joining.Add(member.Id), Addresses.SetItem(member.Id, address));
    }

    /// <summary>Returns the next configuration, with this member as a learner that does not get a vote by itself.</summary>
    /// <remarks>A new epoch begins, because an earlier learner of this name may have issued ballots in the current one.</remarks>
    internal Configuration AddLearner(Member member, string address) =>
        Next(Voters, Learners.Add(member), Joining, Addresses.SetItem(member.Id, address), isNewEpoch: true);

    /// <summary>Returns the next configuration, with the same members. It overtakes any change that self-healing has asked for.</summary>
    internal Configuration PauseHealing(bool isPaused) => Next(Voters, Learners, Joining, Addresses).With(Healing with
    {
        IsPaused = isPaused,
        Reason = isPaused == Healing.IsPaused ? "" : $"An operator has {(isPaused ? "paused" : "resumed")} self-healing.",
    });

    /// <summary>Returns the next configuration, with the same members and <see cref="HasStore"/>.</summary>
    /// <remarks>A new epoch begins, because no import can find all promises of the old format. Its seal makes them void.</remarks>
    internal Configuration UseStore() =>
        new(Next(Voters, Learners, Joining, Addresses, isNewEpoch: true)) { Joining = Joining, Addresses = Addresses, HasStore = true };

    internal Configuration With(HealingState healing) => new(this) { Joining = Joining, Addresses = Addresses, Healing = healing };

    /// <exception cref="ArgumentException">The node is not a member, or it is the last voter.</exception>
    public Configuration Remove(NodeId node)
    {
        Require(node);
        if (Voters is [{ Id: var last }] && last == node)
            throw new ArgumentException($"Node {node} is the last voter, and a cluster without voters would lose its data.");
        return Next(Without(Voters, node), Without(Learners, node), Joining.Remove(node), Addresses.Remove(node));
    }

    /// <exception cref="ArgumentException">The node is not a learner.</exception>
    public Configuration Promote(NodeId node)
    {
        var member = Require(node);
        if (IndexOfVoter(node) >= 0)
            throw new ArgumentException($"Node {node} votes already.");
        return Next(Voters.Add(member), Without(Learners, node), Joining.Remove(node), Addresses);
    }

    /// <summary>
    /// Returns the next configuration, with a new incarnation of the node. The members ignore the old one from then on. The new one gets
    /// the vote of the old one when it has caught up.
    /// </summary>
    /// <exception cref="ArgumentException">The node is not a member, it is the last voter, or it already has this incarnation.</exception>
    public Configuration Replace(Member member, string address)
    {
        if (Require(member.Id) == member)
            throw new ArgumentException(NothingToReplace(member.Id));
        var without = Remove(member.Id);
        var isToVote = IndexOfVoter(member.Id) >= 0 || Joining.Contains(member.Id);
        return Next(
            without.Voters,
            without.Learners.Add(member),
            isToVote ? without.Joining.Add(member.Id) : without.Joining,
            without.Addresses.SetItem(member.Id, address),
            // The record of the old learner's ballots is lost with its disk. A new epoch keeps the new learner from repeating them. If the
            // new learner is to vote, a new epoch begins when it gets its vote.
            isNewEpoch: !isToVote);
    }

    internal static string NothingToReplace(NodeId node) =>
        $"Node {node} is a member with this very incarnation: there is nothing to replace.";

    private Configuration Next(
        ImmutableArray<Member> voters,
        ImmutableArray<Member> learners,
        ImmutableSortedSet<NodeId> joining,
        ImmutableSortedDictionary<NodeId, string> addresses,
        bool isNewEpoch = false)
    {
        var next = new Configuration(Epoch + 1, voters, learners, NextRule(voters.Length));
        var hasSameVoters = next.Voters.SequenceEqual(Voters) && next.Rule == Rule;
        return new Configuration(next)
        {
            VoterEpoch = hasSameVoters && !isNewEpoch ? VoterEpoch : VoterEpoch + 1,
            Succession = Succession,
            FirstRules = FirstRules,
            ClusterId = ClusterId,
            HasStore = HasStore,
            Healing = Healing.For(next.Everyone, losesVoter: voters.Length + joining.Count < Voters.Length + Joining.Count),
            Joining = joining,
            Addresses = addresses,
        };
    }

    // A majority rule follows the number of voters. Other quorum sizes are kept if they still fit.
    private QuorumRule? NextRule(int voters) =>
        Rule == QuorumRule.Majority(Voters.Length) || !Rule.Fits(voters) ? null : Rule;

    private Member Require(NodeId node) =>
        Find(node) ?? throw new ArgumentException($"Node {node} is not a member. The members are {string.Join(", ", Everyone)}.");

    private static ImmutableArray<Member> Without(ImmutableArray<Member> members, NodeId node) =>
        members.RemoveAll(member => member.Id == node);

    /// <summary>Returns true if the node hears enough voters for a quorum of each phase. A voter counts itself.</summary>
    public bool IsQuorumHeard(NodeId who, Predicate<NodeId> hears) => Quorum.HeardBy(who, this, hears).CompletesBothPhases;

    public bool HasQuorum(Func<Member, bool> holds) => Quorum.Of(this, holds).CompletesBothPhases;

    public int IndexOfVoter(NodeId node)
    {
        for (var i = 0; i < Voters.Length; i++)
        {
            if (Voters[i].Id == node)
                return i;
        }
        return -1;
    }

    public Value Encode()
    {
        var writer = new CanonicalWriter();
        writer.Number(Epoch);
        MemberFormat.Write(writer, Voters.AsSpan());
        MemberFormat.Write(writer, Learners.AsSpan());
        writer.Number((ulong)Rule.Phase1);
        writer.Number((ulong)Rule.Phase2);
        writer.Number((ulong)Joining.Count);
        foreach (var node in Joining)
            writer.Node(node);
        writer.Number((ulong)Addresses.Count);
        foreach (var (node, address) in Addresses)
        {
            writer.Node(node);
            writer.Text(address);
        }
        writer.Number(VoterEpoch);
        // Omitted if unset, so that the bytes match those of earlier versions.
        var hasIdOrHealing = ClusterId != 0 || Healing != HealingState.None || HasStore;
        if (!Succession.IsNone || FirstRules > 0 || hasIdOrHealing)
            Succession.Write(writer);
        if (FirstRules > 0 || hasIdOrHealing)
            writer.Number(FirstRules);
        if (hasIdOrHealing)
        {
            writer.Number(ClusterId);
            Healing.Write(writer);
        }
        if (HasStore)
            writer.Flag(true);
        return new Value(writer.Written.ToArray());
    }

    /// <exception cref="FormatException">The bytes are not a valid configuration.</exception>
    public static Configuration Decode(Value value)
    {
        try
        {
            return Read(value);
        }
        catch (ArgumentException e)
        {
            throw new FormatException($"these {value.Bytes.Length} bytes are not a valid configuration: {e.Message}", e);
        }
    }

    private static Configuration Read(Value value)
    {
        var reader = new CanonicalReader(value.Bytes.Span);
        var configuration = new Configuration(
            (uint)reader.Number(),
            MemberFormat.Read(ref reader),
            MemberFormat.Read(ref reader),
            new QuorumRule((int)reader.Number(), (int)reader.Number()));
        var joining = ImmutableSortedSet.CreateBuilder<NodeId>();
        for (var count = reader.Number(); count > 0; count--)
            joining.Add(reader.Node());
        var addresses = ImmutableSortedDictionary.CreateBuilder<NodeId, string>();
        for (var count = reader.Number(); count > 0; count--)
            addresses.Add(reader.Node(), reader.Text());
        return new Configuration(configuration)
        {
            Joining = joining.ToImmutable(),
            Addresses = addresses.ToImmutable(),
            VoterEpoch = (uint)reader.Number(),
            Succession = reader.Remaining > 0 ? Succession.Read(ref reader) : default,
            FirstRules = reader.Remaining > 0 ? reader.Number() : 0,
            ClusterId = reader.Remaining > 0 ? reader.Number() : 0,
            Healing = reader.Remaining > 0 ? HealingState.Read(ref reader) : HealingState.None,
            HasStore = reader.Remaining > 0 && reader.Flag(),
        };
    }

    private Configuration(Configuration other)
        : this(other.Epoch, other.Voters, other.Learners, other.Rule)
    {
        VoterEpoch = other.VoterEpoch;
        Succession = other.Succession;
        FirstRules = other.FirstRules;
        ClusterId = other.ClusterId;
        Healing = other.Healing;
        HasStore = other.HasStore;
    }

    public override string ToString()
    {
        var voters = $"configuration {Epoch}: {string.Join(", ", Voters.Select(voter => voter.Id))}";
        return Learners.IsEmpty ? voters : $"{voters}, learners {string.Join(", ", Learners.Select(learner => learner.Id))}";
    }

    public bool Equals(Configuration? other) =>
        other is not null
        && Epoch == other.Epoch
        && VoterEpoch == other.VoterEpoch
        && Succession == other.Succession
        && FirstRules == other.FirstRules
        && ClusterId == other.ClusterId
        && Healing == other.Healing
        && HasStore == other.HasStore
        && Rule == other.Rule
        && Voters.SequenceEqual(other.Voters)
        && Learners.SequenceEqual(other.Learners)
        && Joining.SequenceEqual(other.Joining)
        && Addresses.SequenceEqual(other.Addresses);

    public override bool Equals(object? obj) => Equals(obj as Configuration);

    public override int GetHashCode() => HashCode.Combine(Epoch, Rule, Voters[0], Voters.Length, Learners.Length);
}
