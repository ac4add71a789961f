using Paxos.Actors.Exceptions;
using Paxos.Actors.Wire;
using Paxos.Protocol;

namespace Paxos.Actors.Storage;

/// <summary>The intact part of a segment.</summary>
/// <param name="LastFrameAt">The offset of the last frame. It equals <paramref name="End"/> if there is none.</param>
/// <param name="End">The offset of the next frame.</param>
internal sealed record SegmentExtent(SegmentHeader Header, int LastFrameAt, int End, bool IsSealed)
{
    public bool IsEmpty => End == SegmentHeader.Bytes;
}

/// <summary>
/// Reads and checks all segments of a journal, and changes no file. It continues past damage, so that a recovery gets every intact record.
/// </summary>
internal sealed class SegmentReader : IJournalReader
{
    private readonly List<(long Segment, string What)> damages = [];
    private readonly SortedDictionary<long, SegmentExtent> extents = [];
    private byte[] buffer = [];

    /// <exception cref="PaxosConfigurationException">A newer version has written a file.</exception>
    /// <exception cref="IOException">A file cannot be read.</exception>
    public SegmentReader(string directory)
    {
        Files = new SegmentFiles(directory);
        var durable = DurableEndFile.Read(directory);
        var numbers = Files.Numbers();
        foreach (var number in numbers)
            Load(number);
        buffer = [];
        // A crash may have left segments that the journal had already given up.
        foreach (var number in numbers.Where(number => number < State.Oldest))
            extents.Remove(number);
        damages.RemoveAll(damage => damage.Segment < State.Oldest);
        CheckChain(numbers);
        CheckEnd(durable, DurableEndFile.PathOf(directory));
        Index.EndLoading(State.Oldest);
    }

    public SegmentFiles Files { get; }

    public SegmentIndex Index { get; } = new();

    /// <summary>From the last frame.</summary>
    public FrameState State { get; private set; } = new(Records: 0, Oldest: 1);

    /// <summary>The segments that belong to the journal, the oldest first.</summary>
    public IReadOnlyCollection<SegmentExtent> Segments => extents.Values;

    /// <summary>Each is a clause that names its file.</summary>
    public IReadOnlyList<string> Damages => [.. damages.Select(damage => damage.What)];

    /// <param name="owner">Null: the owner is not checked.</param>
    /// <exception cref="DamagedRecordException">A segment is damaged, missing or of another node.</exception>
    public static SegmentReader OpenIntact(string directory, Incarnation? owner)
    {
        var reader = new SegmentReader(directory);
        if (reader.Damages is [var damage, ..])
            throw new DamagedRecordException(damage);
        return owner is { } node && reader.Segments.Any(segment => segment.Header.Owner != (ulong)node.Number)
            ? throw new DamagedRecordException("it belongs to another node")
            : reader;
    }

    /// <summary>
    /// Returns true if the directory has, or may have had, a record that the other journal has never had. An interrupted move leaves no
    /// such record and no damaged file, but some of its files may be missing.
    /// </summary>
    public static bool IsAhead(string directory, IJournalReader other)
    {
        using var segments = new SegmentReader(directory);
        return segments.damages.Exists(damage => File.Exists(segments.Files.PathOf(damage.Segment)))
            || segments.Index.PersistenceIds.Any(id => segments.HighestSequenceNumber(id) > other.HighestSequenceNumber(id));
    }

    public IReadOnlyList<string> PersistenceIds() => [.. Index.PersistenceIds.Order(StringComparer.Ordinal)];

    public long HighestSequenceNumber(string persistenceId) => Index.Highest(persistenceId);

    public IEnumerable<JournalRow> Read(string persistenceId, long from, long to, long limit) =>
        Index.From(persistenceId, from).TakeWhile((place, count) => place.Number <= to && count < limit).Select(place => Files.Read(persistenceId, place));

    public void Dispose() => Files.Dispose();

    private void Load(long number)
    {
        var file = ReadWhole(number);
        if (SegmentHeader.Decode(file, Files.PathOf(number)) is not { } header || header.Number != number)
        {
            Add(number, "has a damaged header");
            if (file.Length < SegmentHeader.Bytes)
                return;
            header = (Files.Numbers().Select(ReadHeader).FirstOrDefault(other => other is not null) ?? SegmentHeader.Unchecked(file)) with { Number = number };
        }
        var extent = new SegmentExtent(header, SegmentHeader.Bytes, SegmentHeader.Bytes, IsSealed: false);
        for (var at = extent.End; at < file.Length;)
        {
            if (Frames.IntactAt(file, at, header) is not { } length)
            {
                at += Frames.Alignment;
                continue;
            }
            // Each frame was durable before the next one was written, so a crash leaves no gap.
            if (at != extent.End)
                Add(number, $"is damaged at byte {extent.End}");
            foreach (var entry in FrameEntries.Of(buffer, at, length))
                Index.Load(entry, number);
            State = Frames.StateOf(file[at..]);
            extent = new SegmentExtent(header, at, at + Frames.Padded(length), State.IsSeal);
            at = extent.End;
        }
        if (!extent.IsEmpty && file.Length < State.SyncedBytes)
            Add(number, $"has {file.Length} bytes, but it had {State.SyncedBytes}");
        else if (!extent.IsSealed && !Frames.IsUnwrittenAt(file, extent.End, header))
            Add(number, $"is damaged at byte {extent.End}");
        extents.Add(number, extent);
    }

    private SegmentHeader? ReadHeader(long number)
    {
        using var file = Files.Open(number, FileAccess.Read);
        var bytes = new byte[SegmentHeader.Bytes];
        return SegmentFiles.TryFill(file, bytes, 0) ? SegmentHeader.Decode(bytes, Files.PathOf(number)) : null;
    }

    private ReadOnlySpan<byte> ReadWhole(long number)
    {
        using var file = Files.Open(number, FileAccess.Read);
        var length = (int)Math.Min(RandomAccess.GetLength(file), Array.MaxLength - Frames.Alignment);
        if (buffer.Length < length)
            buffer = GC.AllocateUninitializedArray<byte>(length);
        return SegmentFiles.TryFill(file, buffer.AsSpan(0, length), 0)
            ? buffer.AsSpan(0, length)
            : throw new IOException($"Another program has changed the file {Files.PathOf(number)}.");
    }

    // The segments have no gap, and each one is sealed if and only if it has a successor.
    private void CheckChain(List<long> numbers)
    {
        // A crash between creating a segment and sealing its predecessor leaves an empty segment that does not belong to the journal yet.
        if (extents.Values.ToList() is [.., { IsSealed: false } before, { IsEmpty: true } last] && last.Header.Number == before.Header.Number + 1)
        {
            extents.Remove(last.Header.Number);
            numbers.Remove(last.Header.Number);
        }
        var expected = State.Oldest;
        foreach (var number in numbers.Where(number => number >= State.Oldest))
        {
            if (number != expected)
                Add(expected, "is missing");
            expected = number + 1;
            if (!extents.TryGetValue(number, out var extent))
                continue;
            if (extent.Header.Salt != Segments.First().Header.Salt)
                Add(number, "belongs to another journal");
            else if (!extent.IsSealed && number != numbers[^1])
                Add(number, $"has lost its end at byte {extent.End}");
        }
        if (expected == State.Oldest || extents.GetValueOrDefault(expected - 1) is { IsSealed: true })
            Add(expected, "is missing");
    }

    // The frames alone cannot tell a lost end from a commit that a crash has interrupted.
    private void CheckEnd(DurableEnd? durable, string source)
    {
        if (durable is not { } end || Segments.LastOrDefault() is not { } newest || !end.IsBeyond(newest))
            return;
        var (number, last) = (end.Segment.Number, newest.Header.Number);
        if (damages.Exists(damage => damage.Segment >= last))
            return;
        if (number == last)
            Add(last, $"is intact only up to byte {newest.End}, but {source} says that it had {end.Offset} durable bytes");
        else if (File.Exists(Files.PathOf(number)))
            Add(last, $"has lost its end at byte {newest.End}, because {source} names a later segment");
        else
            Add(number, $"is missing, but {source} names it");
    }

    private void Add(long segment, string what) => damages.Add((segment, $"the file {Files.PathOf(segment)} {what}"));
}
