using System.Buffers.Binary;

namespace Paxos.Node.Cli;

/// <summary>The values that a run writes. A watched value begins with the run's number and the start time of its write.</summary>
internal sealed class BenchValues
{
    public const int StampBytes = 2 * sizeof(long);

    private readonly long run = Random.Shared.NextInt64();
    private readonly byte[] plain;
    private readonly bool isStamped;

    public BenchValues(int sizeBytes, bool isStamped)
    {
        plain = new byte[sizeBytes];
        // A decision must be text.
        plain.AsSpan().Fill((byte)'x');
        this.isStamped = isStamped;
    }

    public int SizeBytes => plain.Length;

    public byte[] Next(long started)
    {
        if (!isStamped)
            return plain;
        var value = plain.AsSpan().ToArray();
        BinaryPrimitives.WriteInt64LittleEndian(value, run);
        BinaryPrimitives.WriteInt64LittleEndian(value.AsSpan(sizeof(long)), started);
        return value;
    }

    /// <summary>Returns null if another run wrote the value.</summary>
    public long? StartedAt(ReadOnlySpan<byte> value) =>
        value.Length >= StampBytes && BinaryPrimitives.ReadInt64LittleEndian(value) == run ? BinaryPrimitives.ReadInt64LittleEndian(value[sizeof(long)..]) : null;
}
