namespace Paxos.Actors.StateMachines;

/// <summary>
/// The nodes compare the state of a <see cref="StateMachine{TCommand,TResult}"/> that implements this interface, and not only its results.
/// A difference between nodes is logged and shown in the status, but stops no node. A node withholds a replay that gives another hash.
/// </summary>
public interface IHashedMachine
{
    /// <summary>
    /// A hash of the state that is equal in all processes, so it must not use <c>GetHashCode</c> or <see cref="HashCode"/>. It is read
    /// every <c>paxos.log.digest-interval</c> slots, and about once a second while the state changes. It is also read before
    /// each snapshot and after each restore, where a difference is reported too. The log waits for it.
    /// </summary>
    ulong StateHash { get; }
}
