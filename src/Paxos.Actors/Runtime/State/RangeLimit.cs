using Paxos.Protocol.Log;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.State;

/// <summary>Limits the size of all retired ranges, and warns from half of the limit on.</summary>
internal readonly record struct RangeLimit(ulong Rules)
{
    // Forced calls may exceed the limit by this fraction, because only a retirement gives up a lost value.
    private const int ForcedDivisor = 16;

    /// <inheritdoc cref="LogRules.StoresHoldManyRanges"/>
    public bool AllowsMany => Rules >= LogRules.StoresHoldManyRanges;

    private int Bytes => AllowsMany ? RetiredRanges.MaxBytes : RetiredRanges.PartBytes;

    private string Advice => AllowsMany
        ? "Raising the bound of a range takes no room. A whole folder that is no longer used, such as that of a former tenant, can be "
            + "retired without a bound, which replaces all ranges under it."
        : $"Log rules {LogRules.StoresHoldManyRanges} raise the limit, so upgrade all members, and remove paxos.log.newest-rules.";

    public static RangeLimit Of(StatusBoard board) => new(board.Logs.All.Count > 0 ? board.Logs.Membership.Board.Rules : 0);

    /// <summary>Returns why the set may not take the range, or null.</summary>
    public string? Refuse(RetiredRanges before, RetiredRange range, bool isForced) =>
        before.With(range).Bytes > Math.Max(before.Bytes, Bytes + (isForced && AllowsMany ? Bytes / ForcedDivisor : 0))
            ? $"The retired ranges would have more than {Bytes} bytes. {Advice}"
            : null;

    /// <summary>Returns the warning for the status, or null. A node that still reads its log does not know its limit.</summary>
    public string? Notice(RetiredRanges all) => Rules >= LogRules.DecisionsCanBeRetired && all.Bytes >= Bytes / 2
        ? $"The {all.Items.Count} retired ranges have {all.Bytes} bytes. Beyond {Bytes} bytes, further ranges are refused. {Advice}"
        : null;
}
