namespace Paxos.Protocol.Log;

// Each call to the client gets exactly one of these outcomes.

internal enum CallRejection : byte
{
    /// <summary>Too many calls are waiting, on this node or at the leader, or this node cannot keep up with the log.</summary>
    Overloaded,

    NoLeader,
}

/// <summary>The result may also be a refusal by the log, see <see cref="ResultKind"/>.</summary>
internal sealed record CallCompleted(ulong CallId, Result Result) : Effect.Told;

/// <summary>The command was certainly not applied, and never will be.</summary>
internal sealed record CallNotApplied(ulong CallId, CallRejection Reason) : Effect.Told;

/// <summary>The command may have been applied, or may still be applied later.</summary>
internal sealed record CallUnknown(ulong CallId) : Effect.Told;

internal sealed record ReadReady(ulong CallId, ulong Slot) : Effect.Told;

internal sealed record ReadFailed(ulong CallId, CallRejection Reason) : Effect.Told;
