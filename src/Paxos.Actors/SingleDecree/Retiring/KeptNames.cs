using System.Globalization;
using System.Text.RegularExpressions;
using Paxos.Actors.Storage;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>Tells from a sample of the names above a bound whether they are times, counters or random ids.</summary>
internal sealed class KeptNames(RetiredRange range)
{
    private const int MaxSample = 2000;
    private const int MaxRead = 1_000_000;
    private const int MaxDaysAfterBound = 100;
    private const int MinFirstCharacters = 8;
    private const int OutliersDivisor = 10;
    private const StringComparison IgnoreCase = StringComparison.OrdinalIgnoreCase;
    private const int UuidLength = 32;
    private const int UuidLengthWithDashes = 36;
    private const int UuidTimeDigits = 12;
    private const long Year2100Ms = 4_102_444_800_000;

    // Neighbors of a counter differ only in this many last characters.
    private const int CounterDigits = 3;

    // For so many random names, this correlation is three standard deviations above the mean.
    private const int MinSampleForOrder = 100;
    private const double MinCorrelation = 0.3;

    // Fewer than this fraction of random hexadecimal ids look like a UUIDv7 by chance.
    private const int TimesDivisor = 25;

    // A day or a month in the last segment, such as 2026-11-30, 20261130 or 2026-11.
    private static readonly Regex Date = new("(?<![0-9a-f])(20[0-9]{2}-[01][0-9](-[0-3][0-9])?|20[0-9]{6})(?![0-9a-f]|.*/)");

    // Each name is cut to the length of the bound, and has the position of its first arrival.
    private readonly SortedDictionary<string, ulong> arrivals = new(StringComparer.Ordinal);

    // The sample takes every nth id, where n is the stride. All names under an id count as one.
    private int stride = 1;
    private long ids;
    private string? lastId;

    /// <summary>The names that were added, also beyond the sample.</summary>
    public long Count { get; private set; }

    /// <summary>True if further names would not change the findings.</summary>
    public bool HasFullSample { get; private set; }

    /// <summary>A low position of the sample, on which a few outliers have no effect.</summary>
    public ulong EarlyArrival => arrivals.Values.Order().ElementAt(arrivals.Count / OutliersDivisor);

    /// <summary>The text of the bound before its time or its number.</summary>
    public string Stem => UuidOf(Bound) is { } id ? Bound[..^(Bound.EndsWith($"{id}", IgnoreCase) ? UuidLengthWithDashes : UuidLength)]
        : Date.Match(Bound) is { Success: true } date ? Bound[..date.Index]
        : Bound[..(Bound.AsSpan().LastIndexOfAnyExceptInRange('0', '9') + 1)];

    /// <summary>True if the names have times, and go on for at least a day after the bound. A far outlier does not count.</summary>
    public bool ReachLaterDay => CountWithTimes > arrivals.Count / 2
        && arrivals.Keys.Any(name => (TimeMsOf(name) - TimeMsOf(Bound)) / TimeSpan.MillisecondsPerDay is >= 1 and <= MaxDaysAfterBound);

    public bool AreCounters => arrivals.Keys.All(name => char.IsAsciiDigit(name[^1]) && TimeMsOf(name) is null) && AreDense;

    /// <summary>True if the bound is a UUIDv7, and all names are random UUIDs. This needs no order, so it holds after a restore.</summary>
    public bool AreOtherUuids => Count > 0 && UuidOf(Bound)?.Version == 7 && arrivals.Keys.All(name => UuidOf(name)?.Version is 4 or 5);

    /// <summary>True if the names have no known form, and their order says nothing about their arrival.</summary>
    public bool AreUnordered => arrivals.Count >= MinSampleForOrder
        && !AreDense && CountWithTimes < Math.Max(1, arrivals.Count / TimesDivisor) && Math.Abs(Correlation()) < MinCorrelation;

    /// <summary>True if the names differ right after the prefix. Ids with a time share their first characters.</summary>
    public bool AreSpread => arrivals.Keys.DistinctBy(name => name[range.Prefix.Length]).Count() >= MinFirstCharacters;

    private string Bound => range.Below!;

    private int CountWithTimes => arrivals.Keys.Count(name => TimeMsOf(name) is not null);

    private bool AreDense => arrivals.Keys.Zip(arrivals.Keys.Skip(1), (one, next) => one.AsSpan().CommonPrefixLength(next))
        .Count(shared => shared >= Bound.Length - CounterDigits) > arrivals.Count / 2;

    public void Add(IndexedName name)
    {
        var id = name.Name[..Bound.Length];
        (Count, ids, lastId) = (Count + 1, id == lastId ? ids : ids + 1, id);
        HasFullSample |= Count > MaxRead;
        if (ids % stride != 0 || HasFullSample)
            return;
        arrivals[id] = Math.Min(name.Position, arrivals.GetValueOrDefault(id, ulong.MaxValue));
        if (ids < MaxSample * stride)
            return;
        // Ids with a time may overtake their neighbors, and show their order only in a wider sample.
        HasFullSample = AreOtherUuids || !AreUnordered;
        if (HasFullSample)
            return;
        stride *= 2;
        arrivals.Keys.Where((_, index) => index % 2 == 0).ToList().ForEach(each => arrivals.Remove(each));
    }

    // Spearman's coefficient compares ranks, so that one very late arrival weighs little.
    private double Correlation()
    {
        var squares = arrivals.Values.Index().OrderBy(each => each.Item).Select((each, rank) => Math.Pow(each.Index - rank, 2)).Sum();
        return 1 - (6 * squares / (Math.Pow(arrivals.Count, 3) - arrivals.Count));
    }

    private static Guid? UuidOf(string name) =>
        Guid.TryParseExact(name.AsSpan(Math.Max(0, name.Length - UuidLengthWithDashes)), "D", out var id)
        || Guid.TryParseExact(name.AsSpan(Math.Max(0, name.Length - UuidLength)), "N", out id)
            ? id
            : null;

    private static long? TimeMsOf(string name)
    {
        if (UuidOf(name) is { Version: 7, Variant: >= 8 and <= 11 } id)
            return Convert.ToInt64($"{id:N}"[..UuidTimeDigits], fromBase: 16) is < Year2100Ms and var ms ? ms : null;
        string[] formats = ["yyyy-MM-dd", "yyyyMMdd", "yyyy-MM"];
        return DateTimeOffset.TryParseExact(
            Date.Match(name).Value, formats, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var day)
            ? day.ToUnixTimeMilliseconds()
            : null;
    }
}
