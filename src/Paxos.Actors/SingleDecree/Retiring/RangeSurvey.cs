using Paxos.Actors.Decisions;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>Finds out what a range covers in this node's store, and whether it looks like a slip.</summary>
/// <remarks>
/// An app retires old names, so the names at or above the bound should be the newest. If they are not, the bound is in the future, or the
/// names are random. This is a heuristic: it knows only the names, and the order in which they have reached this node.
/// </remarks>
internal sealed class RangeSurvey
{
    private const int ProtectedNewest = 100;

    // One name alone may be an outlier in the future.
    private const int ProtectedTimes = 2;

    // Of fewer than 2,000 counters, this fraction is protected, so that a job can keep the last 30 of a year.
    private const int CountersDivisor = 20;
    private const int FewestProtectedCounters = 5;
    private const int NamesPerStep = 2000;

    private readonly KnownValues known;
    private readonly RetiredRange range;
    private readonly RetiredRanges before;
    private readonly bool isGuarded;
    private readonly string? overLimit;
    private readonly KeptNames kept;

    // The values that wait for a commit, with positions after those of the store.
    private readonly Dictionary<string, ulong> unstored;
    private readonly ulong head;
    private string? from;
    private IndexedName newest;
    private long covered, newer;
    private double coveredPositions;
    private string? lowest;

    /// <param name="ofVoters">Names above the bound. Those that this node lacks count as the newest.</param>
    public RangeSurvey(KnownValues known, RetiredRange range, bool isForced, IEnumerable<string>? ofVoters = null)
    {
        var waiting = known.Waiting().Select(row => row.Name).Union(ofVoters?.Where(name => known.TryAnswer(name) is null) ?? []);
        (this.known, this.range, before, head, from) = (known, range, known.State.Retired, known.State.Head, range.Prefix);
        isGuarded = !isForced && !before.Includes(range);
        kept = new KeptNames(range);
        overLimit = RangeLimit.Refuse(before, range, isForced);
        unstored = waiting.Index().ToDictionary(each => each.Item, each => head + (ulong)each.Index + 1, StringComparer.Ordinal);
        foreach (var (name, position) in unstored.Where(each => range.Covers(each.Key)))
            Count(new IndexedName(name, position));
    }

    /// <summary>Reads some more names, and returns false at the end. The covered names are lower, so they come first.</summary>
    /// <exception cref="IOException">The store cannot be read.</exception>
    public bool Step()
    {
        for (var read = 0; from is not null && read < NamesPerStep;)
        {
            var (names, next) = known.Slice(from);
            // Later arrivals do not count, so that a long survey does not find ever newer names.
            foreach (var name in names.Where(name => name.Position <= head && !unstored.ContainsKey(name.Name)))
                Count(name);
            read += names.Count + 1;
            from = next is null || IsDoneAt(next) ? null : next;
        }
        if (from is not null)
            return true;
        foreach (var (name, position) in unstored.Where(each => !range.Covers(each.Key)))
            Count(new IndexedName(name, position));
        return false;
    }

    public Decision.Retirement Result() =>
        new(range.Prefix, range.Below, covered, newest.Name, overLimit ?? (isGuarded ? Slip() : null));

    private double MeanCoveredPosition => coveredPositions / Math.Max(covered, 1);

    // Only the guard needs the names above the bound.
    private bool IsDoneAt(string next) => range.EndsBefore(next)
        && (!isGuarded || range.Below is null || (newer >= ProtectedNewest && kept.HasFullSample)
            || !next.StartsWith(range.Prefix, StringComparison.Ordinal));

    private void Count(IndexedName name)
    {
        if (before.Covers(name.Name))
            return;
        if (range.Covers(name.Name))
        {
            (covered, newest) = (covered + 1, name.Position > newest.Position ? name : newest);
            lowest = lowest is null || string.CompareOrdinal(name.Name, lowest) < 0 ? name.Name : lowest;
            coveredPositions += name.Position;
        }
        else if (range.HasFormOfBound(name.Name))
        {
            kept.Add(name);
            newer += name.Position > newest.Position ? 1 : 0;
        }
    }

    // The safety check protects the most recent decisions. Returns how many of them must lie outside the range that is to be retired.
    private long Protected(long all)
    {
        var usual = Math.Clamp(all / 2, 1, ProtectedNewest);
        // The bound us-0040 also closes all of eu-, whatever the numbers say.
        return lowest?.StartsWith(kept.Stem, StringComparison.Ordinal) == false ? usual
            : kept.ReachLaterDay ? Math.Min(usual, ProtectedTimes)
            : kept.AreCounters ? Math.Min(usual, Math.Max(all / CountersDivisor, FewestProtectedCounters))
            : usual;
    }

    private string? Slip()
    {
        const string Force = "If that is intended, repeat the call with the option 'force'.";
        if (range.Below is null)
            return $"Without a bound, this closes {range} for ever, also the future ones. {Force}";
        if (covered + kept.Count == 0)
        {
            return $"No decision has the prefix '{range.Prefix}' and the length of '{range.Below}', up to its next slash. "
                + $"So the range would close only names that may be needed later. {Force}";
        }
        // Batches may each be in no order. Their covered names are older than all kept ones, unlike random ids.
        if (kept.AreOtherUuids || (kept.AreUnordered && (kept.AreSpread || MeanCoveredPosition >= kept.EarlyArrival)))
        {
            var finding = kept.AreOtherUuids ? "have UUIDs without a time, but the bound is a UUIDv7" : "have not arrived in sort order";
            return $"The names under '{range.Prefix}' {finding}. They may not grow with time, so the range would also close future names. "
                + $"Use UUIDv7, or put the ids under a date. {Force}";
        }
        var wanted = Protected(covered + kept.Count);
        var place = wanted == 1 ? "the newest decision" : FormattableString.Invariant($"among the newest {wanted} decisions");
        return newer >= wanted
            ? null
            : $"The range covers '{newest.Name}', which is {place} under '{range.Prefix}' with a name of that length. "
                + $"The bound may be too high, or the names may not grow with time. {Force}";
    }
}
