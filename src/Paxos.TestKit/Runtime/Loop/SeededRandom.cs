using System.Buffers.Binary;

namespace Paxos.TestKit.Runtime;

/// <summary>
/// SplitMix64 (Steele, Lea and Flood, 2014). Unlike a seeded <see cref="Random"/>, it is thread-safe, has 64 bits of state, and draws the
/// same numbers in every version of .NET.
/// </summary>
internal sealed class SeededRandom(ulong seed) : Random(0)
{
    private const ulong Gamma = 0x9E3779B97F4A7C15;

    private ulong state = seed;

    /// <summary>Returns an independent source, so that the draws of one part do not shift those of another.</summary>
    public SeededRandom Fork() => new(NextBits());

    public bool Chance(double probability) => NextDouble() < probability;

    public TimeSpan Between(TimeSpan min, TimeSpan max) => min + TimeSpan.FromTicks(NextInt64((max - min).Ticks + 1));

    public T Pick<T>(IReadOnlyList<T> items) => items[Next(items.Count)];

    public override int Next() => Next(int.MaxValue);

    public override int Next(int maxValue) => (int)NextInt64(maxValue);

    public override int Next(int minValue, int maxValue) => (int)NextInt64(minValue, maxValue);

    public override long NextInt64() => NextInt64(long.MaxValue);

    public override long NextInt64(long maxValue) => NextInt64(0, maxValue);

    public override long NextInt64(long minValue, long maxValue)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(minValue, maxValue);
        return minValue + (long)Math.BigMul(NextBits(), (ulong)(maxValue - minValue), out _);
    }

    public override double NextDouble() => (NextBits() >> 11) / (double)(1UL << 53);

    public override float NextSingle() => (NextBits() >> 40) / (float)(1 << 24);

    public override void NextBytes(byte[] buffer) => NextBytes(buffer.AsSpan());

    public override void NextBytes(Span<byte> buffer)
    {
        Span<byte> bits = stackalloc byte[sizeof(ulong)];
        for (; !buffer.IsEmpty; buffer = buffer[Math.Min(bits.Length, buffer.Length)..])
        {
            BinaryPrimitives.WriteUInt64LittleEndian(bits, NextBits());
            bits[..Math.Min(bits.Length, buffer.Length)].CopyTo(buffer);
        }
    }

    protected override double Sample() => NextDouble();

    private ulong NextBits()
    {
        var bits = Interlocked.Add(ref state, Gamma);
        bits = (bits ^ (bits >> 30)) * 0xBF58476D1CE4E5B9;
        bits = (bits ^ (bits >> 27)) * 0x94D049BB133111EB;
        return bits ^ (bits >> 31);
    }
}
