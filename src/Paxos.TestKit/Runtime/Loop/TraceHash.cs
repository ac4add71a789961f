using System.IO.Hashing;
using System.Numerics;
using System.Runtime.InteropServices;

namespace Paxos.TestKit.Runtime;

/// <summary>A digest of all steps and messages of a run, with their times. Two runs with the same digest took the same course.</summary>
internal sealed class TraceHash
{
    private const ulong Multiplier = 0x9E3779B97F4A7C15;

    public ulong Value { get; private set; }

    public void Add(long ticks, Step step)
    {
        Add((ulong)ticks);
        Add(step.Process.Name);
        // Some of Akka's own actors are numbered by a counter of the whole process.
        Add((ActorNames.PathOf(step.Work)?.Name).AsSpan().TrimEnd("0123456789"));
    }

    public void Add(ReadOnlySpan<byte> bytes) => Add(XxHash3.HashToUInt64(bytes));

    public void Add(ReadOnlySpan<char> text) => Add(MemoryMarshal.AsBytes(text));

    private void Add(ulong part) => Value = (BitOperations.RotateLeft(Value, 23) ^ part) * Multiplier;
}
