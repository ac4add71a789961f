using System.Buffers.Binary;
using System.Text;

namespace Paxos.ZooKeeper.Records;

/// <summary>Writes records in ZooKeeper's binary format (jute).</summary>
internal sealed class RecordWriter(int capacity = RecordWriter.DefaultBytes)
{
    public const int DefaultBytes = 256;

    // A buffer that has grown beyond this is not kept, because every connection has some.
    private const int MaxGrownBytes = 64 * 1024;

    private byte[] bytes = new byte[capacity];

    public int Length { get; private set; }

    public ReadOnlyMemory<byte> Written => bytes.AsMemory(0, Length);

    public void Clear()
    {
        Length = 0;
        if (bytes.Length > Math.Max(capacity, MaxGrownBytes))
            bytes = new byte[capacity];
    }

    public void Write(int value) => BinaryPrimitives.WriteInt32BigEndian(Next(sizeof(int)), value);

    public void Write(long value) => BinaryPrimitives.WriteInt64BigEndian(Next(sizeof(long)), value);

    public void Write(bool value) => Next(1)[0] = value ? (byte)1 : (byte)0;

    public void Write(string? value)
    {
        if (value is null)
        {
            Write(-1);
            return;
        }
        var length = Encoding.UTF8.GetByteCount(value);
        Write(length);
        Encoding.UTF8.GetBytes(value, Next(length));
    }

    /// <summary>Writes the length, then the bytes.</summary>
    public void Write(byte[]? value)
    {
        Write(value?.Length ?? -1);
        WriteRaw(value);
    }

    /// <inheritdoc cref="Write(byte[])"/>
    public void Write(ReadOnlyMemory<byte> value)
    {
        Write(value.Length);
        WriteRaw(value.Span);
    }

    public void Vector<T>(T[]? items, Action<RecordWriter, T> write)
    {
        Write(items?.Length ?? -1);
        foreach (var item in items ?? [])
            write(this, item);
    }

    public void WriteRaw(ReadOnlySpan<byte> value) => value.CopyTo(Next(value.Length));

    /// <summary>Overwrites four bytes that were written before.</summary>
    public void Patch(int at, int value) => BinaryPrimitives.WriteInt32BigEndian(bytes.AsSpan(at), value);

    private Span<byte> Next(int length)
    {
        if (bytes.Length - Length < length)
            Array.Resize(ref bytes, Math.Max(Length + length, bytes.Length * 2));
        var span = bytes.AsSpan(Length, length);
        Length += length;
        return span;
    }
}
