namespace Paxos.Actors.Storage;

/// <summary>A place up to which a journal is known to be durable. docs/reference/formats.md has the layout.</summary>
/// <param name="Segment">The header of the segment. Its owner and its salt name the journal.</param>
/// <param name="Offset">The end of the last synced frame in that segment.</param>
internal readonly record struct DurableEnd(SegmentHeader Segment, long Offset)
{
    public const int Bytes = 56;

    private const ulong Version = 1;

    private static ReadOnlySpan<byte> Magic => "PaxosEnd"u8;

    /// <summary>Returns null if the bytes are damaged, or if a newer version has written them.</summary>
    public static DurableEnd? Decode(ReadOnlySpan<byte> bytes) =>
        EndRecord.Decode(bytes, Magic, count: 5) is [Version, var owner, var salt, var number, var offset]
            ? new DurableEnd(new SegmentHeader(owner, salt, (long)number), (long)offset)
            : null;

    public void Encode(Span<byte> bytes) =>
        EndRecord.Encode(bytes, Magic, Version, Segment.Owner, Segment.Salt, (ulong)Segment.Number, (ulong)Offset);

    /// <summary>
    /// Returns true if the journal that ends with this segment has lost durable frames. A move begins a journal with another salt, about
    /// which this place says nothing.
    /// </summary>
    public bool IsBeyond(SegmentExtent newest) =>
        (Segment.Owner, Segment.Salt) == (newest.Header.Owner, newest.Header.Salt)
        && (Segment.Number > newest.Header.Number || (Segment.Number == newest.Header.Number && Offset > newest.End));
}
