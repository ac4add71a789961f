using System.Collections.Immutable;

namespace Paxos.Protocol.Registers;

/// <param name="Happened">True if the command changed the register.</param>
/// <param name="Created">True if a put created the key.</param>
/// <param name="Version">The version of the key, or the revision of its deletion. 0 if nothing happened and the key does not exist.</param>
internal readonly record struct RegisterResult(bool Happened, bool Created, ulong Version)
{
    public Value Encode()
    {
        var writer = new CanonicalWriter(capacity: 2 + CanonicalWriter.MaxNumberBytes);
        writer.Flag(Happened);
        writer.Flag(Created);
        writer.Number(Version);
        return writer.Taken;
    }

    /// <exception cref="FormatException">The bytes are not a valid result.</exception>
    public static RegisterResult Decode(Value result) => RegisterFormat.Decode(result, static (Value _, ref CanonicalReader reader) =>
        new RegisterResult(reader.Flag(), reader.Flag(), reader.Number()));
}

/// <summary>The notification for clients that watch a key. Its topic is the key.</summary>
/// <param name="Value">Null: the key was deleted or has expired.</param>
/// <param name="Version">The revision of the change.</param>
internal readonly record struct RegisterChange(Value? Value, ulong Version)
{
    public Value Encode()
    {
        var writer = new CanonicalWriter(capacity: (2 * CanonicalWriter.MaxNumberBytes) + 1 + (Value?.Bytes.Length ?? 0));
        writer.Number(Version);
        writer.Value(Value);
        return writer.Taken;
    }

    /// <exception cref="FormatException">The bytes are not a valid change.</exception>
    public static RegisterChange Decode(Value change) => RegisterFormat.Decode(change, static (Value whole, ref CanonicalReader reader) =>
    {
        var version = reader.Number();
        return new RegisterChange(reader.Flag() ? RegisterFormat.Value(whole, ref reader) : null, version);
    });
}

/// <summary>The result of a <see cref="RegisterCommand.Transaction"/>.</summary>
/// <param name="Succeeded">True if all comparisons held.</param>
/// <param name="Found">For each step, the register before the transaction. Version 0: it was absent. Only a read has the value.</param>
internal sealed record TransactionResult(bool Succeeded, ulong Revision, EquatableArray<RegisterChange> Found)
{
    /// <summary>Returns <see cref="Succeeded"/> of an encoded result, and false for a <see cref="RegisterRefusal"/>.</summary>
    public static bool HasSucceeded(Value result) => result.Bytes.Span is [1, ..];

    public Value Encode()
    {
        var writer = new CanonicalWriter(capacity: 32);
        writer.Flag(Succeeded);
        writer.Number(Revision);
        foreach (var found in Found.AsSpan())
        {
            writer.Number(found.Version);
            writer.Value(found.Value);
        }
        // The log keeps results, and counts only their length.
        return new Value(writer.Written.ToArray());
    }

    /// <exception cref="FormatException">The bytes are not a valid result.</exception>
    public static TransactionResult Decode(Value result) => RegisterFormat.Decode(result, static (Value whole, ref CanonicalReader reader) =>
    {
        var (succeeded, revision) = (reader.Flag(), reader.Number());
        var found = ImmutableArray.CreateBuilder<RegisterChange>();
        while (reader.Remaining > 0)
            found.Add(new RegisterChange(Version: reader.Number(), Value: reader.Flag() ? RegisterFormat.Value(whole, ref reader) : null));
        return new TransactionResult(succeeded, revision, found.ToImmutable());
    });
}

/// <summary>The result of a command for a prefix or a session.</summary>
/// <param name="Count">The number of keys or fencing tokens that the command has removed.</param>
internal readonly record struct CountResult(long Count)
{
    public Value Encode()
    {
        var writer = new CanonicalWriter(capacity: 1 + CanonicalWriter.MaxNumberBytes);
        // See RegisterRefusal.
        writer.Flag(true);
        writer.Number((ulong)Count);
        return writer.Taken;
    }

    /// <exception cref="FormatException">The bytes are not a valid result.</exception>
    public static CountResult Decode(Value result) => RegisterFormat.Decode(result, static (Value _, ref CanonicalReader reader) =>
        reader.Flag() ? new CountResult((long)reader.Number()) : throw new FormatException("this is not a count"));
}

/// <summary>The numbers are stored in snapshots, and must never change.</summary>
internal enum RefusalKind
{
    SessionEnded = 2,
    SessionOfOtherUser = 3,
    SessionExists = 4,
    StaleToken = 5,
    ReadsTooLarge = 6,
    SlotFull = 7,
}

/// <summary>The result of a command that has changed nothing. Its first byte tells it from all other results, which begin with a flag.</summary>
/// <param name="Number">The session, the key's highest fencing token, or the size of the reads.</param>
internal sealed record RegisterRefusal(RefusalKind Kind, ulong Number, string Key = "")
{
    public Value Encode()
    {
        var writer = new CanonicalWriter(capacity: 32);
        writer.Number((ulong)Kind);
        writer.Number(Number);
        writer.Text(Key);
        return writer.Taken;
    }

    /// <summary>Returns null if the result is not a refusal.</summary>
    public static RegisterRefusal? In(Value result) => result.Bytes.Span is [> 1, ..]
        ? RegisterFormat.Decode(result, static (Value _, ref CanonicalReader reader) =>
            new RegisterRefusal((RefusalKind)reader.Number(), reader.Number(), reader.Text()))
        : null;
}
