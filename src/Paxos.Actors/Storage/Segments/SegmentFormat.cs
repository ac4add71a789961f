using System.Buffers.Binary;
using System.IO.Hashing;
using Paxos.Actors.Exceptions;

namespace Paxos.Actors.Storage;

/// <summary>The beginning of a segment file. docs/reference/formats.md has the layout.</summary>
/// <param name="Owner">The lower half of the node's incarnation.</param>
/// <param name="Salt">Random, and the same in all segments of a journal. It seeds the checksums, so that no value can look like a frame.</param>
internal readonly record struct SegmentHeader(ulong Owner, ulong Salt, long Number)
{
    public const int Bytes = 48;

    private const ulong Version = 1;

    private static ReadOnlySpan<byte> Magic => "PaxosSeg"u8;

    /// <summary>Returns null if the bytes do not begin with an intact header.</summary>
    /// <exception cref="PaxosConfigurationException">A newer version has written the file.</exception>
    public static SegmentHeader? Decode(ReadOnlySpan<byte> file, string path)
    {
        if (file.Length < Bytes || !file.StartsWith(Magic) || Field(file, 5) != XxHash3.HashToUInt64(file[..(Bytes - sizeof(ulong))]))
            return null;
        return Field(file, 1) == Version
            ? Unchecked(file)
            : throw new PaxosConfigurationException($"A newer version of paxos has written the file {path}. Use that version, or a newer one.");
    }

    /// <summary>Returns what a damaged header says. The checksums of the frames show whether its salt is right.</summary>
    public static SegmentHeader Unchecked(ReadOnlySpan<byte> file) => new(Field(file, 2), Field(file, 3), (long)Field(file, 4));

    public byte[] Encode()
    {
        var bytes = new byte[Bytes];
        Magic.CopyTo(bytes);
        ReadOnlySpan<ulong> fields = [Version, Owner, Salt, (ulong)Number];
        for (var i = 0; i < fields.Length; i++)
            BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan((i + 1) * sizeof(ulong)), fields[i]);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes.AsSpan(Bytes - sizeof(ulong)), XxHash3.HashToUInt64(bytes.AsSpan(0, Bytes - sizeof(ulong))));
        return bytes;
    }

    /// <summary>Returns the seed of a frame's checksums. A frame is valid only at its own place.</summary>
    public long SeedAt(int offset) => (long)Salt + (Number << 32) + offset;

    private static ulong Field(ReadOnlySpan<byte> bytes, int index) => BinaryPrimitives.ReadUInt64LittleEndian(bytes[(index * sizeof(ulong))..]);
}

/// <summary>What each frame says about the whole journal.</summary>
/// <param name="Records">The number of records that were ever written (<see cref="EventCount"/>).</param>
/// <param name="Oldest">The oldest segment that is needed.</param>
/// <param name="SyncedBytes">The durable length of the file before this frame was written. A shorter file was truncated.</param>
/// <param name="IsSeal">True: this is the last frame of its segment, and the next segment exists.</param>
internal readonly record struct FrameState(ulong Records, long Oldest, int SyncedBytes = 0, bool IsSeal = false);

/// <summary>A frame holds one commit: a header with checksums, a <see cref="FrameState"/>, the entries, and an end mark.</summary>
internal static class Frames
{
    /// <summary>Each frame begins at a multiple of this, so its header is never in two sectors.</summary>
    public const int Alignment = 16;

    /// <summary>The offset of the first entry in a frame.</summary>
    public const int EntriesAt = HeaderBytes + 21;

    // Never zero, so a frame that ends with zero was not written completely.
    public const byte EndMark = 0xFF;

    public const int HeaderBytes = 16;

    // A disk writes this many bytes atomically.
    private const int SectorBytes = 512;

    public static int Padded(int length) => (length + Alignment - 1) / Alignment * Alignment;

    /// <summary>Fills in everything before the entries.</summary>
    /// <param name="frame">Ends with the end mark.</param>
    public static void Complete(Span<byte> frame, FrameState state, long seed)
    {
        var body = frame[HeaderBytes..];
        BinaryPrimitives.WriteUInt64LittleEndian(body, state.Records);
        BinaryPrimitives.WriteInt64LittleEndian(body[8..], state.Oldest);
        BinaryPrimitives.WriteInt32LittleEndian(body[16..], state.SyncedBytes);
        body[20] = state.IsSeal ? (byte)1 : (byte)0;
        BinaryPrimitives.WriteInt32LittleEndian(frame, frame.Length);
        BinaryPrimitives.WriteUInt32LittleEndian(frame[4..], (uint)XxHash3.HashToUInt64(frame[..4], seed));
        BinaryPrimitives.WriteUInt64LittleEndian(frame[8..], XxHash3.HashToUInt64(body, seed));
    }

    /// <summary>Returns the length of the intact frame at an offset of a file, or null.</summary>
    public static int? IntactAt(ReadOnlySpan<byte> file, int at, SegmentHeader header) => Intact(file[at..], header.SeedAt(at));

    /// <summary>Returns the length of the intact frame with which the bytes begin, or null.</summary>
    public static int? Intact(ReadOnlySpan<byte> bytes, long seed) =>
        LengthOf(bytes, seed) is { } length
        && length <= bytes.Length
        && BinaryPrimitives.ReadUInt64LittleEndian(bytes[8..]) == XxHash3.HashToUInt64(bytes[HeaderBytes..length], seed)
            ? length
            : null;

    public static ulong ChecksumOf(ReadOnlySpan<byte> frame) => BinaryPrimitives.ReadUInt64LittleEndian(frame[8..]);

    public static FrameState StateOf(ReadOnlySpan<byte> frame) => new(
        BinaryPrimitives.ReadUInt64LittleEndian(frame[HeaderBytes..]),
        BinaryPrimitives.ReadInt64LittleEndian(frame[(HeaderBytes + 8)..]),
        BinaryPrimitives.ReadInt32LittleEndian(frame[(HeaderBytes + 16)..]),
        frame[HeaderBytes + 20] != 0);

    /// <summary>
    /// Returns true if a crash explains why there is no intact frame at this offset. A frame only replaces zeros, or extends the file. So
    /// each part that did not reach the disk is zero or missing, and any other difference is damage.
    /// </summary>
    public static bool IsUnwrittenAt(ReadOnlySpan<byte> file, int at, SegmentHeader header)
    {
        if (file.Length - at < HeaderBytes || IsZero(file.Slice(at, HeaderBytes)))
            return true;
        if (LengthOf(file[at..], header.SeedAt(at)) is not { } length)
            return false;
        if (length > file.Length - at)
            return true;
        // A later frame was begun, so this one was durable.
        if (!IsZero(file[(at + length)..]))
            return false;
        if (file[at + length - 1] == 0)
            return true;
        for (var sector = ((at / SectorBytes) + 1) * SectorBytes; sector + SectorBytes < at + length; sector += SectorBytes)
        {
            if (IsZero(file.Slice(sector, SectorBytes)))
                return true;
        }
        return false;
    }

    private static bool IsZero(ReadOnlySpan<byte> bytes) => !bytes.ContainsAnyExcept((byte)0);

    /// <summary>Returns the length that an intact header states, or null.</summary>
    public static int? LengthOf(ReadOnlySpan<byte> frame, long seed) =>
        frame.Length >= HeaderBytes
        && BinaryPrimitives.ReadInt32LittleEndian(frame) is > EntriesAt and var length
        && BinaryPrimitives.ReadUInt32LittleEndian(frame[4..]) == (uint)XxHash3.HashToUInt64(frame[..4], seed)
            ? length
            : null;
}
