using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Paxos.Actors;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Platforms;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.TestKit.Runtime;

/// <summary>The machines of a simulation, with their disks and their network. It starts and ends their processes.</summary>
internal sealed class VirtualCluster : IRunPart
{
    private const int MaxLogEntries = 10_000;

    private readonly VirtualRun run;
    private readonly string directory = RealPath.Of(TemporaryFiles.NewDirectory("paxos-virtual-").FullName);
    private readonly SortedDictionary<string, Machine> machines = new(StringComparer.Ordinal);
    private readonly List<VirtualDisk> disks = [];
    private readonly List<VirtualSystem> commands = [];
    private string? lastState;
    private string? lastReport;
    private Task? ending;

    public VirtualCluster(VirtualRun run)
    {
        this.run = run;
        Network = new VirtualNetwork(run, Path.GetFileName(directory));
        run.Add(this);
    }

    public VirtualNetwork Network { get; }

    /// <summary>True: nodes use the production transport, over <see cref="VirtualAssociations"/>. False: they go by their ids.</summary>
    public bool UsesAddresses { get; init; }

    /// <summary>Makes the observer for each start of a node or an app.</summary>
    public Func<VirtualProcess, IAppObserver>? NewObserver { get; init; }

    /// <inheritdoc cref="Platform.ObserveReplica"/>
    public Func<NodeId, GroupId, IStateMachine, IReplicaObserver?>? ObserveReplica { get; init; }

    /// <summary>Called when a process has exited by itself, because Akka.Cluster has removed it or its store has failed.</summary>
    public Action<Machine>? OnRemoved { get; init; }

    /// <summary>By name, in order.</summary>
    public IReadOnlyDictionary<string, Machine> Machines => machines;

    public static string AddressOf(string name) => $"{name}:{VirtualSystem.Port}";

    /// <summary>Returns the path for a file that is on no simulated disk, and is deleted with the cluster.</summary>
    public string PathOf(string file) => Path.Combine(directory, file);

    /// <summary>Lets all processes use the real Akka.Remote. Call it before the first one has started.</summary>
    public void UseRemoting(IClusterSupport support) => Network.Remoting = support.NewRemoting(run, Network);

    public Machine Add(string name, bool hasDisk) => machines[name] = new Machine(name, hasDisk ? NewDisk() : null);

    public VirtualDisk NewDisk()
    {
        disks.Add(new VirtualDisk(Path.Combine(directory, $"disk-{disks.Count}"), run.Loop.Random.Fork()));
        return disks[^1];
    }

    /// <summary>Starts a node. Its settings need not name the node, its directory or its journal.</summary>
    /// <exception cref="Paxos.Actors.Exceptions.PaxosConfigurationException">The node cannot start. The machine stays down.</exception>
    public PaxosExtension StartNode(Machine machine, Config settings, PaxosSetup setup)
    {
        // The simulated disk does not track the renames of directories.
        if (machine.Running is null && new SetAside(machine.Disk!.DataDirectory, new((_, _) => { })) is { IsPending: true } aside)
        {
            aside.Finish();
            machine.Disk.SyncAll();
        }
        var own = ConfigurationFactory.ParseString($"""
            paxos.node = {PluginSection.Quoted(machine.Name)}
            paxos.data-dir = {PluginSection.Quoted(machine.Disk!.DataDirectory)}
            paxos.journal-plugin = "{(machine.NewApp is null ? SqliteJournal.Section : SegmentJournal.Section)}"
            akka.persistence.snapshot-store.local.dir = {PluginSection.Quoted(PathOf($"snapshots-{machine.Name}"))}
            """).WithFallback(VirtualSystem.FixedMemory);
        machine.Node = Start(machine, "paxos", settings.WithFallback(own), setup, PaxosExtension.For);
        if (UsesAddresses)
            machine.Running!.Endpoint = machine.Node.Decisions;
        return machine.Node;
    }

    /// <summary>Starts an app that is not a member.</summary>
    /// <exception cref="Paxos.Actors.Exceptions.PaxosConfigurationException">A setting is wrong. The machine stays down.</exception>
    public PaxosClient StartApp(Machine machine, Config settings, PaxosSetup setup) => Start(machine, "app", settings, setup, PaxosClient.For);

    /// <summary>Returns the platform of a command, such as a restore, that fills the disk of a machine that is down.</summary>
    public Platform CommandOn(Machine machine)
    {
        commands.Add(NewSystem(machine, newObserver: null));
        return commands[^1].Platform;
    }

    /// <summary>Ends the process at once, as kill -9 does. The task ends when another process can start.</summary>
    public Task CrashAsync(Machine machine) => machine.Ended = KillAsync(machine, "crashes", isNoticed: true);

    /// <summary>Ends the process and its machine. Returns the number of pages and files that the disk has lost.</summary>
    public Task<int> LosePowerAsync(Machine machine)
    {
        var lost = LoseAsync(machine.Running is null ? machine.Ended : KillAsync(machine, "loses power", isNoticed: false), machine.Disk);
        machine.Ended = lost;
        return lost;

        static async Task<int> LoseAsync(Task ended, VirtualDisk? disk)
        {
            await ended.ConfigureAwait(false);
            return disk?.LosePower() ?? 0;
        }
    }

    /// <summary>Ends the process with a coordinated shutdown.</summary>
    public Task StopAsync(Machine machine)
    {
        var stopping = Take(machine, "stops");
        return machine.Ended = StopAsync(stopping);
    }

    public string Describe() => lastState ?? Describe(withPaxos: true);

    string IRunPart.Describe() => run.ReportsPaxos ? Describe() : lastReport ?? Describe(withPaxos: false);

    /// <summary>Ends all processes, and deletes their files.</summary>
    public Task EndAsync() => ending ??= EndAllAsync();

    private string Describe(bool withPaxos) =>
        string.Join('\n', machines.Values.Select(machine => $"{machine.Name}: {StateOf(machine, withPaxos)}"));

    private string StateOf(Machine machine, bool withPaxos) => (machine.Running?.Process.IsPaused == true ? "paused; " : "")
        + (withPaxos && machine.Node is { } node ? StatusLine.Of(node.Status) : machine.Running is null ? "down" : "up")
        + (machine.Running?.System is { } system ? Network.Remoting?.Describe(system) : "");

    private VirtualSystem NewSystem(Machine machine, Func<VirtualProcess, IAppObserver>? newObserver)
    {
        if (machine.Running is not null || !machine.Ended.IsCompleted)
            throw new InvalidOperationException($"The last process of '{machine.Name}' has not ended. Await its crash or stop first.");
        var process = new VirtualProcess(run.Loop, machine.Name);
        process.Clock.Rate = machine.ClockRate;
        process.Clock.Shift(machine.ClockShift);
        return new VirtualSystem(
            process, Network, machine.Disk, entry => OnLogged(machine, entry), newObserver?.Invoke(process), ObserveReplica);
    }

    private T Start<T>(Machine machine, string name, Config settings, PaxosSetup setup, Func<ActorSystem, T> extension)
    {
        var system = machine.Running = NewSystem(machine, NewObserver);
        system.Exit = reason => OnExit(machine, system, reason);
        run.Events.Note(machine.Name, "starts");
        try
        {
            var byIds = Network.Listen(system);
            return extension(machine.NewApp is { } newApp
                ? system.Start(newApp(), settings, byIds)
                : system.Start(name, settings, UsesAddresses ? setup : setup.WithTransport(byIds)));
        }
        catch
        {
            // The process has let go of its directory, so the next one need not wait for its actors.
            Take(machine, "cannot start").Process.Kill();
            Network.Leave(system, isNoticed: false);
            system.System?.Terminate();
            throw;
        }
    }

    private void OnExit(Machine machine, VirtualSystem system, string reason)
    {
        if (machine.Running != system)
            return;
        machine.Ended = KillAsync(machine, $"exits, because {reason}", isNoticed: true);
        OnRemoved?.Invoke(machine);
    }

    private VirtualSystem Take(Machine machine, string what)
    {
        var taken = machine.Running!;
        (machine.Running, machine.Node) = (null, null);
        if (lastState is null)
            run.Events.Note(machine.Name, what);
        return taken;
    }

    private async Task KillAsync(Machine machine, string what, bool isNoticed)
    {
        var dying = Take(machine, what);
        dying.Process.Kill();
        Network.Leave(dying, isNoticed);
        dying.Disk?.IsDetached = true;
        await dying.System.Terminate().ConfigureAwait(false);
        await ClosedAsync(dying).ConfigureAwait(false);
        dying.Disk?.IsDetached = false;
    }

    private async Task StopAsync(VirtualSystem stopping)
    {
        stopping.Process.Resume();
        if (stopping.App is { } app)
            await app.StopAsync().ConfigureAwait(false);
        await CoordinatedShutdown.Get(stopping.System).Run(CoordinatedShutdown.ActorSystemTerminateReason.Instance).ConfigureAwait(false);
        await stopping.System.WhenTerminated.ConfigureAwait(false);
        await ClosedAsync(stopping).ConfigureAwait(false);
        stopping.Process.Kill();
        Network.Leave(stopping, isNoticed: true);
    }

    // Akka.NET reports the end of a system after its newest callback. If that is not the node's, the directory is still open.
    private Task ClosedAsync(VirtualSystem ended) => ended.System.TryGetExtension<PaxosExtension>(out var node) && !node.HasClosedDirectory
        ? Task.Delay(TimeSpan.FromMilliseconds(1), run.Loop.Outside.Clock)
        : Task.CompletedTask;

    private void OnLogged(Machine machine, LogEvent entry)
    {
        if (machine.Log.Count == MaxLogEntries)
            machine.Log.Dequeue();
        machine.Log.Enqueue(entry);
        machine.Logged?.Invoke(entry);
        if (entry.LogLevel() >= LogLevel.InfoLevel)
            run.Events.OnLogged(machine.Name, entry);
    }

    private async Task EndAllAsync()
    {
        (lastState, lastReport) = (Describe(), Describe(withPaxos: false));
        try
        {
            await Task.WhenAll(machines.Values
                .Select(machine => machine.Running is null ? machine.Ended : CrashAsync(machine))
                .Concat(commands.Select(command => command.System?.Terminate() ?? Task.CompletedTask))).ConfigureAwait(false);
        }
        finally
        {
            disks.ForEach(disk => disk.Dispose());
            Directory.Delete(directory, recursive: true);
        }
    }
}

internal static class StatusLine
{
    /// <summary>Returns the status of a node as one line, for the message of a failed spec.</summary>
    public static string Of(NodeStatus status)
    {
        var groups = status.Groups.Select(group =>
            $"{group.Group} led by {(group.Leader is { } leader ? $"{leader}" : "nobody")} at {group.Ballot}, chosen {group.Chosen}, applied {group.Applied}"
            + (group.QuorumConnected ? "" : ", hears no quorum") + (group.Reason is null ? "" : $", {group.Reason}"));
        var peers = status.Peers.Select(peer => peer.HeardAgo is { } ago ? $"{peer.Id} heard {ago.TotalSeconds:0.0} s ago" : $"{peer.Id} never heard");
        return $"{status.State}{(status.Reason is null ? "" : $" ({status.Reason})")}; {string.Join("; ", groups.Concat(peers))}";
    }
}
