using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Exceptions;

/// <summary>An operation failed. The type of the exception says whether the operation may have been applied anyway.</summary>
public abstract class PaxosException(string message, Exception? inner = null) : Exception(message, inner);

/// <summary>Why an operation was not applied.</summary>
public enum NotAppliedReason
{
    /// <summary>A queue was full. Try again later.</summary>
    Overloaded,

    /// <summary>No quorum of voters answered before the deadline.</summary>
    NoQuorum,

    /// <summary>This node is not a member of the cluster, has failed, or has stopped its replica. Ask another node.</summary>
    NotMember,

    /// <summary>The nodes of a new cluster have not all found each other yet.</summary>
    Forming,

    /// <summary>The cluster serves only its users, and this app is none of them or has no permission. The message says what to do.</summary>
    Forbidden,

    /// <summary>The command would grow the state beyond <c>paxos.quota-bytes</c>. Reads and deletions go on.</summary>
    QuotaExceeded,

    /// <summary>Other writers changed the register before every attempt of an update or a transaction.</summary>
    Contended,
}

/// <summary>The operation was not applied, and never will be. A retry is safe.</summary>
public sealed class NotAppliedException(NotAppliedReason reason, string message) : PaxosException(message)
{
    public NotAppliedReason Reason { get; } = reason;
}

/// <summary>The deadline passed after the operation was sent. It may have been applied, or may still be applied.</summary>
public sealed class OutcomeUnknownException(string message) : PaxosException(message);

/// <summary>
/// The name is retired forever, and its value is no longer kept. A call that raced with the retirement may have had its value chosen.
/// </summary>
public sealed class DecisionRetiredException(string message) : PaxosException(message)
{
    /// <summary>Null on a client.</summary>
    internal RetiredRange? Range { get; init; }
}

/// <summary>Nothing was retired, because the range looks like a slip, or because there are too many ranges. The message says why.</summary>
public sealed class RetirementRefusedException(string message) : PaxosException(message);

/// <summary>The members were not changed. The message says why.</summary>
public sealed class MembershipRefusedException(string message) : PaxosException(message);

/// <summary>
/// The command was not applied, because its idempotency key belongs to another command. Keys are remembered for
/// <c>paxos.log.idempotency-keep</c>.
/// </summary>
public sealed class KeyConflictException(string message) : PaxosException(message);

/// <summary>
/// An update or a transaction with this idempotency key was applied before, and is not applied again. The log does not keep the result of
/// its function. Keys are remembered for <c>paxos.log.idempotency-keep</c>. Any other write with the same key has this effect too.
/// </summary>
public sealed class AlreadyAppliedException(string message) : PaxosException(message);

/// <summary>The command was not applied, because its session had ended.</summary>
public sealed class SessionExpiredException(string message) : PaxosException(message)
{
    /// <summary>The id of the registers' session that has ended. Null: it was a state machine's, or the node's own, which the node replaces.</summary>
    public ulong? RegisterSession { get; init; }
}

/// <summary>The write was not applied, because a higher fencing token was used on its key. The caller has lost its lock.</summary>
public sealed class StaleFencingTokenException(string key, ulong highest)
    : PaxosException($"The fencing token is stale, because the token {highest} was used on '{key}'. Nothing was applied.")
{
    public string Key { get; } = key;

    public ulong Highest { get; } = highest;
}

/// <summary>The state machine threw an exception with this message. A command fails in the same way on every node.</summary>
public sealed class CommandFailedException(string message) : PaxosException(message)
{
    /// <summary>The full name of the exception's type. Null: the result is from an old entry, which has none.</summary>
    public string? ExceptionType { get; init; }

    public override string ToString() =>
        ExceptionType is null ? base.ToString() : $"{base.ToString()}{Environment.NewLine}The state machine threw {ExceptionType}.";
}

/// <summary>The node cannot start with its settings, data directory or journal. The message says what to do.</summary>
public sealed class PaxosConfigurationException(string message, Exception? inner = null) : PaxosException(message, inner);
