namespace Paxos.Protocol;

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
