using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Akka.Event;
using Paxos.Actors.Platforms;
using Paxos.Actors.Transport;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Remoting.Sockets;

namespace Paxos.TestKit.Runtime;

/// <summary>A simulated process with a real actor system. It ties the system to the loop, the network and a disk.</summary>
internal sealed class VirtualSystem
{
    /// <summary>The port of every process. The network finds processes by their names, which are also their host names.</summary>
    public const int Port = 1;

    [ThreadStatic]
    private static VirtualSystem? StartingHere;

    private readonly Action<LogEvent> logged;

    /// <param name="disk">Null: the process stores nothing.</param>
    public VirtualSystem(
        VirtualProcess process, VirtualNetwork network, VirtualDisk? disk, Action<LogEvent> logged, IAppObserver? observer = null,
        Func<NodeId, GroupId, IStateMachine, IReplicaObserver?>? observeReplica = null)
    {
        (Process, Network, Disk, this.logged) = (process, network, disk, logged);
        process.Log = OnLogged;
        Platform = new Platform
        {
            Time = process.Clock,
            Random = process.Random,
            FillUnique = process.Random.NextBytes,
            ProcessName = process.Name,
            Observer = observer,
            ObserveReplica = observeReplica,
            Connections = new Connections(process.Clock, (address, timeout) => network.TestAsync(this, address, timeout))
            {
                QueryOf = _ => (address, timeout) => network.Associations.AskAsync(this, address, timeout),
                TryClose = (_, address) => network.Associations.TryClose(this, address),
            },
            WriteInBackground = WriteInBackgroundAsync,
            // For the node that a restore or a recovery runs.
            CreateSystem = (name, settings, setup) => Start(name, settings.WithFallback(FixedMemory), setup),
        };
    }

    /// <summary>The default limits depend on the memory, and a run must not depend on the real machine.</summary>
    public static Config FixedMemory => ConfigurationFactory.ParseString("paxos.memory-bytes = 8589934592");

    /// <summary>The owner of the actor system that this thread is creating.</summary>
    public static VirtualSystem Starting =>
        StartingHere ?? throw new InvalidOperationException("Only a simulated cluster can start an actor system with its settings.");

    public VirtualProcess Process { get; }

    public string Name => Process.Name;

    public VirtualNetwork Network { get; }

    public VirtualDisk? Disk { get; }

    public Platform Platform { get; }

    /// <summary>Null until the start.</summary>
    public ExtendedActorSystem System { get; private set; } = null!;

    /// <summary>Gets the envelopes of other nodes. Null: the process is not a node, or is still starting.</summary>
    public IActorRef? Endpoint { get; set; }

    /// <summary>Null: the process has only an actor system.</summary>
    public IVirtualApp? App { get; private set; }

    /// <summary>Set by the cluster. Ends the process after its app has exited by itself, for the given reason.</summary>
    public Action<string>? Exit { get; set; }

    /// <summary>Returns the settings with all that puts the system into the simulation.</summary>
    public Config Adapt(Config settings) =>
        Network.Remoting?.OverridesFor(settings).WithFallback(VirtualSettings.Apply(settings)) ?? VirtualSettings.Apply(settings);

    public ActorSystem Start(string name, Config settings, Setup setup)
    {
        var bootstrap = BootstrapSetup.Create().WithConfig(Adapt(settings));
        return Create(() => ActorSystem.Create(name, ActorSystemSetup.Create(bootstrap, setup, Platform)));
    }

    public ActorSystem Start(IVirtualApp app, Config settings, ITransport transport) =>
        Create(() => (App = app).Start(this, settings, transport));

    private ExtendedActorSystem Create(Func<ActorSystem> create)
    {
        var caller = Step.Current;
        StartingHere = this;
        try
        {
            // With Paxos.TestKit.Cluster, the constructors must read the clock of their own process.
            if (IClusterSupport.Instance is not null)
                Step.Current = new Step(Process, create);
            System = (ExtendedActorSystem)create();
            Network.Remoting?.OnStarted(this);
            return System;
        }
        finally
        {
            (StartingHere, Step.Current) = (null, caller);
        }
    }

    public void OnLogged(LogEvent entry)
    {
        if (!Process.IsDead)
            logged(entry);
    }

    private Task<long> WriteInBackgroundAsync(Func<long> write)
    {
        var task = new Task<long>(() => Process.IsDead ? throw new OperationCanceledException("The process has died.") : write());
        Process.Loop.Post(Disk!.DrawLatency() + Disk.SnapshotDelay, new Step(Process, () => task.RunSynchronously(TaskScheduler.Default)));
        return task;
    }
}

/// <summary>One run of a user's app that creates its actor system itself.</summary>
internal interface IVirtualApp
{
    bool HasStarted { get; }

    /// <summary>True while the app waits for a register that only the spec can write.</summary>
    bool NeedsWrite { get; }

    /// <param name="settings">They override those of the app.</param>
    ActorSystem Start(VirtualSystem owner, Config settings, ITransport transport);

    Task StopAsync();
}

/// <summary>Hands the log of an actor system to the simulation. Akka's other loggers block the start of a system.</summary>
internal sealed class VirtualLogger : MinimalLogger
{
    private readonly VirtualSystem owner = VirtualSystem.Starting;

    protected override void Log(object message)
    {
        if (message is LogEvent entry)
            owner.OnLogged(entry);
    }
}
