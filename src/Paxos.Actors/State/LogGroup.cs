using Akka.Actor;
using Paxos.Actors.Settings;
using Paxos.Protocol;
using Paxos.Protocol.Groups;
using Paxos.Protocol.Log;

namespace Paxos.Actors.State;

internal sealed class LogGroup : IDisposable
{
    private const int MaxNewWatches = 1000;

    private readonly CancellationTokenSource ending = new();
    private readonly TaskCompletionSource<IActorRef> client = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private object? lineage;

    public LogGroup(GroupId group, Func<IStateMachine> newMachine, PaxosSettings settings, Value machineSettings = default)
    {
        Group = group;
        NewWatches = new(Math.Clamp(settings.Log.Clients.MaxPending / 10, 1, MaxNewWatches), settings.Time);
        NewMachine = newMachine;
        Board = new LogBoard(group, new CatchUp((long)settings.OperationTimeout.TotalMilliseconds, settings.Log.Options.Window), settings.Platform);
        Ended = ending.Token;
        Settings = new ReplicatedSettings(settings.Log.Sessions, machineSettings);
    }

    /// <summary>A new watch needs a read, and the app's own reads must find room beside thousands of these.</summary>
    public Pace NewWatches { get; }

    public GroupId Group { get; }

    public Func<IStateMachine> NewMachine { get; }

    /// <summary>True if the node can be ready while this group has no leader.</summary>
    public bool IsOptional { get; init; }

    /// <summary>The class of the state machine, whose code may change with each start. Null: the machine is built in.</summary>
    public Type? AppMachine { get; init; }

    /// <summary>The values of this node. Those of the leader are in force.</summary>
    public ReplicatedSettings Settings { get; }

    /// <inheritdoc cref="IStateMachine.NewestVersion"/>
    public int NewestVersion { get; init; }

    /// <summary>Returns the version that a command needs. Null: the state machine has no versions.</summary>
    public Func<Value, int>? VersionOf { get; init; }

    /// <summary>Called when the replica has reached a higher version, before the board shows it.</summary>
    public Action<int>? OnVersion { get; init; }

    /// <summary>Null: the commands are not checked.</summary>
    public IShapeGate? Shapes { get; init; }

    public LogBoard Board { get; }

    /// <summary>Null: the node has not joined its cluster yet. Any thread may read it.</summary>
    public Lineage? Lineage { get => (Lineage?)Volatile.Read(ref lineage); set => Volatile.Write(ref lineage, value); }

    public Holdings Holdings { get; } = new();

    public ReplicaAudience Audience { get; } = new();

    public GroupState State => Board.State;

    /// <summary>Takes commands and reads from any thread.</summary>
    public Task<IActorRef> Client => client.Task;

    /// <inheritdoc cref="NodeEnd.ThrowIfEnded"/>
    public Task<IActorRef> ClientAsync(CancellationToken ct)
    {
        NodeEnd.ThrowIfEnded(Ended);
        return Client.WaitAsync(ct);
    }

    public void Open(IActorRef actor) => client.TrySetResult(actor);

    /// <summary>Canceled when the actor system stops.</summary>
    public CancellationToken Ended { get; }

    public void Dispose()
    {
        ending.Cancel();
        ending.Dispose();
    }
}

internal sealed class LogGroups(IReadOnlyList<LogGroup> all)
{
    public static readonly LogGroups None = new([]);

    public IReadOnlyList<LogGroup> All => all;

    /// <summary>The groups that already have members. Only these need to follow a change of the members.</summary>
    public IEnumerable<LogGroup> Open => all.Where(group => group.State.WhyClosed is null);

    /// <summary>The hosted groups of state machines whose log has entries on this node, as far as it has read its journal.</summary>
    public IEnumerable<string> Begun => all.Where(group => group.Board is { HasEntries: true } or { Applied: > 0 })
        .Select(group => group.Group.ToString())
        .Where(name => !PaxosSettings.IsRegisterGroup(name));

    /// <summary>The group whose log has the changes of the members. The other groups follow it.</summary>
    public LogGroup Membership => all.First(group => group.Group == GroupId.Default);
}
