using Paxos.Protocol.Log;

namespace Paxos.Protocol.Registers;

/// <param name="Condition">The version that the key must have. 0: the key must not exist. Null: no condition.</param>
internal abstract record RegisterCommand(string Key, ulong? Condition)
{
    // Everything in an encoded put except the key and the value.
    private const int OverheadBytes = 8 + CanonicalWriter.MaxNumberBytes;

    /// <param name="TtlMs">
    /// The key expires after this many milliseconds of the log's time, never earlier. 1 or more. Null: it does not expire.
    /// </param>
    public sealed record Put(string Key, Value Value, ulong? Condition = null, ulong? TtlMs = null) : RegisterCommand(Key, Condition);

    public sealed record Delete(string Key, ulong? Condition = null) : RegisterCommand(Key, Condition);

    /// <summary>In bytes.</summary>
    public const int MaxValueBytes = 1024 * 1024;

    /// <summary>If not null, it replaces <see cref="Condition"/>.</summary>
    internal VersionSet? Versions { get; init; }

    /// <summary>The command must not be proposed until the log uses these <see cref="LogRules"/>.</summary>
    internal ulong Rules => Versions is null ? 0 : LogRules.ConditionsHaveVersionSets;

    /// <summary>What is wrong with the command and what to do, or null. A command with a problem must not be proposed.</summary>
    public string? Problem => RegisterKey.Problem(Key) ?? this switch
    {
        Put { TtlMs: 0 } => "The time to live is 0: give 1 ms or more, or none.",
        Put put when put.Value.Bytes.Length > MaxValueBytes => $"The value has {put.Value.Bytes.Length} bytes: the limit is {MaxValueBytes} bytes.",
        { Versions.Listed.Count: > VersionSet.MaxListed } => $"The condition has too many versions: the limit is {VersionSet.MaxListed}.",
        _ => null,
    };

    /// <summary>Returns true if the condition holds for a key with this version. 0: the key is absent.</summary>
    public bool Allows(ulong version) => Versions?.Contains(version) ?? (Condition ?? version) == version;

    public Value Encode()
    {
        var put = this as Put;
        var writer = new CanonicalWriter(capacity: OverheadBytes + Key.Length + (put?.Value.Bytes.Length ?? 0));
        if (Versions is not null)
        {
            writer.Number(3);
            Versions.Write(writer);
        }
        writer.Number(put is null ? 2UL : 1UL);
        writer.Text(Key);
        RegisterFormat.Write(writer, Condition);
        if (put is not null)
        {
            RegisterFormat.Write(writer, put.TtlMs);
            writer.Bytes(put.Value.Bytes.Span);
        }
        return writer.Taken;
    }

    /// <exception cref="FormatException">The bytes are not a valid command.</exception>
    public static RegisterCommand Decode(Value command) => RegisterFormat.Decode(command, static (Value whole, ref CanonicalReader reader) =>
    {
        var kind = reader.Number();
        if (kind != 3)
            return Decode(kind, whole, ref reader);
        var versions = VersionSet.Read(ref reader);
        return Decode(reader.Number(), whole, ref reader) with { Versions = versions };
    });

    private static RegisterCommand Decode(ulong kind, Value whole, ref CanonicalReader reader) => kind switch
    {
        1 => DecodePut(whole, ref reader),
        2 => new Delete(RegisterFormat.Text(ref reader), RegisterFormat.Number(ref reader)),
        _ => throw new FormatException("no such command"),
    };

    private static Put DecodePut(Value whole, ref CanonicalReader reader)
    {
        var key = RegisterFormat.Text(ref reader);
        var condition = RegisterFormat.Number(ref reader);
        var ttl = RegisterFormat.Number(ref reader);
        return new Put(key, RegisterFormat.Value(whole, ref reader), condition, ttl);
    }
}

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
