using System.Buffers.Binary;
using System.IO.Hashing;

namespace Paxos.Actors.Storage;

/// <summary>The layout in which both journals record their durable end: a magic word, numbers and a checksum, of 8 bytes each.</summary>
internal static class EndRecord
{
    public static void Encode(Span<byte> bytes, ReadOnlySpan<byte> magic, params ReadOnlySpan<ulong> fields)
    {
        magic.CopyTo(bytes);
        for (var i = 0; i < fields.Length; i++)
            BinaryPrimitives.WriteUInt64LittleEndian(bytes[OffsetOf(i)..], fields[i]);
        var end = OffsetOf(fields.Length);
        BinaryPrimitives.WriteUInt64LittleEndian(bytes[end..], XxHash3.HashToUInt64(bytes[..end]));
    }

    /// <summary>Returns null if the bytes are damaged, or are another kind of record.</summary>
    public static ulong[]? Decode(ReadOnlySpan<byte> bytes, ReadOnlySpan<byte> magic, int count)
    {
        var end = OffsetOf(count);
        if (!bytes.StartsWith(magic) || BinaryPrimitives.ReadUInt64LittleEndian(bytes[end..]) != XxHash3.HashToUInt64(bytes[..end]))
            return null;
        var fields = new ulong[count];
        for (var i = 0; i < count; i++)
            fields[i] = BinaryPrimitives.ReadUInt64LittleEndian(bytes[OffsetOf(i)..]);
        return fields;
    }

    /// <summary>Returns null if the file is missing, short or unreadable, because a power loss can leave it so.</summary>
    public static byte[]? Read(string path, int bytes)
    {
        try
        {
            using var file = new FileStream(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete, bufferSize: 0);
            var record = new byte[bytes];
            file.ReadExactly(record);
            return record;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private static int OffsetOf(int field) => (field + 1) * sizeof(ulong);
}
