using System.Numerics;

namespace Paxos.Protocol;

/// <summary>
/// The number of votes that make a quorum in each phase. Each phase-1 quorum must share a voter with each phase-2 quorum. Paxos requires
/// nothing else ("Flexible Paxos", 2016).
/// </summary>
public readonly record struct QuorumRule(int Phase1, int Phase2)
{
    public static QuorumRule Majority(int voters) => new(voters / 2 + 1, voters / 2 + 1);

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

/// <summary>The voters that have answered. Repeated answers and nodes without a vote do not count.</summary>
internal struct Quorum(Configuration configuration)
{
    private ulong voters;

    public readonly int Count => BitOperations.PopCount(voters);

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
