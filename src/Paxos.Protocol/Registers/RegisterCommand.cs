using System.Text;
using Paxos.Protocol.Log;

namespace Paxos.Protocol.Registers;

/// <param name="Key">The key, the prefix, or the first key of a transaction. Empty for a session.</param>
/// <param name="Condition">The version that the key must have. 0: the key must not exist. Null: no condition.</param>
internal closed record RegisterCommand(string Key, ulong? Condition)
{
    /// <summary>In bytes.</summary>
    public const int MaxValueBytes = 1024 * 1024;

    /// <param name="TtlMs">
    /// The key expires after this many milliseconds of the log's time, never earlier. 1 or more. Null: it does not expire.
    /// </param>
    public sealed record Put(string Key, Value Value, ulong? Condition = null, ulong? TtlMs = null) : RegisterCommand(Key, Condition)
    {
        /// <summary>
        /// The key keeps its deadline unless the put has a time to live, and its session unless the put has one. A transaction
        /// may contain such a put only if it has an <see cref="Transaction.Attempt"/>.
        /// </summary>
        public bool KeepsLifetime { get; init; }
    }

    public sealed record Delete(string Key, ulong? Condition = null) : RegisterCommand(Key, Condition);

    /// <summary>A read in a transaction.</summary>
    public sealed record Get(string Key) : RegisterCommand(Key, null);

    /// <summary>Runs one of two lists of reads, puts and deletes at one revision.</summary>
    public sealed record Transaction(EquatableArray<KeyComparison> If, EquatableArray<RegisterCommand> Then, EquatableArray<RegisterCommand> Else)
        : RegisterCommand(If.Count > 0 ? If[0].Key : Then.Count > 0 ? Then[0].Key : Else.Count > 0 ? Else[0].Key : "", null)
    {
        /// <summary>The usual length of a list. The work for a longer one is counted in multiples of it.</summary>
        public const int MaxItems = 128;

        /// <summary>For the comparisons and the longer branch together. Each looks up one key while the log waits.</summary>
        public const int MaxLookups = 10_000;

        /// <summary>For all keys and values together. The largest value fits beside some keys.</summary>
        public const int MaxBytes = MaxValueBytes + 4096;

        /// <summary>Each comparison and step counts this much more, so that the encoded transaction fits into the smallest frame.</summary>
        public const int ItemBytes = 40;

        /// <summary>
        /// Not null: this is an attempt (<see cref="AttemptKind"/>), which has only writes as steps, and no second branch. The number is
        /// random, so that only the copies of one attempt have equal bytes.
        /// </summary>
        public UInt128? Attempt { get; init; }

        public IEnumerable<RegisterCommand> Steps => Then.Concat(Else);

        public IEnumerable<string> Keys => If.Select(comparison => comparison.Key).Concat(Steps.Select(step => step.Key));
    }

    /// <summary>Concerns all groups that may have keys that begin with <see cref="Key"/>. Its result is a <see cref="CountResult"/>.</summary>
    public closed record OfManyKeys(string Key) : RegisterCommand(Key, null);

    public sealed record DeletePrefix(string Key) : OfManyKeys(Key);

    public sealed record ForgetFences(string Key) : OfManyKeys(Key);

    /// <summary>Concerns <see cref="Session"/>, which may have keys in every group.</summary>
    public closed record OfSession() : OfManyKeys("");

    public sealed record OpenSession(ulong TimeoutMs) : OfSession
    {
        public const ulong MinTimeoutMs = 1000;
    }

    public sealed record RenewSession : OfSession;

    /// <summary>Renews these sessions instead of <see cref="Session"/>, and returns a <see cref="RenewalResult"/>.</summary>
    public sealed record RenewSessions(EquatableArray<ulong> Ids) : OfSession;

    public sealed record CloseSession : OfSession;

    /// <summary>If not null, it replaces <see cref="Condition"/>.</summary>
    internal VersionSet? Versions { get; init; }

    /// <summary>The session that owns the key of a put, or that the command is about. 0: none.</summary>
    public ulong Session { get; init; }

    /// <summary>The fencing token of a put or a delete. 0: none.</summary>
    public ulong Fence { get; init; }

    /// <summary>The command may use only sessions that this user has opened. Empty: it may use all.</summary>
    public string User { get; init; } = "";

    public bool IsAttempt => this is Transaction { Attempt: not null };

    /// <summary>The <see cref="LogRules"/> that must be in force before a member proposes this command. 0: any.</summary>
    /// <remarks>A command that the rules <see cref="LogRules.Oldest"/> lack must override it.</remarks>
    public virtual ulong NeededRules => 0;

    /// <summary>
    /// Such a command drops its idempotency key, because its result would push the keys of writes out of the log's memory. An attempt keeps
    /// the key, because the log only looks it up.
    /// </summary>
    public bool OnlyReads => this is Transaction transaction && transaction.Steps.All(step => step is Get);

    public bool IsRenewal => this is RenewSession or RenewSessions;

    /// <summary>Other calls must not crowd out such a command, because keys would end too early or stay too long.</summary>
    public bool IsUrgent => IsRenewal || this is CloseSession;

    /// <summary>Returns the idempotency key with which a member submits this command. A command with a key is never urgent.</summary>
    internal (string? Key, bool IsUrgent) Submission(string? idempotencyKey) =>
        (OnlyReads && !IsAttempt ? null : idempotencyKey, IsUrgent && idempotencyKey is null);

    public bool HasExtras => Session != 0 || Fence != 0 || User.Length > 0;

    /// <summary>What is wrong with the command and what to do, or null. A command with a problem must not be proposed.</summary>
    public string? Problem => this switch
    {
        Transaction transaction => ProblemOf(transaction),
        RenewSessions { Ids.Count: > 0 and <= RenewalResult.MaxSessions } => null,
        RenewSessions => $"A renewal must name 1 to {RenewalResult.MaxSessions} sessions.",
        OfSession { Session: 0 } => "The session is 0: give the id of an open session.",
        OpenSession { TimeoutMs: < OpenSession.MinTimeoutMs or > Sessions.MaxTimeoutMs } => "The timeout of a session must be 1 second to 1 day.",
        OfManyKeys => RegisterKey.PrefixProblem(Key),
        _ when RegisterKey.Problem(Key) is { } problem => problem,
        Put { TtlMs: 0 } => "The time to live is 0: give 1 ms or more, or none.",
        Put put when put.Value.Bytes.Length > MaxValueBytes => $"The value has {put.Value.Bytes.Length} bytes: the limit is {MaxValueBytes} bytes.",
        { Versions.Listed.Count: > VersionSet.MaxListed } => $"The condition has too many versions: the limit is {VersionSet.MaxListed}.",
        _ => null,
    };

    /// <summary>Returns true if the condition holds for a key with this version. 0: the key is absent.</summary>
    public bool Allows(ulong version) => Versions?.Contains(version) ?? (Condition ?? version) == version;

    public Value Encode() => RegisterCommandFormat.Encode(this);

    /// <exception cref="FormatException">The bytes are not a valid command.</exception>
    public static RegisterCommand Decode(Value command) => RegisterCommandFormat.Decode(command);

    private static string? ProblemOf(Transaction transaction)
    {
        var lookups = transaction.If.Count + Math.Max(transaction.Then.Count, transaction.Else.Count);
        // An empty attempt asks about its idempotency key.
        if (lookups == 0 && !transaction.IsAttempt)
            return "The transaction is empty: give at least one comparison or step.";
        if (lookups > Transaction.MaxLookups)
            return $"The comparisons and the longer branch of the transaction have {lookups} items: the limit is {Transaction.MaxLookups}.";
        var bytes = (long)Transaction.ItemBytes * (transaction.If.Count + transaction.Then.Count + transaction.Else.Count);
        foreach (var comparison in transaction.If.AsSpan())
        {
            if (RegisterKey.Problem(comparison.Key) is { } problem)
                return problem;
            bytes += Encoding.UTF8.GetByteCount(comparison.Key) + (comparison.Value?.Bytes.Length ?? 0L);
        }
        return ProblemOf(transaction.Then.AsSpan(), ref bytes)
            ?? ProblemOf(transaction.Else.AsSpan(), ref bytes)
            ?? (bytes > Transaction.MaxBytes ? $"The transaction has {bytes} bytes: the limit is {Transaction.MaxBytes} bytes." : null);
    }

    private static string? ProblemOf(ReadOnlySpan<RegisterCommand> branch, ref long bytes)
    {
        var keys = branch.Length > 1 ? new HashSet<string>(branch.Length, StringComparer.Ordinal) : null;
        foreach (var step in branch)
        {
            if (step.Problem is { } problem)
                return problem;
            if (step.Condition is not null || step.Versions is not null || step.User.Length > 0)
                return "A step of a transaction has no condition or user of its own.";
            if (keys?.Add(step.Key) == false)
                return $"The key '{step.Key}' appears twice in one branch of the transaction: use each key once.";
            bytes += Encoding.UTF8.GetByteCount(step.Key) + (step is Put put ? put.Value.Bytes.Length : 0);
        }
        return null;
    }
}
