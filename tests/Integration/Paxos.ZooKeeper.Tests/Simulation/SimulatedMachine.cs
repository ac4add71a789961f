using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol;
using Paxos.Verification.Simulation;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests.Simulation;

/// <summary>
/// The way from a server to the simulated log. All tasks end on the thread of the simulation. Those of a process that has crashed never
/// end.
/// </summary>
/// <param name="tree">Returns the newest copy of the tree on this node.</param>
internal sealed class SimulatedMachine(SimulatedNode node, Func<ReplicatedTree> tree, LogSimulation world)
    : IReplicatedMachine<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>
{
    private const int MaxDelayUs = 50;

    private readonly int life = node.Life;

    public string Name => ZooKeeperSetup.Name;

    public bool IsRunning => node.Life == life;

    /// <summary>Runs something soon, if the process still runs then.</summary>
    public void Soon(Action what, int maxDelayUs = MaxDelayUs) => node.At(world.Schedule.NowUs + world.Random.Next(maxDelayUs), () =>
    {
        if (node.Life == life)
            what();
    });

    public Task<ReadOnlyMemory<byte>> ApplyAsync(
        ReadOnlyMemory<byte> command, string? idempotencyKey = null, CancellationToken ct = default) => CallAsync(
            (log, ended) => log.Submit(SideBySide.Encode(ISimulatedService.Mark, command.Span), idempotencyKey, ended),
            result =>
            {
                world.Marks.Hit(command.Span[0] == (byte)CommandKind.Requests && ReplicatedTree.IsTooEarly(result.Bytes), StormMarks.TooEarly);
                return result.Bytes;
            });

    public Task<TAnswer> QueryAsync<TMachine, TAnswer>(
        Func<TMachine, TAnswer> question, Consistency consistency = Consistency.Linearizable, CancellationToken ct = default)
        where TMachine : StateMachine<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>
    {
        TAnswer? answer = default;
        return consistency == Consistency.Local
            ? CallAsync((_, ended) => ended(Answer(), default), _ => answer!)
            : CallAsync((log, ended) => log.Read(_ => { Answer(); return default; }, ended), _ => answer!);

        Outcome Answer()
        {
            if (node.Replica is null)
                return Outcome.NotApplied;
            answer = question((TMachine)(object)tree());
            return Outcome.Done;
        }
    }

    public Task<ReadOnlyMemory<byte>> QueryAsync(ReadOnlyMemory<byte> question, Consistency consistency, CancellationToken ct) =>
        throw new NotSupportedException();

    public IAsyncEnumerable<MachineEvent<ReadOnlyMemory<byte>>> WatchAsync(
        string topic, bool isPrefix, WatchPosition? after, WatchOptions options, CancellationToken ct) =>
        throw new NotSupportedException();

    public Task<IMachineSession<ReadOnlyMemory<byte>, ReadOnlyMemory<byte>>> OpenSessionAsync(TimeSpan timeout, CancellationToken ct) =>
        throw new NotSupportedException();

    private Task<T> CallAsync<T>(Action<SimulatedClient, Action<Outcome, Value>> call, Func<Value, T> read)
    {
        var answer = new TaskCompletionSource<T>();
        Soon(() => call(node.Front!, (outcome, value) => Soon(() =>
        {
            if (outcome == Outcome.Done)
                answer.SetResult(read(value));
            else if (outcome == Outcome.NotApplied)
                answer.SetException(new NotAppliedException(NotAppliedReason.NoQuorum, "The log did not take the command."));
            else
                answer.SetException(new OutcomeUnknownException("The log did not answer."));
        })));
        return answer.Task;
    }
}
