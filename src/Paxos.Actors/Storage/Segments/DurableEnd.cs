using System.Buffers.Binary;
using System.IO.Hashing;

namespace Paxos.Actors.Storage;

/// <summary>A place up to which a journal is known to be durable. docs/reference/formats.md has the layout.</summary>
/// <param name="Segment">The header of the segment. Its owner and its salt name the journal.</param>
/// <param name="Offset">The end of the last synced frame in that segment.</param>
internal readonly record struct DurableEnd(SegmentHeader Segment, long Offset)
{
    public const int Bytes = 56;

    private const ulong Version = 1;
    private const int ChecksumAt = Bytes - sizeof(ulong);

    private static ReadOnlySpan<byte> Magic => "PaxosEnd"u8;

    /// <summary>Returns null if the bytes are damaged, or if a newer version has written them.</summary>
    public static DurableEnd? Decode(ReadOnlySpan<byte> bytes) =>
        bytes.StartsWith(Magic) && Field(bytes, 1) == Version && Field(bytes, 6) == XxHash3.HashToUInt64(bytes[..ChecksumAt])
            ? new DurableEnd(new SegmentHeader(Field(bytes, 2), Field(bytes, 3), (long)Field(bytes, 4)), (long)Field(bytes, 5))
            : null;

    public void Encode(Span<byte> bytes)
    {
        Magic.CopyTo(bytes);
        ReadOnlySpan<ulong> fields = [Version, Segment.Owner, Segment.Salt, (ulong)Segment.Number, (ulong)Offset];
        for (var i = 0; i < fields.Length; i++)
            BinaryPrimitives.WriteUInt64LittleEndian(bytes[((i + 1) * sizeof(ulong))..], fields[i]);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[ChecksumAt..], XxHash3.HashToUInt64(bytes[..ChecksumAt]));
    }

    /// <summary>
    /// Returns true if the journal that ends with this segment has lost durable frames. A move begins a journal with another salt, about
    /// which this place says nothing.
    /// </summary>
    public bool IsBeyond(SegmentExtent newest) =>
        (Segment.Owner, Segment.Salt) == (newest.Header.Owner, newest.Header.Salt)
        && (Segment.Number > newest.Header.Number || (Segment.Number == newest.Header.Number && Offset > newest.End));

    private static ulong Field(ReadOnlySpan<byte> bytes, int index) =>
        BinaryPrimitives.ReadUInt64LittleEndian(bytes[(index * sizeof(ulong))..]);
}
