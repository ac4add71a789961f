namespace Paxos.Actors.StateMachines;

/// <summary>
/// A <see cref="StateMachine{TCommand,TResult}"/> that implements this interface counts towards <c>paxos.quota-bytes</c>. Both members must be
/// quick and deterministic, and must be the same on all nodes.
/// </summary>
public interface IMeasuredMachine<in TCommand>
{
    /// <summary>An estimate of the state's memory in bytes. Equal states must have equal sizes, also after a restore from a snapshot.</summary>
    long SizeBytes { get; }

    /// <summary>
    /// Returns true if the command is to be refused at the quota, with <see cref="Exceptions.NotAppliedReason.QuotaExceeded"/>. Return false
    /// for commands that free memory. It must not change the state.
    /// </summary>
    bool MayGrow(TCommand command);
}
