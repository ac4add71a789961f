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

    /// <summary>This node is not a member of the cluster. Ask another node.</summary>
    NotMember,

    /// <summary>The nodes of a new cluster have not all found each other yet.</summary>
    Forming,

    /// <summary>The cluster serves only its users, and this app is none of them or has no permission. The message says what to do.</summary>
    Forbidden,

    /// <summary>The command would grow the state beyond <c>paxos.quota-bytes</c>. Reads and deletions go on.</summary>
    QuotaExceeded,
}

/// <summary>The operation was not applied, and never will be. A retry is safe.</summary>
public sealed class NotAppliedException(NotAppliedReason reason, string message) : PaxosException(message)
{
    public NotAppliedReason Reason { get; } = reason;
}

/// <summary>The deadline passed after the operation was sent. It may have been applied, or may still be applied.</summary>
public sealed class OutcomeUnknownException(string message) : PaxosException(message);

/// <summary>The members were not changed. The message says why.</summary>
public sealed class MembershipRefusedException(string message) : PaxosException(message);

/// <summary>
/// The command was not applied, because its idempotency key belongs to another command. Keys are remembered for
/// <c>paxos.log.idempotency-keep</c>.
/// </summary>
public sealed class KeyConflictException(string message) : PaxosException(message);

/// <summary>The command was not applied, because its session had ended. The next call uses a new session.</summary>
public sealed class SessionExpiredException(string message) : PaxosException(message);

/// <summary>The state machine threw an exception with this message. A command fails in the same way on every node.</summary>
public sealed class CommandFailedException(string message) : PaxosException(message);

/// <summary>The node cannot start with its settings, data directory or journal. The message says what to do.</summary>
public sealed class PaxosConfigurationException(string message, Exception? inner = null) : PaxosException(message, inner);
