using System.Globalization;

namespace Paxos.Protocol;

/// <summary>
/// A proposal number ("Paxos Made Simple", section 2.2). Ballots are ordered by round, then by node. Rounds begin at 1. <see cref="None"/>
/// is lower than every ballot that a proposer issues.
/// </summary>
public readonly record struct Ballot(ulong Round, NodeId Node) : IComparable<Ballot>
{
    public static readonly Ballot None;

    public int CompareTo(Ballot other)
    {
        var byRound = Round.CompareTo(other.Round);
        return byRound != 0 ? byRound : Node.CompareTo(other.Node);
    }

    public static bool operator <(Ballot left, Ballot right) => left.CompareTo(right) < 0;

    public static bool operator >(Ballot left, Ballot right) => left.CompareTo(right) > 0;

    public static bool operator <=(Ballot left, Ballot right) => left.CompareTo(right) <= 0;

    public static bool operator >=(Ballot left, Ballot right) => left.CompareTo(right) >= 0;

    /// <summary>Returns <c>2.b</c> for round 2 of node b in epoch 1, and <c>2:1.b</c> for round 1 of node b in epoch 2.</summary>
    public override string ToString()
    {
        if (this == None)
            return "none";
        var epoch = Epoch.Of(Round);
        return epoch == 1
            ? string.Create(CultureInfo.InvariantCulture, $"{Round}.{Node}")
            : string.Create(CultureInfo.InvariantCulture, $"{epoch}:{Round - Epoch.Floor(epoch)}.{Node}");
    }
}

/// <summary>
/// Assigns the rounds of ballots to epochs. All rounds of an epoch are higher than those of earlier epochs. So "the highest accepted
/// proposal" keeps its meaning when the voters change.
/// </summary>
internal static class Epoch
{
    /// <summary>An epoch has 2^40 rounds, which last for 3 years at 10,000 rounds per second.</summary>
    public const int RoundBits = 40;

    public static uint Of(Ballot ballot) => Of(ballot.Round);

    public static uint Of(ulong round) => (uint)(round >> RoundBits) + 1;

    /// <summary>Returns the number below the first round of the epoch.</summary>
    public static ulong Floor(uint epoch) => (ulong)(epoch - 1) << RoundBits;
}
