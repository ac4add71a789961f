using Paxos.Protocol.Log;

namespace Paxos.Verification.Simulation;

/// <summary>Describes the data that an earlier release has left on the founders' disks.</summary>
/// <param name="Rules">The log rules of the old entries.</param>
/// <param name="FirstRules">The rules in the genesis. They decide whether the decisions have the old format.</param>
/// <param name="ChangesVoters">True: the last old entry changes the voters.</param>
internal sealed record OldDataOptions(ulong Rules, ulong FirstRules, bool ChangesVoters)
{
    // A genesis of earlier rules does not name them.
    private const int LowestFirstRules = 5;

    /// <summary>Most of these clusters were founded with lower rules than they use, and so have no store.</summary>
    public static OldDataOptions Draw(Random random)
    {
        var rules = random.Next((int)LogRules.Oldest);
        var firstRules = rules >= LowestFirstRules && random.Next(3) == 0 ? random.Next(LowestFirstRules, rules + 1) : 0;
        return new OldDataOptions((ulong)rules, (ulong)firstRules, ChangesVoters: random.Next(2) == 0);
    }
}
