using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Storage;

/// <summary>Finds the position of a name in the store, or proves that the store lacks it.</summary>
/// <remarks>
/// <para>
/// A random name would cost a page of the index in each commit. So the newest names are indexed only in memory, and are merged into the
/// buckets in sorted passes. Invariant: every row's name is in <see cref="RecentNames"/> and in the table of names, or in its bucket.
/// </para>
/// <para>
/// After a lost write, a bucket is intact but stale. So a bucket proves an absence only if its checksum is among the current ones. These
/// are in memory, and the state has their hash.
/// </para>
/// </remarks>
/// <param name="gate">Other threads hold it while they read. The writer holds it only while it changes the memory.</param>
/// <param name="recentBytes">A pass begins when the names in memory have this size.</param>
internal sealed class StoreIndex(Lock gate, long recentBytes)
{
    private const string Stale = "a part of its index is out of date";
    private const int NamesPerRecord = 1000;
    private const int RecentPerSlice = 256;

    // A list must not hold the gate for long. So it skips only so many names that wait for the sweep, and its reader skips the others.
    private const int MaxSkipped = 20_000;

    private readonly RecentNames recent = new();
    private HashSet<long> checksums = [];
    private long hash;
    private ulong indexedThrough;
    private Pass? pass;

    /// <summary>True if an earlier version has made the last commit, so that the next one must write the table of names.</summary>
    public bool LacksNames { get; private set; }

    public IEnumerable<RowHeader> Recent => recent.From("");

    /// <summary>Reads the newest names and the checksums. If it throws, the index finds some names, but proves no absence.</summary>
    /// <param name="onHole">Gets each row whose name was only in the table of names.</param>
    public void Load(ChosenTables tables, StateRecord record, Action<RowHeader> onHole)
    {
        (indexedThrough, LacksNames) = (record.IndexedThrough, record.IndexHash is null);
        Dictionary<ulong, string>? copies = null;
        foreach (var row in tables.Headers(indexedThrough, record.State.Head))
        {
            if (row.Header is { } intact)
            {
                recent.Add(intact);
                continue;
            }
            copies ??= tables.Names().DistinctBy(copy => copy.Position).ToDictionary(copy => copy.Position, copy => copy.Name);
            if (!row.Exists || !copies.TryGetValue(row.Position, out var name))
                throw new DamagedRecordException($"row {row.Position} is missing, or does not match its checksum");
            var header = new RowHeader(row.Position, name, Digest: 0);
            recent.Add(header);
            onHole(header);
        }
        var found = LacksNames ? CountedChecksums(tables) : tables.BucketChecksums();
        hash = HashOf(found);
        checksums = hash == (record.IndexHash ?? hash) ? found : throw new DamagedRecordException(Stale);
    }

    public RowHeader? FindRecent(string name) => recent.Find(name);

    /// <summary>Returns the position of the name's row, or 0.</summary>
    public ulong PositionOf(ChosenTables tables, string name)
    {
        if (recent.Find(name) is { } header)
            return header.Position;
        var key = NameBucket.KeyOf(name);
        var bucket = tables.BucketOf(key);
        var position = bucket.Find(key);
        if (position == 0)
            Current(bucket);
        return position;
    }

    /// <summary>Returns the first names in the range, up to one more than its limit. Some may be retired.</summary>
    public List<string> Names(ChosenTables tables, NameRange range, RetiredRanges retired)
    {
        var skipped = 0;
        return [.. range.Page(From(range.First).Where(name => !retired.Covers(name) || ++skipped > MaxSkipped))];

        IEnumerable<string> From(string? from)
        {
            while (from is not null)
            {
                (var names, from) = Slice(tables, from);
                foreach (var name in names)
                    yield return name.Name;
            }
        }
    }

    /// <summary>Returns some names from this one on, sorted, and where the next slice begins. Commits may happen between slices.</summary>
    public (List<IndexedName> Names, string? Next) Slice(ChosenTables tables, string from)
    {
        var bucket = Current(tables.BucketOf(NameBucket.KeyOf(from)));
        var next = bucket.High.Length == 0 ? null : NameBucket.NameOf(bucket.High);
        var newest = recent.From(from).Select(header => header.Indexed).TakeWhile(IsInSlice).Take(RecentPerSlice + 1).ToList();
        if (newest.Count > RecentPerSlice)
            next = newest[^1].Name;
        var indexed = bucket.Entries().Select(entry => new IndexedName(NameBucket.NameOf(entry.Key.Span), entry.Position));
        return ([.. indexed.Union(newest).Where(IsInSlice).OrderBy(name => name.Name, StringComparer.Ordinal)], next);

        bool IsInSlice(IndexedName name) =>
            string.CompareOrdinal(name.Name, from) >= 0 && (next is null || string.CompareOrdinal(name.Name, next) < 0);
    }

    /// <summary>Adds the names of new rows to the writer's transaction, and commits it.</summary>
    public void Commit(ChosenTables tables, IReadOnlyList<RowHeader> added, StoreState state, ulong scrubbedThrough)
    {
        if (LacksNames)
            WriteAllNames(tables);
        tables.WriteNames(added.Select(header => header.Indexed));
        var before = added.Count > 0 ? added[0].Position - 1 : state.Head;
        // Each commit merges more than it adds, so a pass ends, and no single commit is long.
        var merged = Merge(tables, before, bytes: 3L * added.Sum(header => RecentNames.BytesOf(header.Name)));
        Commit(tables, WriteToBuckets(tables, merged), state, scrubbedThrough, () =>
        {
            foreach (var header in added)
                recent.Add(header);
            merged.ForEach(recent.Remove);
        });
    }

    /// <summary>Commits the writer's transaction, which has deleted the rows of these names.</summary>
    /// <param name="fromBuckets">False: the buckets keep the names for now. True: the names are sorted, and close together.</param>
    public void Remove(ChosenTables tables, IReadOnlyList<IndexedName> names, bool fromBuckets, StoreState state, ulong scrubbedThrough) =>
        Commit(tables, fromBuckets ? RemoveFromBuckets(tables, names) : ([], []), state, scrubbedThrough, () =>
        {
            foreach (var header in names.Select(name => recent.Find(name.Name)).OfType<RowHeader>())
                recent.Remove(header);
        });

    /// <summary>Reads the whole index, and returns the size of each part. Commits may happen between two parts.</summary>
    /// <exception cref="DamagedRecordException">A part is damaged or stale.</exception>
    public IEnumerable<long> Check(ChosenTables tables, Func<ulong> head)
    {
        foreach (var bucket in tables.BucketsFrom([]))
            yield return Current(bucket).Bytes.Length;
        if (LacksNames)
            yield break;
        var copies = tables.Names().Where(copy => copy.Position > indexedThrough).ToList();
        if (!HasAllNames(tables, copies, head()) || !checksums.SetEquals(tables.BucketChecksums()))
            throw new DamagedRecordException("a part of its index is missing, or does not match its checksum");
        yield return copies.Sum(copy => (long)ChosenRow.BytesOf(copy.Name)) + (checksums.Count * sizeof(long));
    }

    private bool HasAllNames(ChosenTables tables, List<IndexedName> copies, ulong head)
    {
        var named = copies.Select(copy => copy.Position).ToHashSet();
        for (var position = indexedThrough + 1; position <= head; position++)
        {
            if (named.Contains(position))
                continue;
            if (tables.Gaps.Find(position) is not { } gap)
                return false;
            position = gap.Last;
        }
        return true;
    }

    private void Commit(
        ChosenTables tables, (List<long> Replaced, List<long> Written) buckets, StoreState state, ulong scrubbed, Action changeMemory)
    {
        var (replaced, written) = buckets;
        hash ^= HashOf(replaced) ^ HashOf(written);
        // A reader sees either the old buckets or the new ones.
        lock (gate)
            checksums.UnionWith(written);
        tables.Commit(new StateRecord(state, indexedThrough, hash, scrubbed));
        LacksNames = false;
        lock (gate)
        {
            checksums.ExceptWith(replaced.Except(written));
            changeMemory();
        }
    }

    // The next bucket is written again too, so that no empty bucket remains.
    private (List<long> Replaced, List<long> Written) RemoveFromBuckets(ChosenTables tables, IReadOnlyList<IndexedName> names)
    {
        var (run, last) = (new List<NameBucket>(), NameBucket.KeyOf(names[^1].Name));
        foreach (var bucket in tables.BucketsFrom(NameBucket.KeyOf(names[0].Name)))
        {
            run.Add(Current(bucket));
            if (bucket.Low.AsSpan().SequenceCompareTo(last) > 0)
                break;
        }
        var parts = NameBucket.Without(run, names.Select(name => name.Position).ToHashSet()).ToList();
        run.ForEach(tables.Delete);
        parts.ForEach(tables.Write);
        return (run.ConvertAll(ChosenTables.ChecksumOf), parts.ConvertAll(ChosenTables.ChecksumOf));
    }

    private NameBucket Current(NameBucket bucket) =>
        checksums.Contains(ChosenTables.ChecksumOf(bucket)) ? bucket : throw new DamagedRecordException(Stale);

    // Without a hash, only the number of entries shows a stale bucket. This reads the whole index, once after an upgrade.
    private HashSet<long> CountedChecksums(ChosenTables tables)
    {
        var (found, count) = (new HashSet<long>(), 0UL);
        foreach (var bucket in tables.BucketsFrom([]))
        {
            found.Add(ChosenTables.ChecksumOf(bucket));
            count += (ulong)bucket.Entries().Count(entry => entry.Position <= indexedThrough);
        }
        return count == indexedThrough ? found : throw new DamagedRecordException(Stale);
    }

    // No commit has happened since the load, so the memory has all names after the indexed ones.
    private void WriteAllNames(ChosenTables tables)
    {
        tables.AddTablesForRepair();
        foreach (var headers in Recent.OrderBy(header => header.Position).Chunk(NamesPerRecord))
            tables.WriteNames(headers.Select(header => header.Indexed));
    }

    // Continues the pass, and returns the names that are due for the buckets.
    private List<RowHeader> Merge(ChosenTables tables, ulong head, long bytes)
    {
        if (pass is null && recent.Bytes >= recentBytes)
            pass = new Pass(head, Next: "");
        if (pass is null || bytes == 0)
            return [];
        var merged = new List<RowHeader>();
        foreach (var header in recent.From(pass.Next))
        {
            merged.Add(header);
            if ((bytes -= RecentNames.BytesOf(header.Name)) <= 0)
                break;
        }
        if (bytes > 0)
        {
            (indexedThrough, pass) = (pass.Through, null);
            tables.DeleteNames(indexedThrough);
        }
        else
        {
            pass = pass with { Next = merged[^1].Name };
        }
        return merged;
    }

    // Returns the checksums of the buckets before and after.
    private (List<long> Replaced, List<long> Written) WriteToBuckets(ChosenTables tables, List<RowHeader> headers)
    {
        List<IndexEntry> sorted = [.. headers.Select(header => new IndexEntry(NameBucket.KeyOf(header.Name), header.Position))];
        var (replaced, written) = (new List<long>(), new List<long>());
        for (int first = 0, end = 0; first < sorted.Count; first = end)
        {
            var bucket = Current(tables.BucketOf(sorted[first].Key.ToArray()));
            replaced.Add(ChosenTables.ChecksumOf(bucket));
            while (end < sorted.Count && bucket.Covers(sorted[end].Key.Span))
                end++;
            foreach (var part in bucket.With(sorted[first..end]))
            {
                tables.Write(part);
                written.Add(ChosenTables.ChecksumOf(part));
            }
        }
        return (replaced, written);
    }

    private static long HashOf(IEnumerable<long> checksums) => checksums.Aggregate(0L, (all, checksum) => all ^ checksum);

    /// <param name="Through">The last position when the pass began. At its end, the buckets have all names up to there.</param>
    private sealed record Pass(ulong Through, string Next);
}
