using Paxos.Actors.Log;
using Paxos.Actors.Registers;

namespace Paxos.Actors.StateMachines;

/// <summary>A state machine of an app that this node hosts.</summary>
/// <param name="rules">A machine that applies no commands. It only says whether a command makes sense.</param>
internal sealed class ReplicatedMachine<TCommand, TResult>(
    string name, LogCalls calls, MachineAdapter<TCommand, TResult> rules, ICodec<TCommand> commands, ICodec<TResult> results,
    UnreadableValues unreadable)
    : StateMachineClient<TCommand, TResult>(name, calls, commands, results, rules.Refuse, unreadable),
        IReplicatedMachine<TCommand, TResult>
{
    private readonly LogCalls calls = calls;
    private readonly ICodec<TCommand> commands = commands;
    private readonly ICodec<TResult> results = results;
    private readonly UnreadableValues unreadable = unreadable;

    /// <inheritdoc cref="LogCalls.WithInlineContinuations"/>
    public ReplicatedMachine<TCommand, TResult> WithInlineContinuations() =>
        new(Name, calls.WithInlineContinuations(), rules, commands, results, unreadable);

    public override Task<TAnswer> QueryAsync<TMachine, TAnswer>(
        Func<TMachine, TAnswer> question, Consistency consistency = Consistency.Linearizable, CancellationToken ct = default) =>
        rules.Machine is TMachine
            ? Observed("a query", isWrite: false, key: null, calls.AskAsync(
                machine => ((MachineAdapter<TCommand, TResult>)machine).Query(question),
                consistency == Consistency.Local, ct), ct)
            : throw new ArgumentException(
                $"The machine '{Name}' is a {rules.Machine.GetType().Name}, but the query expects a {typeof(TMachine).Name}.",
                nameof(question));
}
