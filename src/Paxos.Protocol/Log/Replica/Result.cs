namespace Paxos.Protocol.Log;

internal enum ResultKind : byte
{
    /// <summary>The value is the state machine's result.</summary>
    Done,

    /// <summary>The state machine threw an exception. The value is its <see cref="Result.Failure"/>.</summary>
    Failed,

    /// <summary>The session is unknown or has expired. Neither this copy nor a later one is applied.</summary>
    SessionExpired,

    /// <summary>The log may have forgotten the result or the idempotency key. This copy was not applied, but an earlier one may have been.</summary>
    Forgotten,

    /// <summary>The sequence number is too far above the last acknowledged one. The command was not applied.</summary>
    TooFarAhead,

    /// <summary>The idempotency key belongs to another command. This command was not applied.</summary>
    KeyConflict,

    /// <summary>A deposed leader left this copy behind, so it was not applied. An earlier copy may have been.</summary>
    TooLate,

    /// <summary>The command would grow the state beyond the quota. Neither this copy nor a later one is applied.</summary>
    OverQuota,

    /// <summary>The command's generation is revoked, so neither this copy nor a later one is applied. The value is a generation.</summary>
    Revoked,

    /// <summary>The state machine had no room in this slot. No copy of this call is applied, but a new call may use its key.</summary>
    Busy,

    /// <summary>
    /// This copy of an app's write was not applied, but another one may have been. The app has given the write up, or the log has
    /// forgotten its result.
    /// </summary>
    Superseded,

    /// <summary>An earlier command has run under this idempotency key, but its result was dropped. This copy was not applied.</summary>
    ResultDropped,

    /// <summary>
    /// The group has no room for another idempotency key. No copy of this call is applied, but a new call may use its key. The value is the
    /// capacity, as text.
    /// </summary>
    KeysFull,
}

/// <summary>
/// The outcome of a command, the same on every node and for every retry. For <see cref="Command.Open"/>, the value is the session's number.
/// </summary>
internal readonly record struct Result(ResultKind Kind, Value Value)
{
    // The text of an exception differs between .NET versions, so its length must not decide what a replica forgets.
    private const int FailureBytes = 256;

    // UTF-8 never has this byte.
    private const byte BeforeType = 0xFF;

    /// <summary>The message and the type of the exception. The type is null in a log with older rules.</summary>
    public (string Message, string? Type) Failure => Value.Bytes.Span.IndexOf(BeforeType) is >= 0 and var at
        ? (new Value(Value.Bytes[..at]).ToString(), new Value(Value.Bytes[(at + 1)..]).ToString())
        : (Value.ToString(), null);

    /// <summary>The size for limits, which is the same on all replicas.</summary>
    public int CountedBytes => Kind == ResultKind.Failed ? FailureBytes : Value.Bytes.Length;

    public static Result Failed(string message, string? type) => new(
        ResultKind.Failed,
        type is null ? Value.FromUtf8(message) : new Value((byte[])[.. Value.FromUtf8(message).Bytes.Span, BeforeType, .. Value.FromUtf8(type).Bytes.Span]));

    public override string ToString() => Kind == ResultKind.Done ? Value.ToString() : $"{Kind} {Failure.Message}".TrimEnd();
}

/// <summary>
/// Identifies the command that a result belongs to. A restarted learner reports old results again, and these must not end another call.
/// </summary>
internal readonly record struct CommandId(UInt128 Token, ulong Session, ulong Sequence, string? Key)
{
    public static CommandId Of(Command command) => command switch
    {
        Command.Open m => new CommandId(m.Token, 0, 0, null),
        Command.KeepAlive m => new CommandId(m.Nonce, m.Session, 0, null),
        Command.KeepAllAlive m => new CommandId(m.Nonce, 0, (ulong)m.Sessions.Count, null),
        Command.Close m => new CommandId(0, m.Session, 0, null),
        Command.Apply m => new CommandId(0, m.Session, m.Sequence, null),
        Command.Keyed m => new CommandId(m.Nonce, 0, 0, m.Key),
        Command.Revoke m => new CommandId(m.Nonce, 0, m.Generation, null),
        _ => default,
    };

    // Every node looks up every command, so the usual case hashes only two numbers.
    public override int GetHashCode() => Key is null && Token == 0 ? HashCode.Combine(Session, Sequence) : HashCode.Combine(Token, Session, Sequence, Key);
}

internal sealed record Completed(CommandId Id, Result Result) : Effect.Told
{
    /// <summary>The settings that were in force for the command, which may differ from those of this node.</summary>
    public LogSettings? Settings { get; init; }
}

/// <summary>On this node, this configuration is in force from the next slot on.</summary>
internal sealed record Reconfigured(Configuration Configuration, ulong Slot) : Effect.Told;

/// <summary>This node is to become a voter. The host starts an acceptor now, so that the log is on disk before the node votes.</summary>
internal sealed record AcceptorWanted : Effect.Told;

/// <param name="Index">The <see cref="Context.Index"/> of the change. A watch can continue after it.</param>
internal sealed record Notified(ulong Index, string Topic, Value Notification) : Effect.Told
{
    /// <summary>If not null, it replaces the topic and the notification.</summary>
    public INotificationSet? Set { get; init; }
}

/// <summary>The log has grown enough for a new snapshot of the current state.</summary>
internal sealed record SnapshotWanted(ulong Slot) : Effect.Told;

/// <summary>Another node asks for a piece of this snapshot, or of the newest one if it is gone.</summary>
internal sealed record SnapshotAsked(NodeId To, ulong Slot, ulong Offset, int Chunks = 1) : Effect.Told;

internal sealed record ChunkReceived(ulong Slot, ulong Offset, ulong Total, Value Bytes) : Effect.Told;

/// <summary>The log has left out numbers (<see cref="Command.Skip"/>), up to this <see cref="Context.Index"/>.</summary>
internal sealed record NumbersSkipped(ulong Index) : Effect.Told;
