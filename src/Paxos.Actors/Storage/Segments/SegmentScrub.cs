using Akka.Actor;
using Paxos.Actors.Wire;

namespace Paxos.Actors.Storage;

/// <summary>Asks the <see cref="SegmentJournal"/> for <see cref="SegmentsListed"/>.</summary>
internal sealed record ListSegments : INoSerializationVerificationNeeded;

internal sealed record SegmentsListed(IReadOnlyList<DurableEnd> Ends) : INoSerializationVerificationNeeded;

/// <summary>Asks the <see cref="SegmentJournal"/> to delete a damaged segment. The answer is <see cref="RecordsNeeded"/>, if any.</summary>
internal sealed record Evacuate(long Segment) : INoSerializationVerificationNeeded;

/// <summary>These actors need damaged records, so the segment stays.</summary>
internal sealed record RecordsNeeded(IReadOnlyList<string> PersistenceIds) : INoSerializationVerificationNeeded;

/// <summary>Checks the durable part of a segment while the journal goes on. It holds only one frame in memory.</summary>
internal static class SegmentScrub
{
    private const int BufferBytes = 64 * 1024;

    /// <summary>Returns 0 when the file is open, and then the size of each frame that it has read.</summary>
    /// <exception cref="DamagedRecordException">The segment is damaged.</exception>
    /// <exception cref="IOException">The file cannot be read, or a compaction has deleted it.</exception>
    public static IEnumerable<long> Read(string path, DurableEnd end)
    {
        using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, BufferBytes);
        yield return 0;
        var buffer = new byte[BufferBytes];
        if (!TryFill(0, SegmentHeader.Bytes) || !buffer.AsSpan().StartsWith(end.Segment.Encode()))
            throw new DamagedRecordException("its header is wrong");
        for (var at = SegmentHeader.Bytes; at < end.Offset; file.Position = at)
        {
            var seed = end.Segment.SeedAt(at);
            if (!TryFill(0, Frames.HeaderBytes) || Frames.LengthOf(buffer, seed) is not { } length || length > end.Offset - at)
                throw DamagedAt(at);
            if (buffer.Length < length)
                Array.Resize(ref buffer, length);
            if (!TryFill(Frames.HeaderBytes, length) || Frames.Intact(buffer, seed) is null)
                throw DamagedAt(at);
            at += Frames.Padded(length);
            yield return length;
        }

        bool TryFill(int from, int to) => file.ReadAtLeast(buffer.AsSpan(from..to), to - from, throwOnEndOfStream: false) == to - from;
    }

    private static DamagedRecordException DamagedAt(int at) => new($"the frame at byte {at} does not match its checksum");
}
