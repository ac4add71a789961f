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

    // The write-ahead log must hold a step.
    private const int MaxStepBytes = 8 * 1024 * 1024;

    // Reading or committing for a range costs about as much as this many bytes of names, however few it has.
    private const int BytesPerRange = 16 * 1024;

    // Rows are repacked each time that their number or their size has fallen to this share. So their pages stay this full, and each
    // deleted row pays for about six others.
    private const double RepackAtShare = 0.85;

    // A repack needs whole pages, so the rows are read with this many neighbors.
    private const ulong Neighbors = 256;

    private long appendedBefore;

    // What the current step may still do.
    private long budget = ReadingSpeedUp * StepBytes;

    /// <summary>Returns true if the disk has little room, so that the steps must stay small.</summary>
    public Func<bool> IsDiskTight { private get; init; } = () => false;

    /// <summary>Deletes in steps, so that the learner can commit in between. Call it only after the ranges' mark is durable.</summary>
    /// <exception cref="Exception">If <see cref="SqliteFiles.IsDamage"/>, the store needs a rewrite.</exception>
    public IEnumerable<bool> Steps()
    {
        var found = new List<Extent>();
        foreach (var range in ranges.Items)
        {
            Extent? extent = null;
            for (var from = range.Prefix; from is not null;)
            {
                foreach (var name in NextNames(range, ref from, lastName: null))
                    extent = (extent ?? new Extent(range, name.Name, name.Name, name.Position, name.Position)).With(name);
                if (budget > 0)
                    continue;
                yield return true;
                budget = ReadingSpeedUp * StepBytes;
            }
            if (extent is not null)
                found.Add(extent);
        }
        yield return true;
        // One pass serves all ranges, because their rows may alternate.
        appendedBefore = store.AppendedBytes;
        foreach (var (begin, last) in SpansOf(found))
        {
            for (var after = begin; after < last;)
            {
                after = DeleteRows(after, last);
                yield return true;
            }
        }
        budget = NextStepBytes();
        // This also deletes the damaged rows, whose names only the index has.
        foreach (var extent in found)
        {
            for (var from = extent.FirstName; from is not null;)
            {
                store.Delete(NextNames(extent.Range, ref from, extent.LastName), fromIndex: true);
                if (budget > 0)
                    continue;
                yield return true;
                budget = NextStepBytes();
            }
        }
    }

    /// <summary>Frees the space that sweeps in format 2 have left between the kept rows.</summary>
    /// <inheritdoc cref="Steps"/>
    public IEnumerable<bool> PackSteps()
    {
        appendedBefore = store.AppendedBytes;
        foreach (var block in store.Tables.Gaps.CrowdedBlocks())
        {
            var (after, last) = GapBitmap.Empty(block).Span;
            for (last = Math.Min(last, store.State.Head); after < last;)
            {
                after = DeleteRows(after, last, isThin: true);
                yield return true;
            }
            // Last, so that an interrupted pass finds the block again.
            store.PackGaps(block);
        }
    }

    private List<IndexedName> NextNames(RetiredRange range, ref string? from, string? lastName)
    {
        var covered = new List<IndexedName>();
        while (from is not null && budget > 0)
        {
            var (names, next) = store.Index.Slice(store.Tables, from);
            foreach (var name in names)
            {
                var isCovered = range.Covers(name.Name);
                if (isCovered)
                    covered.Add(name);
                budget -= ChosenRow.BytesOf(name.Name) / (isCovered || lastName is null ? 1 : ReadingSpeedUp);
            }
            var isAtEnd = next is null || (lastName is null ? range.EndsBefore(next) : string.CompareOrdinal(next, lastName) > 0);
            from = isAtEnd ? null : next;
        }
        budget -= BytesPerRange;
        return covered;
    }

    // Joins the positions of the extents, so that a step is not limited to the few rows of one range.
    private List<Gap> SpansOf(List<Extent> extents)
    {
        var spans = new List<Gap>();
        foreach (var (_, _, _, first, last) in extents.OrderBy(each => each.First))
        {
            var next = new Gap(first - Math.Min(first, Neighbors), Math.Min(last + Neighbors, store.State.Head));
            if (spans is [.., var previous] && next.After <= previous.Last)
                spans[^1] = previous with { Last = Math.Max(previous.Last, next.Last) };
            else
                spans.Add(next);
        }
        return spans;
    }

    // Returns the position that the step has reached.
    private ulong DeleteRows(ulong after, ulong last, bool isThin = false)
    {
        var (covered, kept, bytes) = (new List<StoredRow>(), new List<StoredRow>(), NextStepBytes());
        foreach (var row in store.Tables.Rows(after, last))
        {
            (row.Header is { } header && ranges.Covers(header.Name) ? covered : kept).Add(row);
            if ((bytes -= row.Bytes) > 0)
                continue;
            last = row.Position;
            break;
        }
        var repacks = kept.TrueForAll(row => row.Value is not null) && (isThin || HasThinned(covered, kept, positions: last - after));
        store.Delete(covered.ConvertAll(row => row.Header!.Value.Indexed), fromIndex: false, repacks ? kept : null);
        return last;
    }

    // Nothing records the last repack. So rows are also repacked when their share of the positions falls below a power of RepackAtShare,
    // which many small sweeps reach together.
    private static bool HasThinned(List<StoredRow> covered, List<StoredRow> kept, double positions)
    {
        return kept.Sum(row => row.Bytes) <= RepackAtShare * kept.Concat(covered).Sum(row => row.Bytes)
            || LevelOf(kept.Count) > LevelOf(kept.Count + covered.Count);

        double LevelOf(int rows) => Math.Floor(Math.Log(rows / positions, RepackAtShare));
    }

    // Under load, a step does more than the learner has added since the last one, so that the sweep keeps up.
    private long NextStepBytes()
    {
        var appended = store.AppendedBytes - appendedBefore;
        appendedBefore = store.AppendedBytes;
        return IsDiskTight() ? StepBytes : Math.Clamp(BytesPerAppendedByte * appended, StepBytes, MaxStepBytes);
    }

    /// <summary>Where the rows of a range are. Longer names sort among them, so the range itself may span far more of the index.</summary>
    private sealed record Extent(RetiredRange Range, string FirstName, string LastName, ulong First, ulong Last)
    {
        public Extent With(IndexedName next) =>
            this with { LastName = next.Name, First = Math.Min(First, next.Position), Last = Math.Max(Last, next.Position) };
    }
}
