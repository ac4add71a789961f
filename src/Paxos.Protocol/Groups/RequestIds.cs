namespace Paxos.Protocol.Groups;

/// <summary>Divides the ids of requests to a leader, so that a refusal reaches the part of the node that has asked.</summary>
internal static class RequestIds
{
    /// <summary>Lower ids belong to the client of the log. Requests with this id do not wait for their refusal.</summary>
    public const ulong Unawaited = 1UL << 63;

    private const ulong FirstOfSettlement = ulong.MaxValue - uint.MaxValue;

    /// <summary>Returns the first id for the changes of the members in one process.</summary>
    public static ulong FirstOfChanges(ulong random) => Unawaited + (random >> 2);

    /// <summary>The id names the epoch, so an answer stays true however late it arrives, even in a later process.</summary>
    public static ulong OfSettlement(uint epoch) => ulong.MaxValue - epoch;

    /// <summary>Returns the epoch that the request has asked about, or null for other requests.</summary>
    public static uint? SettlementIn(ulong id) => id >= FirstOfSettlement ? (uint)(ulong.MaxValue - id) : null;

    public static bool IsOfChange(ulong id) => id is > Unawaited and < FirstOfSettlement;
}
