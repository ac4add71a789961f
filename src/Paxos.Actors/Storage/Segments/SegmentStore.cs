using Paxos.Actors.Wire;
using Paxos.Protocol;

namespace Paxos.Actors.Storage;

/// <summary>
/// An append-only journal in numbered files, the segments. Each commit is one frame and one sync. Space is freed by deleting the oldest
/// segment, after its remaining records were copied to the newest one.
/// </summary>
/// <remarks>Invariant: the index has exactly the entries of the frames whose sync has succeeded.</remarks>
internal sealed class SegmentStore : IJournalStore
{
    // Copying an eighth of a segment is always worth its space.
    private const int SparseShare = 8;

    private readonly SegmentReader contents;
    private readonly int segmentBytes;
    private readonly FrameBuilder frame = new();
    private readonly Dictionary<string, long> highestInFrame = new(StringComparer.Ordinal);

    // The sizes of the sealed segments, the oldest first.
    private readonly Queue<int> sealedBytes;
    private SegmentWriter tail;

    // The segments up to this one must be deleted, because it is damaged.
    private long evacuatedThrough;

    private SegmentStore(SegmentReader contents, SegmentWriter tail, DurableEndFile endFile, int segmentBytes)
    {
        (this.contents, this.tail, EndFile, this.segmentBytes) = (contents, tail, endFile, segmentBytes);
        sealedBytes = new(contents.Segments.SkipLast(1).Select(segment => segment.End));
        Records = contents.State.Records;
    }

    /// <inheritdoc cref="FrameState.Records"/>
    public ulong Records { get; private set; }

    /// <summary>Each commit writes it. The caller syncs it from time to time, and <see cref="Dispose"/> does so too.</summary>
    public DurableEndFile EndFile { get; }

    /// <summary>The segment that gets the next frame.</summary>
    public long Newest => tail.Header.Number;

    public long Oldest => Newest - sealedBytes.Count;

    /// <summary>
    /// True if the oldest segment is mostly deleted, or if the sealed segments have more than twice the bytes of all records. So compaction
    /// copies at most about as many bytes as it frees.
    /// </summary>
    public bool NeedsCompaction =>
        sealedBytes.TryPeek(out var oldest)
        && (Oldest <= evacuatedThrough
            || Index.LiveBytesIn(Oldest) <= oldest / SparseShare
            || sealedBytes.Sum(bytes => (long)bytes) > (2 * Index.LiveBytes) + segmentBytes);

    /// <summary>Not null if a file before <see cref="Oldest"/> is left.</summary>
    public Exception? DeletionFailure { get; private set; }

    /// <summary>The end of each segment, the oldest first. No byte before an end ever changes.</summary>
    public IReadOnlyList<DurableEnd> Ends =>
        [.. sealedBytes.Select((bytes, index) => new DurableEnd(tail.Header with { Number = Oldest + index }, bytes)), End];

    private DurableEnd End => new(tail.Header, tail.End);

    private SegmentIndex Index => contents.Index;

    private SegmentFiles Files => contents.Files;

    /// <summary>Creates an empty journal, and deletes the segments that the directory has.</summary>
    public static void Create(string directory, Incarnation owner, Random random)
    {
        new DurableFile().CreateDirectory(directory);
        using var files = new SegmentFiles(directory);
        files.Numbers().ForEach(files.Delete);
        SegmentWriter.Create(files, new SegmentHeader((ulong)owner.Number, (ulong)random.NextInt64(), Number: 1));
    }

    /// <summary>Reads all segments, and makes what it has read durable.</summary>
    /// <param name="owner">Null: the caller has checked the owner before.</param>
    /// <exception cref="DamagedRecordException">A segment is damaged, missing or of another node. No file was changed.</exception>
    public static SegmentStore Open(string directory, int segmentBytes = SegmentJournalSettings.DefaultSegmentBytes, Incarnation? owner = null)
    {
        var contents = SegmentReader.OpenIntact(directory, owner);
        var (files, last) = (contents.Files, contents.Segments.Last());
        new DurableFile().SyncDirectory(directory);
        // The last frame of the journal is in the previous segment.
        if (last.IsEmpty && contents.Segments.SkipLast(1).LastOrDefault() is { } previous)
            TakeOver(files, previous).Dispose();
        var store = new SegmentStore(contents, TakeOver(files, last), new DurableEndFile(directory), segmentBytes);
        try
        {
            store.EndFile.Begin(store.End);
            store.DeleteUnneeded();
            return store;
        }
        catch
        {
            store.Dispose();
            throw;
        }
    }

    public IReadOnlyList<string> PersistenceIds() => contents.PersistenceIds();

    public long HighestSequenceNumber(string persistenceId) => contents.HighestSequenceNumber(persistenceId);

    public IEnumerable<JournalRow> Read(string persistenceId, long from, long to, long limit) => contents.Read(persistenceId, from, to, limit);

    public void Insert(List<PendingWrite> writes)
    {
        BeginFrame();
        highestInFrame.Clear();
        foreach (var write in writes)
        {
            foreach (var row in write.Rows)
            {
                if (row.SequenceNumber <= (highestInFrame.TryGetValue(row.PersistenceId, out var highest) ? highest : Index.Highest(row.PersistenceId)))
                    throw new ArgumentOutOfRangeException(
                        nameof(writes), $"The sequence number {row.SequenceNumber} of {row.PersistenceId} is already in use.");
                highestInFrame[row.PersistenceId] = row.SequenceNumber;
                frame.Add(row);
            }
        }
        Commit(Records + (ulong)frame.Entries.Count, Oldest);
    }

    public bool DeleteSome(string persistenceId, long to)
    {
        Skip(persistenceId, Math.Min(to, Index.Highest(persistenceId)));
        return false;
    }

    /// <summary>Deletes an actor's records up to a number, and takes these numbers even if the records were never written.</summary>
    public void Skip(string persistenceId, long through)
    {
        if (through <= Index.DeletedThrough(persistenceId))
            return;
        BeginFrame();
        frame.AddDeletion(persistenceId, through);
        Commit(Records, Oldest);
    }

    /// <summary>Raises <see cref="Records"/> to at least this number.</summary>
    public void CountAtLeast(ulong records)
    {
        BeginFrame();
        Commit(Math.Max(Records, records), Oldest);
    }

    /// <summary>Copies about this many bytes from the oldest segment, and deletes the segment if nothing else in it is needed.</summary>
    public void Compact(int maxBytes)
    {
        var oldest = Oldest;
        BeginFrame();
        foreach (var (persistenceId, place) in Index.RecordsIn(oldest))
        {
            if (frame.Length >= maxBytes && frame.Entries.Count > 0)
            {
                Commit(Records, oldest);
                return;
            }
            frame.Add(Files.Read(persistenceId, place));
        }
        foreach (var (persistenceId, through) in Index.DeletionsIn(oldest))
            frame.AddDeletion(persistenceId, through);
        Commit(Records, oldest + 1);
        sealedBytes.Dequeue();
        DeleteUnneeded();
    }

    /// <summary>
    /// Deletes the files before <see cref="Oldest"/>, including those that a crash or a failed deletion has left. A file that cannot be
    /// deleted holds back no other, and sets <see cref="DeletionFailure"/>.
    /// </summary>
    public void DeleteUnneeded()
    {
        DeletionFailure = null;
        foreach (var number in Files.Numbers().FindAll(number => number < Oldest))
        {
            try
            {
                Files.Delete(number);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                DeletionFailure ??= e;
            }
        }
    }

    /// <summary>Lets the next compaction delete a damaged segment, if the damage is only in records that are deleted.</summary>
    /// <returns>The actors that still need a damaged record in it. Empty: the segment will be deleted.</returns>
    public List<string> Evacuate(long segment)
    {
        // The compaction moves the earlier segments too, and a damaged record would make it stop the node.
        List<string> needed = [.. Ends.Select(end => end.Segment.Number).Where(number => number <= segment)
            .SelectMany(Index.RecordsIn)
            .Where(record => !Files.IsIntact(record.Place))
            .Select(record => record.PersistenceId)
            .Distinct()];
        if (needed.Count > 0)
            return needed;
        if (segment == Newest)
            BeginSegment();
        evacuatedThrough = Math.Max(evacuatedThrough, segment);
        return [];
    }

    public string? FindLostFile() =>
        tail.FindLost() ?? Ends.SkipLast(1).Select(end => Files.PathOf(end.Segment.Number)).FirstOrDefault(HeldFiles.IsGone);

    public bool IsRefusal(Exception failure) => failure is ArgumentOutOfRangeException;

    // The writer erases a failed frame before it appends the next one.
    public bool TryGoOn(Exception failure) => failure is IOException or UnauthorizedAccessException or DamagedRecordException || IsRefusal(failure);

    public void Dispose()
    {
        EndFile.Dispose();
        tail.Dispose();
        frame.Dispose();
        contents.Dispose();
    }

    private static SegmentWriter TakeOver(SegmentFiles files, SegmentExtent segment)
    {
        var writer = new SegmentWriter(files, segment.Header, segment.End);
        try
        {
            writer.TakeOver(segment.LastFrameAt);
            return writer;
        }
        catch
        {
            writer.Dispose();
            throw;
        }
    }

    private void BeginFrame()
    {
        if (tail.End >= segmentBytes && tail.End > SegmentHeader.Bytes)
            BeginSegment();
        frame.Begin();
    }

    // The new segment is durable before the seal, so a sealed segment without a successor proves that a file is missing.
    private void BeginSegment()
    {
        tail.Repair();
        var header = tail.Header with { Number = tail.Header.Number + 1 };
        SegmentWriter.Create(Files, header);
        var next = new SegmentWriter(Files, header, SegmentHeader.Bytes);
        try
        {
            frame.Begin();
            tail.Append(frame, new FrameState(Records, Oldest, IsSeal: true));
        }
        catch
        {
            next.Dispose();
            throw;
        }
        sealedBytes.Enqueue(tail.End);
        tail.Dispose();
        tail = next;
    }

    private void Commit(ulong records, long oldest)
    {
        var at = tail.Append(frame, new FrameState(records, oldest));
        EndFile.Advance(End);
        Records = records;
        for (var i = 0; i < frame.Entries.Count; i++)
            Index.Apply(frame.Entries[i], tail.Header.Number, at);
    }
}
