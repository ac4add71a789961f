using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.State;

/// <summary>Limits the size of all retired ranges, and warns from half of the limit on.</summary>
internal static class RangeLimit
{
    private const int Bytes = RetiredRanges.MaxBytes;

    // Forced calls may exceed the limit by this fraction, because only a retirement gives up a lost value.
    private const int ForcedDivisor = 16;

    private const string Advice =
        "Raising the bound of a range takes no room. A whole folder that is no longer used, such as that of a former tenant, can be "
        + "retired without a bound, which replaces all ranges under it.";

    /// <summary>Returns why the set may not take the range, or null.</summary>
    public static string? Refuse(RetiredRanges before, RetiredRange range, bool isForced) =>
        before.With(range).Bytes > Math.Max(before.Bytes, Bytes + (isForced ? Bytes / ForcedDivisor : 0))
            ? $"The retired ranges would have more than {Bytes} bytes. {Advice}"
            : null;

    /// <summary>Returns the warning for the status, or null.</summary>
    public static string? Notice(RetiredRanges all) => all.Bytes >= Bytes / 2
        ? $"The {all.Items.Count} retired ranges have {all.Bytes} bytes. Beyond {Bytes} bytes, further ranges are refused. {Advice}"
        : null;
}
