using System.Buffers.Binary;
using System.Text;

namespace Paxos.Protocol;

/// <summary>
/// Writes values in a format in which equal values have equal bytes. The exhaustive check compares states by their bytes.
/// </summary>
/// <param name="capacity">The initial size of the buffer in bytes.</param>
internal sealed class CanonicalWriter(int capacity = 256)
{
    public const int MaxNumberBytes = 10;

    private byte[] bytes = new byte[capacity];
    private int count;

    public ReadOnlySpan<byte> Written => bytes.AsSpan(0, count);

    /// <summary>The written bytes, without a copy. Write nothing afterwards.</summary>
    public Value Taken => new(bytes.AsMemory(0, count));

    public void Clear() => count = 0;

    public void Number(ulong number)
    {
        var span = Next(MaxNumberBytes);
        var used = 0;
        for (; number >= 0x80; number >>= 7)
            span[used++] = (byte)(number | 0x80);
        span[used++] = (byte)number;
        count += used;
    }

    public void Flag(bool flag)
    {
        Next(1)[0] = flag ? (byte)1 : (byte)0;
        count++;
    }

    public void Duration(TimeSpan duration) => Number((ulong)duration.Ticks);

    public void Ballot(Ballot ballot)
    {
        Number(ballot.Round);
        Node(ballot.Node);
    }

    public void Value(Value? value)
    {
        Flag(value.HasValue);
        if (value is { } present)
            Bytes(present.Bytes.Span);
    }

    public void Node(NodeId node) => Text(node.ToString());

    public void Text(string text)
    {
        var length = Encoding.UTF8.GetByteCount(text);
        Number((ulong)length);
        count += Encoding.UTF8.GetBytes(text, Next(length));
    }

    public void Incarnation(Incarnation incarnation)
    {
        BinaryPrimitives.WriteUInt128BigEndian(Next(16), incarnation.Number);
        count += 16;
    }

    public void Bytes(ReadOnlySpan<byte> span)
    {
        Number((ulong)span.Length);
        span.CopyTo(Next(span.Length));
        count += span.Length;
    }

    private Span<byte> Next(int length)
    {
        if (bytes.Length - count < length)
            Array.Resize(ref bytes, Math.Max(count + length, bytes.Length * 2));
        return bytes.AsSpan(count);
    }
}

/// <summary>
/// Reads what <see cref="CanonicalWriter"/> wrote. Throws <see cref="FormatException"/> if the bytes are incomplete or invalid.
/// </summary>
internal ref struct CanonicalReader(ReadOnlySpan<byte> bytes)
{
    private ReadOnlySpan<byte> rest = bytes;

    public ulong Number()
    {
        var number = 0UL;
        for (var shift = 0; ; shift += 7)
        {
            var next = Byte();
            // Nine bytes hold 63 bits, so the tenth byte holds only the last bit.
            if (shift == 63 && next > 1)
                throw new FormatException("a number has more than 64 bits");
            number |= (ulong)(next & 0x7F) << shift;
            if (next < 0x80)
                return number;
        }
    }

    public bool Flag() => Byte() != 0;

    /// <summary>
    /// Reads the number of items that follow. Throws if the remaining bytes cannot hold them, because a damaged number must not cause a
    /// huge allocation.
    /// </summary>
    /// <param name="leastBytes">The minimum size of an item in bytes.</param>
    public int Count(int leastBytes = 1)
    {
        var count = Number();
        return count <= (ulong)(rest.Length / leastBytes) ? (int)count : throw EndsTooSoon();
    }

    public TimeSpan Duration() => TimeSpan.FromTicks((long)Number());

    public Ballot Ballot()
    {
        var round = Number();
        return new Ballot(round, Node());
    }

    public NodeId Node() => Bytes() is { Length: > 0 } id ? new NodeId(Encoding.UTF8.GetString(id)) : default;

    public string Text() => Encoding.UTF8.GetString(Bytes());

    public Incarnation Incarnation()
    {
        if (!BinaryPrimitives.TryReadUInt128BigEndian(rest, out var number))
            throw EndsTooSoon();
        rest = rest[16..];
        return new Incarnation(number);
    }

    public readonly int Remaining => rest.Length;

    public Value? Value() => Flag() ? new Value(Bytes().ToArray()) : null;

    public ReadOnlySpan<byte> Bytes()
    {
        var length = Count();
        var span = rest[..length];
        rest = rest[length..];
        return span;
    }

    private byte Byte()
    {
        if (rest.IsEmpty)
            throw EndsTooSoon();
        var first = rest[0];
        rest = rest[1..];
        return first;
    }

    private static FormatException EndsTooSoon() => new("the bytes end too soon");
}
