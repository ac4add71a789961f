using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Actors.Users;
using Paxos.Protocol.Log;

namespace Paxos.Node.Tests.Http;

/// <summary>Applies the changes of users at once, without other nodes.</summary>
/// <param name="catchUp">Called before each query.</param>
internal sealed class StandInUserLog(StateMachine<UserChange, bool> machine, Action? catchUp = null) : IReplicatedMachine<UserChange, bool>
{
    public string Name => "users";

    /// <summary>A concurrent change, which the log applies just before each command.</summary>
    public UserChange? Overtaking { get; set; }

    public Task<bool> ApplyAsync(UserChange command, string? idempotencyKey = null, CancellationToken ct = default)
    {
        if (machine.Refuse(command) is { } refusal)
            throw new ArgumentException(refusal);
        if (Overtaking is { } first)
            machine.Apply(first, default(Context));
        return Task.FromResult(machine.Apply(command, default(Context)));
    }

    public Task<TAnswer> QueryAsync<TMachine, TAnswer>(
        Func<TMachine, TAnswer> question, Consistency consistency = Consistency.Linearizable, CancellationToken ct = default)
        where TMachine : StateMachine<UserChange, bool>
    {
        catchUp?.Invoke();
        return Task.FromResult(question((TMachine)machine));
    }

    public Task<bool> QueryAsync(UserChange question, Consistency consistency = Consistency.Linearizable, CancellationToken ct = default) =>
        throw new NotSupportedException();

    public IAsyncEnumerable<MachineEvent<bool>> WatchAsync(
        string topic, bool isPrefix = false, WatchPosition? after = null, WatchOptions options = default, CancellationToken ct = default) =>
        throw new NotSupportedException();

    public Task<IMachineSession<UserChange, bool>> OpenSessionAsync(TimeSpan timeout, CancellationToken ct = default) =>
        throw new NotSupportedException();
}
