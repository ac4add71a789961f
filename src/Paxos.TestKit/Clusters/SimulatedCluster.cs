using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Offline;
using Paxos.Actors.Settings;
using Paxos.Protocol;
using Paxos.TestKit.Histories;
using Paxos.TestKit.Network;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

/// <summary>
/// A cluster in <see cref="VirtualTime"/>. Each node is an actor system with the real actors, the real journal and the shipped timeouts.
/// The simulation supplies the clocks, the network and the disks, and a spec can make each of them fail.
/// </summary>
/// <remarks>
/// A wait that takes too long throws a <see cref="TimeoutException"/> with the status of every node. An unknown name throws an
/// <see cref="ArgumentException"/>. A parameter <c>name</c> stands for a node or an app.
/// </remarks>
public sealed class SimulatedCluster : IAsyncDisposable
{
    private const string Joins = "paxos.bootstrap = off\npaxos.join = on";

    // With its defaults, Akka.Cluster needs almost a minute for each decision about a lost node.
    private static readonly TimeSpan MembershipPatience = TimeSpan.FromMinutes(3);

    private readonly VirtualRun run = VirtualTime.Run;
    private readonly VirtualCluster cluster;
    private readonly ClusterWaits waits;
    private readonly RemovedProcesses removed;
    private readonly ReplicaComparison replicas;
    private readonly string defaults;
    private readonly string settings;
    private readonly PaxosSetup setup;

    // The nodes whose directories the spec may have changed.
    private readonly HashSet<string> exposed = [];
    private string systemName = "paxos";

    // Hosted nodes have the name of their cluster in the options of the app, which a plain client does not see.
    private string hostedName = "";
    private Action<string, ActorSystem, IPaxos>? startActors;

    private SimulatedCluster(int count, string settings, PaxosSetup setup, TimeSpan patience)
    {
        (this.settings, this.setup) = (settings, setup);
        Facts = new ClusterFacts(Spec) { Takeover = () => Remoting?.Takeover ?? TimeSpan.Zero };
        removed = new RemovedProcesses(run.Loop, name => StartAgain(name));
        replicas = new ReplicaComparison(run.Seed, run.Loop.Fail);
        cluster = new VirtualCluster(run)
        {
            NewObserver = Facts.OnStart,
            OnRemoved = removed.OnRemoved,
            ObserveReplica = replicas.Observe,
        };
        for (var i = 0; i < count; i++)
            cluster.Add($"{(char)('a' + i)}", hasDisk: true);
        defaults = $"""
            paxos.bootstrap = on
            paxos.protocol = {Environment.GetEnvironmentVariable("PAXOS_PROTOCOL") ?? ProtocolNames.Paxos}
            {string.Join('\n', Names.Select(node => $"paxos.members.{node}.address = \"{VirtualCluster.AddressOf(node)}\""))}
            """;
        Network = new FaultyNetwork(Names, cluster.Network, VirtualTime.Clock);
        History = new RecordedHistory(VirtualTime.Clock);
        waits = new ClusterWaits(this, () => Up, node => this[node], VirtualTime.Clock, patience);
    }

    /// <summary>The network, where a spec can make faults happen. Cuts also apply to apps, and to the messages of your own actors.</summary>
    public FaultyNetwork Network { get; }

    /// <summary>The database that all processes share for Akka.Persistence, where a spec can make faults happen.</summary>
    /// <exception cref="NotSupportedException">The cluster does not run Akka.Remote with Paxos.TestKit.Cluster.</exception>
    public SharedStore Store => field ??= Remoting is null ? throw NeedsRemoting(nameof(Store)) : new SharedStore(this);

    /// <summary>
    /// The faults that <c>ExploreAsync</c> adds for your app's own persistence and messages. Null, the default: all of them with
    /// <see cref="FaultKinds.All"/>, and none with fewer kinds.
    /// </summary>
    /// <inheritdoc cref="Store" path="/exception"/>
    public AppFaults? AppFaults { get; set => field = Remoting is null && value > 0 ? throw NeedsRemoting(nameof(AppFaults)) : value; }

    /// <summary>
    /// True, the default: the run fails as soon as two replicas of one of your state machines differ in their results or their states.
    /// Turn it off in a spec that makes them differ on purpose.
    /// </summary>
    public bool ComparesReplicas { get => replicas.IsOn; set => replicas.IsOn = value; }

    /// <inheritdoc cref="PaxosCluster.History"/>
    public RecordedHistory History { get; }

    /// <inheritdoc cref="PaxosCluster.Names"/>
    public IReadOnlyList<string> Names => [.. cluster.Machines.Values.Where(machine => machine.Disk is not null).Select(machine => machine.Name)];

    /// <summary>The names of the nodes that are up, including those that are paused.</summary>
    public IReadOnlyList<string> Up => [.. Names.Where(node => cluster.Machines[node].Node is not null)];

    internal SpecRun Spec { get; } = SpecRun.Current;

    internal ClusterFacts Facts { get; }

    internal IReadOnlyDictionary<string, Machine> Machines => cluster.Machines;

    internal IRealRemoting? Remoting => cluster.Network.Remoting;

    internal void UseRemoting(IClusterSupport support)
    {
        cluster.UseRemoting(support);
        ((IAppRemoting)Remoting!).Cluster = this;
    }

    /// <summary>Makes the user's app for each start of a node.</summary>
    internal Func<IVirtualApp>? NewApp { get; set; }

    /// <inheritdoc cref="PaxosCluster.this[string]"/>
    public PaxosExtension this[string node] => Node(node).Node ?? throw Down(node);

    /// <summary>
    /// Starts the voters "a", "b", "c" and so on, and waits until they are ready. They have the shipped settings, and the journal
    /// <c>paxos.sqlite-journal</c>. The environment variable PAXOS_PROTOCOL replaces the default of <c>paxos.protocol</c>.
    /// </summary>
    /// <param name="nodes">1 to <see cref="PaxosCluster.MaxNodes"/>.</param>
    /// <param name="settings">HOCON for all nodes and apps.</param>
    /// <param name="setup">State machines and other parts of the app. The cluster sets the transport.</param>
    /// <param name="patience">The default timeout of all waits, in virtual time. Null: 60 seconds.</param>
    /// <exception cref="InvalidOperationException">The caller does not run in <see cref="VirtualTime"/>.</exception>
    /// <exception cref="PaxosConfigurationException">A setting is wrong.</exception>
    /// <exception cref="TimeoutException">Some nodes did not become ready in time.</exception>
    public static async Task<SimulatedCluster> StartAsync(int nodes = 3, string settings = "", PaxosSetup? setup = null, TimeSpan? patience = null)
    {
        var cluster = Create(nodes, settings, setup, patience);
        foreach (var node in cluster.Names)
            cluster.Start(node);
        await cluster.ReadyAsync().ConfigureAwait(false);
        return cluster;
    }

    /// <summary>Returns a cluster like <see cref="StartAsync"/>, but all its nodes are down until <see cref="Start"/>.</summary>
    /// <inheritdoc cref="StartAsync" path="/param"/>
    public static SimulatedCluster Create(int nodes = 3, string settings = "", PaxosSetup? setup = null, TimeSpan? patience = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(nodes, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(nodes, PaxosCluster.MaxNodes);
        return new SimulatedCluster(nodes, settings, setup ?? PaxosSetup.Empty, patience ?? TimeSpan.FromSeconds(60));
    }

    /// <summary>
    /// The actor system, for your own actors. A restart creates another one. Actors of other systems reach those of node a at
    /// <c>akka.tcp://paxos@a:1</c>, and those of an app x at <c>akka.tcp://app@x:1</c>.
    /// </summary>
    public ActorSystem System(string name) => Running(name).System;

    /// <summary>
    /// Starts your app's actors on each node and app that is up, and again at each later start or restart. As in production, the node may
    /// not be ready yet. A further call adds to the earlier ones.
    /// </summary>
    /// <param name="start">
    /// Gets the name of the node or app, its actor system, and its <see cref="PaxosExtension"/> or <see cref="PaxosClient"/>. Its tasks and
    /// timers pause and die with that process. Its exceptions reach the caller that starts the process.
    /// </param>
    public void StartActors(Action<string, ActorSystem, IPaxos> start)
    {
        ArgumentNullException.ThrowIfNull(start);
        startActors += start;
        foreach (var machine in Machines.Values.Where(machine => machine.Running is not null).ToList())
            StartActorsOn(machine, start);
    }

    /// <summary>The clock of the running process, for your own code there. Its timers wait during a pause, and die in a crash.</summary>
    public TimeProvider ClockOf(string name) => Running(name).Process.AppClock;

    /// <summary>The last 10,000 entries that the node or app has logged, also before its restarts.</summary>
    public IReadOnlyList<LogEvent> LogOf(string name) => [.. Known(name).Log];

    /// <summary>Starts a probe in the actor system of a node or an app. It ends with that process.</summary>
    public SimulatedProbe CreateTestProbe(string name) => new(Running(name).System, Known(name));

    /// <summary>
    /// Makes random faults happen for a virtual time, up to two at once. Then it ends them and all cuts, and waits until the nodes are
    /// ready. If the run fails, its report lists the faults that the failure needs.
    /// </summary>
    /// <remarks>
    /// Each seed uses some of the kinds. Many faults begin at a call, a lock or a log line of your app, and outlast the timeout of the call
    /// or the lock. An app that is not a member gets only pauses and partitions.
    /// </remarks>
    /// <param name="duration">About twice the longest timeout that should pass: 30 seconds with the default locks.</param>
    /// <returns>One line for each fault.</returns>
    /// <exception cref="ArgumentException">No kind is named, the time is not positive, or no node is up.</exception>
    public Task<IReadOnlyList<string>> ExploreAsync(FaultKinds kinds, TimeSpan duration) =>
        new RandomFaults(this, kinds).RunAsync(duration);

    /// <summary>
    /// Makes random faults happen like the other overload, and meanwhile calls an operation about five times a second on each node that is
    /// up. The calls may overlap, also on one node. The operation runs in the node's process, so it pauses and dies with it.
    /// </summary>
    /// <param name="operation">
    /// Gets the name of the node and a number that no other call has. Exceptions of Paxos, timeouts and cancellations become its outcome,
    /// also as inner exceptions. Any other exception fails the run.
    /// </param>
    /// <param name="on">The nodes or apps that call the operation. Null: all nodes.</param>
    /// <exception cref="ArgumentException">No kind is named, the time is not positive, no node is up, or a name is unknown.</exception>
    public async Task<Exploration> ExploreAsync(
        FaultKinds kinds, TimeSpan duration, Func<string, int, Task> operation, IEnumerable<string>? on = null)
    {
        ArgumentNullException.ThrowIfNull(operation);
        var (faults, callers) = (new RandomFaults(this, kinds), (on ?? Names).Select(Known).ToList());
        faults.Check(duration);
        var calls = new Load(this, operation).RunAsync(callers, duration);
        return new Exploration(await faults.RunAsync(duration), await calls);
    }

    /// <summary>The disk of a node, where a spec can make faults happen.</summary>
    public NodeDisk DiskOf(string node) => new(Node(node).Disk!);

    /// <summary>The data directory. A spec can change it while the node is down. At the next start, all its files count as synced.</summary>
    public string DirectoryOf(string node)
    {
        exposed.Add(node);
        return Node(node).Disk!.DataDirectory;
    }

    /// <inheritdoc cref="PaxosCluster.Start"/>
    public PaxosExtension Start(string node, string more = "")
    {
        var machine = Stopped(Node(node));
        if (exposed.Remove(node))
            machine.Disk!.SyncAll();
        var address = $"paxos.address = \"{VirtualCluster.AddressOf(node)}\"";
        var isFounder = defaults.Contains($".members.{node}.", StringComparison.Ordinal);
        machine.NewApp ??= NewApp;
        var own = isFounder ? Settings(more, "") : Settings($"{Joins}\n{more}", address);
        var started = cluster.StartNode(machine, own, machine.Setup ?? setup);
        systemName = System(node).Name;
        if (machine.NewApp is not null)
            hostedName = started.Settings.Cluster;
        StartActorsOn(machine, startActors);
        return started;
    }

    /// <inheritdoc cref="PaxosCluster.Join(string)"/>
    /// <param name="more">HOCON for this start. It overrides the settings of the cluster.</param>
    public PaxosExtension Join(string node, string more = "")
    {
        Add(node, hasDisk: true);
        return Start(node, more);
    }

    /// <summary>Starts an app that is not a member, or starts it again. Its contacts are all nodes.</summary>
    /// <param name="name">The name of its machine.</param>
    /// <param name="more">HOCON for this start. It overrides the settings of the cluster.</param>
    /// <param name="setup">The app's own setup, such as one without the state machines of the nodes. Null: that of the cluster.</param>
    /// <exception cref="ArgumentException">The app is up, or a node has this name.</exception>
    public PaxosClient StartApp(string name = "app", string more = "", PaxosSetup? setup = null)
    {
        var machine = cluster.Machines.GetValueOrDefault(name) is { Disk: null } known ? Stopped(known) : Add(name, hasDisk: false);
        Network.KnowApp(name);
        var contacts = $"paxos.client.contacts = [{string.Join(", ", Names.Select(node => $"\"{VirtualCluster.AddressOf(node)}\""))}]";
        var named = machine.NewApp is null && hostedName is not "" ? $"paxos.cluster = \"{hostedName}\"" : "";
        var settings = Settings(more, $"{contacts}\npaxos.client.system = {systemName}\n{named}");
        var started = cluster.StartApp(machine, settings, setup ?? machine.Setup ?? this.setup);
        StartActorsOn(machine, startActors);
        return started;
    }

    /// <summary>
    /// Ends a process at once, as kill -9 does. It sends and writes nothing after this method returns, but its actors still get PostStop. A
    /// call in progress there fails or never ends.
    /// </summary>
    public Task CrashAsync(string name) => cluster.CrashAsync(Started(name));

    /// <summary>Crashes a node if it is up, and drops what its disk has not synced. The seed decides which parts of that survive.</summary>
    public Task LosePowerAsync(string node) => cluster.LosePowerAsync(Node(node));

    /// <summary>Stops a process as an app does. It serves until its actors have stopped, so they can release their locks.</summary>
    public Task StopAsync(string name) => cluster.StopAsync(Started(name));

    /// <inheritdoc cref="PaxosCluster.RestartAsync"/>
    public async Task<PaxosExtension> RestartAsync(string node, bool withJournal = true, string more = "")
    {
        await (Node(node).Running is null ? Node(node).Ended : CrashAsync(node)).ConfigureAwait(false);
        if (withJournal)
            return Start(node, more);
        Wipe(node);
        return Start(node, $"{Joins}\n{more}");
    }

    /// <summary>
    /// Stops a node or an app if it is up, and starts it with another release of your app. Later restarts keep that release. Call it for
    /// each node in turn to test a rollout or a rollback. It does not wait until the node is ready.
    /// </summary>
    /// <param name="release">The state machines and codecs of that release.</param>
    /// <param name="more">HOCON for this start. It overrides the settings of the cluster.</param>
    /// <exception cref="InvalidOperationException">The machine runs a hosted app, which has an overload of its own.</exception>
    public Task DeployAsync(string name, PaxosSetup release, string more = "")
    {
        ArgumentNullException.ThrowIfNull(release);
        return (Known(name).NewApp ?? (Known(name).Disk is null ? null : NewApp)) is null
            ? InstallAsync(name, machine => machine.Setup = release, more)
            : throw new InvalidOperationException($"'{name}' runs a hosted app. Pass a function that registers its services instead.");
    }

    internal async Task InstallAsync(string name, Action<Machine> install, string more)
    {
        var machine = Known(name);
        await (machine.Running is null ? machine.Ended : StopAsync(name)).ConfigureAwait(false);
        install(machine);
        run.Events.Note(name, "gets another release");
        StartAgain(name, more);
    }

    internal void StartAgain(string name, string more = "")
    {
        if (Known(name).Disk is null)
            StartApp(name, more);
        else
            Start(name, more);
    }

    /// <summary>Deletes the data directory of a node that is down.</summary>
    public void Wipe(string node)
    {
        Stopped(Node(node));
        if (Directory.Exists(DirectoryOf(node)))
            Directory.Delete(DirectoryOf(node), recursive: true);
    }

    /// <summary>
    /// Stops the actors and timers of a process until <see cref="Resume"/>, like a long garbage collection. Its clock goes on, and its
    /// messages wait.
    /// </summary>
    public void Pause(string name)
    {
        Running(name).Process.Pause();
        run.Events.Note(name, "pauses");
    }

    /// <summary>Ends the pause of a process.</summary>
    public void Resume(string name)
    {
        Running(name).Process.Resume();
        run.Events.Note(name, "resumes");
    }

    /// <summary>Lets the clocks of a machine run at another speed from now on, also after a restart.</summary>
    /// <param name="rate">The seconds that its clocks count in one second: 0.01 to 100. 1 is exact.</param>
    /// <exception cref="ArgumentOutOfRangeException">The rate is out of range.</exception>
    public void Drift(string name, double rate)
    {
        if (rate is not (>= 0.01 and <= 100))
            throw new ArgumentOutOfRangeException(nameof(rate), rate, "The rate must be between 0.01 and 100.");
        Known(name).Drift(rate);
        run.Events.Note(name, FormattableString.Invariant($"has a clock at {rate} times the speed"));
    }

    /// <summary>Sets the wall clock of a machine forward or back. Its timers and its monotonic clock do not change.</summary>
    public void ShiftWallClock(string name, TimeSpan by)
    {
        var now = run.Loop.Outside.Clock.GetUtcNow() + Known(name).ClockShift;
        ArgumentOutOfRangeException.ThrowIfLessThan(by, DateTimeOffset.MinValue - now);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(by, DateTimeOffset.MaxValue - now);
        Known(name).ShiftClock(by);
        run.Events.Note(name, $"has its wall clock set by {by}");
    }

    /// <summary>Restores a backup into the empty directory of a node that is down. See <see cref="PaxosBackup"/>.</summary>
    /// <param name="clusterName">Null: the new cluster replaces the old one, as with <see cref="RestoreOptions.Replace"/>.</param>
    public Task<BackupSummary> RestoreAsync(
        string file, string node, RestoreOptions? options = null, string? clusterName = null, string? protocol = null) =>
        PaxosBackup.RestoreAsync(
            CommandOn(node), file, Node(node).Disk!.DataDirectory,
            clusterName is null ? Replacing(options) : options ?? new RestoreOptions(), new NodeId(node), clusterName, protocol, default);

    /// <summary>Begins a new cluster in the empty directory of a node that is down, as <c>paxos recover --replace</c> does.</summary>
    /// <param name="survivor">The data directory of a node of the old cluster, which is down.</param>
    public Task RecoverAsync(string survivor, string node, RestoreOptions? options = null) =>
        RecoverAndReportAsync(survivor, node, options);

    /// <summary>Fills the empty directories of all nodes.</summary>
    internal void Install(Action<VirtualCluster> write) => write(cluster);

    /// <summary>Recovers like <see cref="RecoverAsync"/>, and returns what the new cluster has.</summary>
    internal Task<OfflineNode> RecoverAndReportAsync(
        string survivor, string node, RestoreOptions? options = null, bool leavesUndecided = false, bool isPartial = false) =>
        ClusterRecovery.RunAsync(
            survivor, Node(node).Disk!.DataDirectory, new NodeId(node), isPartial: isPartial, options: Replacing(options),
            platform: CommandOn(node), leavesUndecided: leavesUndecided);

    /// <summary>Returns the platform for an offline command on the machine of a node that is down.</summary>
    internal Actors.Platforms.Platform CommandOn(string node) => cluster.CommandOn(Stopped(Node(node)));

    // A simulated cluster reaches no other one, so it cannot stop production.
    private static RestoreOptions Replacing(RestoreOptions? options) => (options ?? new RestoreOptions()) with { Replace = true };

    /// <inheritdoc cref="PaxosCluster.Record"/>
    public RecordedRegisters Record(string node) => History.Record(this[node].Registers, node);

    /// <inheritdoc cref="PaxosCluster.ReadyAsync"/>
    public Task ReadyAsync(string? except = null, TimeSpan? within = null) => ReadyAsync(except, within, app => app.HasStarted);

    internal Task ReadyAsync(string? except, TimeSpan? within, Func<IVirtualApp, bool> isReady)
    {
        return Remoting is { } remoting ? WithMembersAsync(remoting) : WaitAsync(Those(except));

        async Task WithMembersAsync(IRealRemoting remoting)
        {
            _ = Those(except);
            await UntilAsync(
                () => removed.AreBack(except) && remoting.AreUp(
                    Machines.Values.Where(it => it.Name != except && it.Running is not null).Select(it => it.Running!.System)),
                "the nodes of Akka.Cluster see each other as up",
                within ?? MembershipPatience).ConfigureAwait(false);
            await WaitAsync(Those(except)).ConfigureAwait(false);
        }

        async Task WaitAsync(string[] those)
        {
            if (Array.Exists(those, node => Running(node).App is not null))
            {
                await UntilAsync(
                    () => those.All(node => Running(node).App is not { } app || isReady(app)), "the hosted services have started", within)
                    .ConfigureAwait(false);
            }
            await waits.ReadyAsync(those, within).ConfigureAwait(false);
            Facts.HasBeenReady = true;
        }
    }

    /// <inheritdoc cref="PaxosCluster.LeaderAsync"/>
    public Task<string> LeaderAsync(string? except = null, string group = "default", TimeSpan? within = null) =>
        waits.LeaderAsync(Those(except), group, within);

    /// <inheritdoc cref="PaxosCluster.AllAppliedAsync"/>
    public Task AllAppliedAsync(string? except = null, TimeSpan? within = null) => waits.AllAppliedAsync(Those(except), within);

    /// <inheritdoc cref="PaxosCluster.UntilAsync(Func{bool}, string, TimeSpan?)"/>
    public Task UntilAsync(Func<bool> condition, string what, TimeSpan? within = null) => waits.UntilAsync(condition, what, within);

    /// <inheritdoc cref="PaxosCluster.UntilAsync(Func{bool}, string, TimeSpan?)"/>
    public Task UntilAsync(Func<Task<bool>> condition, string what, TimeSpan? within = null) => waits.UntilAsync(condition, what, within);

    public override string ToString() => cluster.Describe();

    /// <summary>Ends all nodes and apps, and deletes their files. The end of the run does this too.</summary>
    public ValueTask DisposeAsync()
    {
        Facts.End();
        replicas.End();
        removed.End();
        return new(cluster.EndAsync());
    }

    private static void StartActorsOn(Machine machine, Action<string, ActorSystem, IPaxos>? start)
    {
        if (start is null || machine.Running is not { } running)
            return;
        var paxos = machine.Node ?? (IPaxos)PaxosClient.For(running.System);
        running.Process.RunApp(() => start(machine.Name, running.System, paxos));
    }

    private Config Settings(string more, string own) => ConfigurationFactory.ParseString(more)
        .WithFallback(ConfigurationFactory.ParseString(settings))
        .WithFallback(ConfigurationFactory.ParseString($"{defaults}\n{own}"));

    internal Machine Add(string name, bool hasDisk)
    {
        _ = new NodeId(name);
        if (cluster.Machines.ContainsKey(name))
            throw new ArgumentException($"There is a node or an app '{name}' already.", nameof(name));
        Network.Know(name);
        return cluster.Add(name, hasDisk);
    }

    internal Machine Known(string name) => cluster.Machines.GetValueOrDefault(name)
        ?? throw new ArgumentException($"There is no node or app '{name}': the names are {string.Join(", ", cluster.Machines.Keys)}.", nameof(name));

    private Machine Node(string node) =>
        Known(node) is { Disk: not null } machine ? machine : throw new ArgumentException($"'{node}' is an app, and not a node.", nameof(node));

    private Machine Started(string name) => Known(name) is { Running: not null } machine ? machine : throw Down(name);

    internal VirtualSystem Running(string name) => Started(name).Running!;

    private static Machine Stopped(Machine machine) =>
        machine.Running is null ? machine : throw new ArgumentException($"'{machine.Name}' is up. Crash it or stop it first.", nameof(machine));

    private static NotSupportedException NeedsRemoting(string member) =>
        new($"{member} needs the package Paxos.TestKit.Cluster, and a HostedCluster whose setup calls WithRemoting or WithClustering.");

    private ArgumentException Down(string name) => new($"'{name}' is down. The nodes that are up: {string.Join(", ", Up)}.", nameof(name));

    private string[] Those(string? except) => [.. Up.Where(node => node != (except is null ? null : Known(except).Name))];
}
