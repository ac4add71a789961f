using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;

namespace Paxos.Actors.StateMachines;

/// <summary>
/// A replicated state machine that this node hosts. Each machine has a group of its own, with its own log and leader. Its commands have an
/// order among themselves, but not with those of other groups.
/// </summary>
public interface IReplicatedMachine<TCommand, TResult> : IStateMachineClient<TCommand, TResult>
{
    /// <summary>
    /// Asks this node's machine with a function that runs between two commands. The function must be quick, change nothing, and return
    /// values: not a collection that later commands change.
    /// </summary>
    /// <example><code>long balance = await bank.QueryAsync((Bank bank) => bank.BalanceOf("alice"));</code></example>
    /// <param name="question">If it throws, the call throws the same exception.</param>
    /// <param name="consistency">How recent the answer must be.</param>
    /// <exception cref="ArgumentException">The machine has another type.</exception>
    /// <exception cref="NotAppliedException">There was no answer in time.</exception>
    new Task<TAnswer> QueryAsync<TMachine, TAnswer>(
        Func<TMachine, TAnswer> question, Consistency consistency = Consistency.Linearizable, CancellationToken ct = default)
        where TMachine : StateMachine<TCommand, TResult>;
}
