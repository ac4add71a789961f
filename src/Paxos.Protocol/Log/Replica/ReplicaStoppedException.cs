namespace Paxos.Protocol.Log;

/// <summary>The state machine cannot decode a command. The inner exception is that of its codec.</summary>
internal sealed class UndecodableCommandException(Exception cause) : Exception(cause.Message, cause);

internal enum StopReason
{
    UndecodableCommand,

    /// <summary>An entry or a snapshot has a version above <see cref="IStateMachine.NewestVersion"/>.</summary>
    VersionUnknown,

    /// <summary><see cref="IStateMachine.UseVersion"/> has thrown an exception.</summary>
    VersionFailed,

    /// <summary>The state machine cannot restore an intact snapshot.</summary>
    RestoreFailed,

    /// <summary>The replay has computed something else than an earlier replica of this node, see <see cref="CheckedReplay"/>.</summary>
    ReplayDiffers,
}

/// <summary>
/// The code of this node cannot follow the log. The entry may be half applied, so the host must discard the replica and the effects of
/// the step. A replica with suitable code continues from the last snapshot.
/// </summary>
/// <param name="slot">The slot of the entry or of the snapshot. 0: it is not known.</param>
/// <param name="version">The version that the log asks for.</param>
internal sealed class ReplicaStoppedException(StopReason reason, ulong slot, int version, Exception? cause = null)
    : Exception($"The replica has stopped at slot {slot}: {reason}.", cause)
{
    public StopReason Reason => reason;

    public ulong Slot => slot;

    public int Version => version;
}

/// <summary>A command that this node cannot decode has failed, see <see cref="Replica.SkipsUndecodableThrough"/>.</summary>
internal sealed record CommandSkipped(ulong Slot, Exception Cause) : Effect.Told;
