using System.Numerics;

namespace Paxos.Protocol;

/// <summary>
/// The number of votes that make a quorum in each phase. Each phase-1 quorum must share a voter with each phase-2 quorum. Paxos requires
/// nothing else ("Flexible Paxos", 2016).
/// </summary>
internal readonly record struct QuorumRule(int Phase1, int Phase2)
{
    public static QuorumRule Majority(int voters) => new(voters / 2 + 1, voters / 2 + 1);

    /// <summary>True if the leader and one other voter complete phase 2.</summary>
    internal bool TwoVotersSuffice => Phase2 <= 2;

    internal bool ChoosesWithFewerVotesThan(QuorumRule other) => Phase2 < other.Phase2;

    public bool Fits(int voters) => Phase1 >= 1 && Phase2 >= 1 && Phase1 <= voters && Phase2 <= voters && Phase1 + Phase2 > voters;

    /// <exception cref="ArgumentException">The rule does not fit this number of voters.</exception>
    public void Validate(int voters)
    {
        if (!Fits(voters))
        {
            throw new ArgumentException(
                $"Quorums of {Phase1} (phase 1) and {Phase2} (phase 2) do not fit {voters} voters. Each must be 1 to {voters}, "
                + $"and their sum must be more than {voters}. Otherwise, two proposers could choose different values.");
        }
    }
}

/// <summary>
/// Counts the majority. It holds the voters that have answered, and says what they suffice for. Repeated answers and nodes without a vote
/// do not count.
/// </summary>
/// <remarks>No other code of a node compares a count with a quorum size. <c>QuorumCountingTests</c> checks this.</remarks>
internal struct Quorum(Configuration configuration)
{
    private ulong voters;

    public readonly int Count => BitOperations.PopCount(voters);

    /// <summary>True if these voters include one of each quorum that may have chosen a value.</summary>
    public readonly bool CompletesPhase1 => Count >= configuration.Rule.Phase1;

    /// <summary>True if a value that these voters have accepted is chosen.</summary>
    public readonly bool CompletesPhase2 => Count >= configuration.Rule.Phase2;

    /// <summary>True if the newest voter has completed phase 1. Ask only after <see cref="Add"/> has returned true.</summary>
    public readonly bool HasJustCompletedPhase1 => Count == configuration.Rule.Phase1;

    /// <summary>True if the newest voter has completed phase 2. Ask only after <see cref="Add"/> has returned true.</summary>
    public readonly bool HasJustCompletedPhase2 => Count == configuration.Rule.Phase2;

    /// <summary>True if these voters can elect a leader and choose values without the others.</summary>
    public readonly bool CompletesBothPhases => CompletesPhase1 && CompletesPhase2;

    /// <summary>True if these voters still complete both phases without any one of them.</summary>
    public readonly bool SurvivesOneLoss => Count > Math.Max(configuration.Rule.Phase1, configuration.Rule.Phase2);

    /// <summary>True if the other voters complete neither phase.</summary>
    public readonly bool MeetsEveryQuorum =>
        configuration.Voters.Length - Count < Math.Min(configuration.Rule.Phase1, configuration.Rule.Phase2);

    /// <summary>True if these are more than half of the voters, whatever the rule is.</summary>
    public readonly bool IsMajority => IsMajorityOf(Count, configuration.Voters.Length);

    /// <summary>True if these voters stay a majority when the configuration gains another voter.</summary>
    public readonly bool IsMajorityWithAnotherVoter => IsMajorityOf(Count, configuration.Voters.Length + 1);

    public readonly bool IsEveryVoter => Count == configuration.Voters.Length;

    /// <summary>Returns the voters for which the condition holds.</summary>
    public static Quorum Of(Configuration configuration, Func<Member, bool> holds)
    {
        var quorum = new Quorum(configuration);
        for (var i = 0; i < configuration.Voters.Length; i++)
            quorum.voters |= holds(configuration.Voters[i]) ? 1UL << i : 0;
        return quorum;
    }

    /// <summary>Returns the voters that the node hears. A voter counts itself.</summary>
    public static Quorum HeardBy(NodeId node, Configuration configuration, Predicate<NodeId> hears)
    {
        var quorum = new Quorum(configuration);
        for (var i = 0; i < configuration.Voters.Length; i++)
            quorum.voters |= configuration.Voters[i].Id == node || hears(configuration.Voters[i].Id) ? 1UL << i : 0;
        return quorum;
    }

    public static bool IsMajorityOf(int count, int voters) => count >= QuorumRule.Majority(voters).Phase1;

    /// <summary>Returns how many of these voters may fail while a majority remains.</summary>
    public static int LossesSurvivedBy(int voters) => voters - QuorumRule.Majority(voters).Phase1;

    /// <summary>Returns the highest slot that a majority has reached.</summary>
    /// <param name="slots">The last slot of each voter. This method sorts them.</param>
    public static ulong ReachedByMajority(Span<ulong> slots)
    {
        slots.Sort();
        return slots[LossesSurvivedBy(slots.Length)];
    }

    /// <summary>Returns the round trip within which voters complete phase 2. If they are too few, returns the longest one, or 0.</summary>
    public static ulong Phase2RoundTripMs(Configuration configuration, IEnumerable<ulong> roundTripsMs) =>
        roundTripsMs.Order().Take(configuration.Rule.Phase2).LastOrDefault();

    /// <summary>Counts the node. Returns false if it has no vote or was counted before.</summary>
    public bool Add(NodeId node)
    {
        var index = configuration.IndexOfVoter(node);
        if (index < 0 || Has(index))
            return false;
        voters |= 1UL << index;
        return true;
    }

    public readonly bool Contains(NodeId node) => configuration.IndexOfVoter(node) is >= 0 and var index && Has(index);

    private readonly bool Has(int index) => (voters & (1UL << index)) != 0;

    internal readonly void Write(CanonicalWriter writer) => writer.Number(voters);

    internal static Quorum Read(Configuration configuration, ref CanonicalReader reader) =>
        new(configuration) { voters = reader.Number() };
}
