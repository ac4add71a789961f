using System.Collections.Immutable;

namespace Paxos.Protocol.Log;

/// <summary>The commands that share a slot, in order, and the time at which they take effect on every node.</summary>
/// <param name="Ballot">
/// The ballot of the leader that created the batch. If an earlier slot holds a later leader's batch, this one does not move the log's time.
/// </param>
/// <param name="TimeMs">The log's time in milliseconds.</param>
/// <param name="WallMs">The leader's wall clock, in milliseconds since 1970 UTC. It may be wrong.</param>
/// <param name="Commands">Each encoded by <see cref="Command.Encode"/>. A batch without commands only moves the log's time.</param>
internal sealed record Batch(Ballot Ballot, ulong TimeMs, ulong WallMs, EquatableArray<Value> Commands)
{
    // Estimates.
    private const int HeaderBytes = 128;
    private const int LengthBytes = 2;

    internal BatchLimits Limits { get; init; }

    public Value Encode()
    {
        var capacity = HeaderBytes;
        foreach (var command in Commands.AsSpan())
            capacity += command.Bytes.Length + LengthBytes;
        var writer = new CanonicalWriter(capacity);
        writer.Ballot(Ballot);
        writer.Number(TimeMs);
        writer.Number(WallMs);
        writer.Number((ulong)Commands.Count);
        foreach (var command in Commands.AsSpan())
            writer.Bytes(command.Bytes.Span);
        Limits.Write(writer);
        return writer.Taken;
    }

    /// <summary>The commands share the memory of the value.</summary>
    /// <exception cref="FormatException">The bytes are not a batch.</exception>
    public static Batch Decode(Value value)
    {
        var reader = new CanonicalReader(value.Bytes.Span);
        var ballot = reader.Ballot();
        var time = reader.Number();
        var wall = reader.Number();
        var commands = ImmutableArray.CreateBuilder<Value>(reader.Count());
        for (var i = 0; i < commands.Capacity; i++)
        {
            var length = reader.Bytes().Length;
            commands.Add(new Value(value.Bytes.Slice(value.Bytes.Length - reader.Remaining - length, length)));
        }
        return new Batch(ballot, time, wall, commands.MoveToImmutable()) { Limits = BatchLimits.Read(ref reader) };
    }

    /// <summary>Checks the bytes without creating a batch, because this is called for every entry that arrives.</summary>
    internal static void Check(Value value)
    {
        var reader = new CanonicalReader(value.Bytes.Span);
        reader.Ballot();
        reader.Number();
        reader.Number();
        for (var left = reader.Count(); left > 0; left--)
            reader.Bytes();
        BatchLimits.Read(ref reader);
    }

    // The first entry of a leader of Raft is an empty batch at time 0.
    public override string ToString() =>
        Commands.Count > 0 ? string.Join(" + ", Commands.Select(Command.Describe)) : TimeMs == 0 ? "no-op" : $"tick {TimeMs}";
}
