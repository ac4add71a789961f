using System.Buffers.Binary;
using System.Text;

namespace Paxos.ZooKeeper.Records;

internal interface IRecord
{
    void Write(RecordWriter writer);
}

/// <summary>Reads records in ZooKeeper's binary format (jute). Each method throws if the bytes end too soon.</summary>
internal ref struct RecordReader(ReadOnlySpan<byte> bytes)
{
    private ReadOnlySpan<byte> rest = bytes;

    public delegate T Reading<T>(ref RecordReader reader);

    public readonly int Remaining => rest.Length;

    // Empty if the reader was made from a span.
    private ReadOnlyMemory<byte> Shared { get; init; }

    /// <summary>Returns a reader whose slices share these bytes.</summary>
    public static RecordReader Sharing(ReadOnlyMemory<byte> bytes) => new(bytes.Span) { Shared = bytes };

    /// <exception cref="FormatException">The bytes end too soon.</exception>
    public int Int() => BinaryPrimitives.ReadInt32BigEndian(Take(sizeof(int)));

    /// <inheritdoc cref="Int"/>
    public long Long() => BinaryPrimitives.ReadInt64BigEndian(Take(sizeof(long)));

    /// <inheritdoc cref="Int"/>
    public bool Bool() => Take(1)[0] != 0;

    /// <inheritdoc cref="Int"/>
    public string? String() => Int() is >= 0 and var length ? Decode(Take(length)) : null;

    /// <inheritdoc cref="Int"/>
    public byte[]? Buffer() => Int() is >= 0 and var length ? Take(length).ToArray() : null;

    /// <summary>Reads a buffer. A reader from <see cref="Sharing"/> does not copy it. Null is read as empty.</summary>
    /// <inheritdoc cref="Int"/>
    public ReadOnlyMemory<byte> Slice()
    {
        var taken = Take(Math.Max(0, Int()));
        return Shared.IsEmpty ? taken.ToArray() : Shared.Slice(Shared.Length - rest.Length - taken.Length, taken.Length);
    }

    /// <inheritdoc cref="Int"/>
    public T[]? Vector<T>(Reading<T> read)
    {
        var count = Int();
        if (count < 0)
            return null;
        // Each item has at least one byte, so a wrong count cannot cause a huge allocation.
        if (count > rest.Length)
            throw new FormatException("The record ends too soon.");
        var items = new T[count];
        for (var i = 0; i < count; i++)
            items[i] = read(ref this);
        return items;
    }

    /// <inheritdoc cref="Int"/>
    public ReadOnlySpan<byte> Take(int length)
    {
        if ((uint)length > (uint)rest.Length)
            throw new FormatException("The record ends too soon.");
        var taken = rest[..length];
        rest = rest[length..];
        return taken;
    }

    // Java replaces an encoded surrogate by one U+FFFD, and .NET by three. Clients see the difference if a path is sent back to them.
    private static string Decode(ReadOnlySpan<byte> utf8)
    {
        var text = Encoding.UTF8.GetString(utf8);
        if (!text.Contains("\ufffd\ufffd\ufffd", StringComparison.Ordinal))
            return text;
        var bytes = utf8.ToArray();
        for (var i = 0; i + 2 < bytes.Length; i++)
        {
            if (bytes[i] == 0xed && bytes[i + 1] is >= 0xa0 and <= 0xbf && bytes[i + 2] is >= 0x80 and <= 0xbf)
                "\ufffd"u8.CopyTo(bytes.AsSpan(i));
        }
        return Encoding.UTF8.GetString(bytes);
    }
}
