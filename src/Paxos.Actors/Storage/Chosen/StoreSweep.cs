using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Storage;

/// <summary>Deletes the rows of retired ranges on the learner's connection, in small commits.</summary>
/// <remarks>
/// The rows go in the order of their positions, and their names in the order of the index. In one order for both, random names would
/// cost a page for each row. The names go last, so a sweep that was interrupted finds all that is left.
/// </remarks>
internal sealed class StoreSweep(ChosenStore store, RetiredRanges ranges)
{
    private const int StepBytes = 256 * 1024;

    // Reading needs no sync, so such a step may do more.
    private const int ReadingSpeedUp = 16;

    // A sweep has two passes, so it deletes three times as fast as the learner adds. A sweep that barely keeps up lets the file grow.
    private const int BytesPerAppendedByte = 6;

    // The write-ahead log must hold a step, also on a disk that is nearly full.
    private const int MaxStepBytes = 8 * 1024 * 1024;

    private long appendedBefore;

    /// <summary>Deletes in steps, so that the learner can commit in between. Call it only after the ranges' mark is durable.</summary>
    /// <exception cref="Exception">If <see cref="ChosenTables.IsDamage"/>, the store needs a rewrite.</exception>
    public IEnumerable<bool> Steps()
    {
        var found = new List<Extent>();
        foreach (var range in ranges.Items)
        {
            Extent? extent = null;
            for (var from = range.Prefix; from is not null;)
            {
                foreach (var name in NextNames(range, ref from, lastName: null, ReadingSpeedUp * StepBytes))
                    extent = (extent ?? new Extent(range, name.Name, name.Name, name.Position, name.Position)).With(name);
                yield return true;
            }
            if (extent is not null)
                found.Add(extent);
        }
        // One pass serves all ranges, because their rows may alternate.
        (appendedBefore, var after) = (store.AppendedBytes, 0UL);
        foreach (var (_, _, _, first, last) in found.OrderBy(each => each.First))
        {
            for (after = Math.Max(after, first - 1); after < last;)
            {
                store.Delete(NextRows(ref after, last), fromIndex: false);
                yield return true;
            }
        }
        // This also deletes the damaged rows, whose names only the index has.
        foreach (var extent in found)
        {
            for (var from = extent.FirstName; from is not null;)
            {
                store.Delete(NextNames(extent.Range, ref from, extent.LastName, NextStepBytes()), fromIndex: true);
                yield return true;
            }
        }
    }

    private List<IndexedName> NextNames(RetiredRange range, ref string? from, string? lastName, long bytes)
    {
        var covered = new List<IndexedName>();
        while (from is not null && bytes > 0)
        {
            var (names, next) = store.Index.Slice(store.Tables, from);
            foreach (var name in names)
            {
                var isCovered = range.Covers(name.Name);
                if (isCovered)
                    covered.Add(name);
                bytes -= ChosenRow.BytesOf(name.Name) / (isCovered || lastName is null ? 1 : ReadingSpeedUp);
            }
            var isAtEnd = next is null || (lastName is null ? range.EndsBefore(next) : string.CompareOrdinal(next, lastName) > 0);
            from = isAtEnd ? null : next;
        }
        return covered;
    }

    private List<IndexedName> NextRows(ref ulong after, ulong last)
    {
        var (covered, bytes, begin) = (new List<IndexedName>(), NextStepBytes(), after);
        after = last;
        foreach (var row in store.Tables.Rows(begin, last))
        {
            if (row.Header is { } header && ranges.Covers(header.Name))
                covered.Add(new IndexedName(header.Name, row.Position));
            if ((bytes -= row.Bytes) > 0)
                continue;
            after = row.Position;
            break;
        }
        return covered;
    }

    // Under load, a step does more than the learner has added since the last one, so that the sweep keeps up.
    private long NextStepBytes()
    {
        var appended = store.AppendedBytes - appendedBefore;
        appendedBefore = store.AppendedBytes;
        return Math.Clamp(BytesPerAppendedByte * appended, StepBytes, MaxStepBytes);
    }

    /// <summary>Where the rows of a range are. Longer names sort among them, so the range itself may span far more of the index.</summary>
    private sealed record Extent(RetiredRange Range, string FirstName, string LastName, ulong First, ulong Last)
    {
        public Extent With(IndexedName next) =>
            this with { LastName = next.Name, First = Math.Min(First, next.Position), Last = Math.Max(Last, next.Position) };
    }
}
