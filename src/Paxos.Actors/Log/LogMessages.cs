using Akka.Actor;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

// Messages between the actors of one log on one node.

internal sealed record LogCommand(Value Payload, string? Key, Completion Done) : INoSerializationVerificationNeeded
{
    /// <summary>The app may have sent the same call through another node within this time. 0: it has not.</summary>
    public ulong RepeatedWithinMs { get; init; }

    /// <inheritdoc cref="CallOptions.Generation"/>
    public ulong Generation { get; init; }

    /// <inheritdoc cref="CallOptions.NeededRules"/>
    public ulong NeededRules { get; init; }

    /// <summary>Null: the command is not a numbered write of an app.</summary>
    public Origin? Origin { get; init; }

    /// <summary>The command renews or closes a session, so other calls must not crowd it out.</summary>
    public bool IsUrgent { get; init; }
}

/// <summary>Passes on a command of a <see cref="LogSession"/>. <c>Done</c> gets the outcome by the deadline.</summary>
internal sealed record SessionCommand(Command Command, Completion Done) : INoSerializationVerificationNeeded;

/// <summary>Asks the machine a question. The question gets its answer by the deadline.</summary>
/// <param name="IsLocal">True if this node answers from its own state, however old the state is.</param>
internal sealed record LogRead(Question Question, bool IsLocal) : INoSerializationVerificationNeeded;

/// <summary>
/// Calls that arrived in one message. Each is a <see cref="LogCommand"/>, a <see cref="SessionCommand"/> or a <see cref="LogRead"/>.
/// </summary>
internal sealed record LogBatch(IReadOnlyList<object> Calls) : INoSerializationVerificationNeeded;

/// <summary>The log is open on this node: calls can be served.</summary>
internal sealed record LogOpened(LogContext Log, IActorRef Supervisor) : INoSerializationVerificationNeeded;

/// <summary>Asks the learner, which must have applied this slot. Otherwise the answer could be older than an earlier one.</summary>
internal sealed record LocalQuery(Question Question, ulong Slot) : INoSerializationVerificationNeeded;

/// <summary>Asks a group's learner for a snapshot before one is due.</summary>
internal sealed record TakeSnapshot : INoSerializationVerificationNeeded;

/// <param name="IsRestored">True if a snapshot was restored. The results of the skipped slots are unknown.</param>
internal sealed record AppliedHere(ulong Slot, IReadOnlyList<Completed> Completed, bool IsRestored = false) : INoSerializationVerificationNeeded;

/// <param name="Configurations">All configurations of the log so far, in order.</param>
internal sealed record ConfigurationApplied(GroupId Group, Configuration Configuration, ulong Slot, IReadOnlyList<Configuration> Configurations) : INoSerializationVerificationNeeded;

internal sealed record ChangeRefused(Refused Answer) : INoSerializationVerificationNeeded;

/// <summary>This node will become a voter, and needs an acceptor.</summary>
internal sealed record AcceptorNeeded : INoSerializationVerificationNeeded
{
    public static readonly AcceptorNeeded Instance = new();
}

/// <summary>Tells a group to adopt these configurations, in order.</summary>
internal sealed record Follow(IReadOnlyList<Configuration> Configurations) : INoSerializationVerificationNeeded;

/// <summary>Another node has the log up to this slot.</summary>
internal sealed record PeerReached(NodeId Node, ulong Slot) : INoSerializationVerificationNeeded;

/// <param name="Mistake">Null: the file is missing.</param>
internal sealed record SnapshotDamaged(GroupId Group, ulong Slot, string Path, string? Mistake) : INoSerializationVerificationNeeded;

/// <param name="Fault">Why the replica cannot go on, and what to do.</param>
/// <param name="IsWithheld">True if its replay has differed, so that it may be released while the node runs.</param>
internal sealed record ReplicaStopped(string Fault, bool IsWithheld = false) : INoSerializationVerificationNeeded;
