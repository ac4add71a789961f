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
