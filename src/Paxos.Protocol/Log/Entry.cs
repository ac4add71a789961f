namespace Paxos.Protocol.Log;

public enum EntryKind : byte
{
    /// <summary>
    /// No effect. It fills a gap that a dead leader left. Each new leader also proposes one, and must apply it before it accepts commands.
    /// </summary>
    NoOp,

    /// <summary>A <see cref="Log.Batch"/> of commands.</summary>
    Batch,

    /// <summary>The next <see cref="Protocol.Configuration"/>, in force for all slots after this one.</summary>
    Configuration,
}

/// <summary>What a slot of the log holds. It is encoded once, and the same bytes go to other nodes and to the journals.</summary>
public readonly record struct Entry(EntryKind Kind, Value Value)
{
    public static readonly Entry NoOp;

    internal static Entry Of(Batch batch) => new(EntryKind.Batch, batch.Encode());

    internal static Entry Of(Configuration configuration) => new(EntryKind.Configuration, configuration.Encode());

    /// <summary>In bytes.</summary>
    public int Size => Value.Bytes.Length;

    /// <exception cref="FormatException">The value does not fit the kind, so no node could apply the entry.</exception>
    internal void Check()
    {
        if (Kind == EntryKind.Batch)
            Batch.Check(Value);
        else if (Kind == EntryKind.Configuration)
            Configuration.Decode(Value);
    }

    internal void Write(CanonicalWriter writer)
    {
        writer.Number((ulong)Kind);
        writer.Bytes(Value.Bytes.Span);
    }

    internal static Entry Read(ref CanonicalReader reader) =>
        new((EntryKind)reader.Number(), new Value(reader.Bytes().ToArray()));

    public override string ToString() => Kind switch
    {
        EntryKind.NoOp => "no-op",
        EntryKind.Batch => Batch.Decode(Value).ToString(),
        _ => Configuration.Decode(Value).ToString(),
    };
}
