using Akka.Actor;
using Akka.Configuration;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Platforms;
using Paxos.Actors.Settings;
using Paxos.Protocol;
using Paxos.TestKit.Histories;
using Paxos.TestKit.Network;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

/// <summary>
/// A cluster in one process, for the specs of an app. Each node is an actor system with the real actors and storage. The files are in a
/// temporary directory, which is deleted with the cluster.
/// </summary>
/// <remarks>
/// A wait that takes too long throws a <see cref="TimeoutException"/> with the status of every node. An unknown node name throws an
/// <see cref="ArgumentException"/>. Several threads may use a cluster, but only one may start and stop nodes.
/// </remarks>
/// <example><code>
/// await using var cluster = await PaxosCluster.StartAsync(nodes: 3);
/// await cluster.CrashAsync(await cluster.LeaderAsync());
/// </code></example>
public sealed class PaxosCluster : IAsyncDisposable
{
    /// <summary>The maximum number of nodes. Their names are single letters.</summary>
    public const int MaxNodes = 26;

    private readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("paxos-spec-");
    private readonly SortedDictionary<string, ClusterNode?> nodes = new(StringComparer.Ordinal);
    private readonly string members;
    private readonly string settings;
    private readonly PaxosSetup setup;
    private readonly ClusterWaits waits;
    private readonly ReplicaComparison replicas = new(seed: 0);

    private PaxosCluster(int count, string settings, PaxosSetup? setup, TimeSpan patience)
    {
        this.settings = settings;
        this.setup = (setup ?? PaxosSetup.Empty).WithClock(Clock);
        waits = new ClusterWaits(this, () => Up, node => this[node], TimeProvider.System, patience)
        {
            Check = replicas.ThrowIfDifferent,
        };
        for (var i = 0; i < count; i++)
            nodes.Add($"{(char)('a' + i)}", null);
        members = string.Join('\n', nodes.Keys.Select(node => $"paxos.members.{node}.address = \"{AddressOf(node)}\""));
        Network = new FaultyNetwork(nodes.Keys);
    }

    /// <summary>The network between the nodes, where a spec can make faults happen.</summary>
    public FaultyNetwork Network { get; }

    public ClusterClock Clock { get; } = new();

    /// <summary>
    /// True, the default: the waits and <see cref="DisposeAsync"/> throw a <see cref="SpecFailedException"/> if two replicas of one of your
    /// state machines have differed in their results or their states. Turn it off in a spec that makes them differ on purpose.
    /// </summary>
    public bool ComparesReplicas { get => replicas.IsOn; set => replicas.IsOn = value; }

    /// <summary>The operations on registers from <see cref="Record"/>.</summary>
    public RecordedHistory History { get; } = new();

    /// <summary>The names of all nodes, including those that are down.</summary>
    public IReadOnlyList<string> Names => [.. nodes.Keys];

    public IReadOnlyList<string> Up => [.. nodes.Where(node => node.Value is not null).Select(node => node.Key)];

    /// <summary>Called for each start of a node, before Paxos starts in its actor system.</summary>
    internal Action<string, ActorSystem>? OnSystemCreated { get; set; }

    /// <summary>The extension of this node.</summary>
    /// <exception cref="ArgumentException">There is no such node, or it is down.</exception>
    public PaxosExtension this[string node] => Running(node).Paxos;

    /// <summary>The actor system of this node. A restart creates another one.</summary>
    /// <exception cref="ArgumentException">There is no such node, or it is down.</exception>
    public ActorSystem System(string node) => Running(node).System;

    /// <summary>The directory of this node's journal and snapshots. A spec can damage the files while the node is down.</summary>
    public string DirectoryOf(string node) => Path.Combine(directory.FullName, Known(node));

    /// <summary>
    /// Starts the voters "a", "b", "c" and so on, and waits until they are ready. By default, heartbeats are faster than in production,
    /// leadership is not balanced (<c>paxos.election.spread-leaders = off</c>), and operations have a timeout of 15 seconds. The environment
    /// variable PAXOS_PROTOCOL replaces the default of <c>paxos.protocol</c>, so that the same specs run with another protocol.
    /// </summary>
    /// <param name="nodes">1 to <see cref="MaxNodes"/>.</param>
    /// <param name="settings">HOCON for all nodes. It overrides the defaults.</param>
    /// <param name="setup">State machines and other parts of the app. The cluster sets the transport and the clock.</param>
    /// <param name="patience">The default timeout of all waits. Null: 60 seconds.</param>
    /// <exception cref="PaxosConfigurationException">A setting is wrong.</exception>
    /// <exception cref="TimeoutException">Some nodes did not become ready in time.</exception>
    public static async Task<PaxosCluster> StartAsync(
        int nodes = 3, string settings = "", PaxosSetup? setup = null, TimeSpan? patience = null)
    {
        var cluster = Create(nodes, settings, setup, patience);
        try
        {
            foreach (var node in cluster.Names)
                cluster.Start(node);
            await cluster.ReadyAsync().ConfigureAwait(false);
            return cluster;
        }
        catch
        {
            await cluster.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>Returns a cluster whose nodes are all down until <see cref="Start"/>, which can give each its own settings.</summary>
    /// <inheritdoc cref="StartAsync(int, string, PaxosSetup?, TimeSpan?)" path="/param"/>
    public static PaxosCluster Create(int nodes = 3, string settings = "", PaxosSetup? setup = null, TimeSpan? patience = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(nodes, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(nodes, MaxNodes);
        return new PaxosCluster(nodes, settings, setup, patience ?? TimeSpan.FromSeconds(60));
    }

    /// <summary>Starts a node that is down, with its files. <see cref="ReadyAsync"/> waits until it is ready.</summary>
    /// <param name="more">HOCON for this start. It overrides the settings of the cluster.</param>
    /// <exception cref="ArgumentException">There is no such node, or it is up.</exception>
    public PaxosExtension Start(string node, string more = "")
    {
        if (nodes[Known(node)] is not null)
            throw new ArgumentException($"The node '{node}' is up already.", nameof(node));
        var config = ConfigurationFactory.ParseString(more)
            .WithFallback(ConfigurationFactory.ParseString(settings))
            .WithFallback(ConfigurationFactory.ParseString(Defaults(node)));
        var started = new ClusterNode(Network, setup, config, new Platform { ObserveReplica = replicas.Observe });
        nodes[node] = started;
        OnSystemCreated?.Invoke(node, started.System);
        return started.Paxos;
    }

    /// <summary>Starts a new node with an empty directory. It takes no part until <c>Members.AddAsync</c> adds it.</summary>
    /// <exception cref="ArgumentException">There is already a node with this name.</exception>
    public PaxosExtension Join(string node) => Join(node, "");

    /// <inheritdoc cref="Join(string)"/>
    /// <param name="more">HOCON for this start. It overrides the settings of the cluster.</param>
    public PaxosExtension Join(string node, string more)
    {
        _ = new NodeId(node);
        if (!nodes.TryAdd(node, null))
            throw new ArgumentException($"There is a node '{node}' already.", nameof(node));
        Network.Know(node);
        return Start(node, $"{Joins}\npaxos.address = \"{AddressOf(node)}\"\n{more}");
    }

    /// <summary>
    /// Ends a node at once, as kill -9 does. It sends nothing after this method returns, and is gone when the task ends. A write in
    /// progress may or may not be in the journal. A call in progress on this node fails or never ends.
    /// </summary>
    public Task CrashAsync(string node)
    {
        var crashed = Running(node);
        nodes[node] = null;
        return crashed.CrashAsync();
    }

    /// <summary>Stops a node as an app does. It serves until its actors have stopped, so they can release their locks.</summary>
    public Task StopAsync(string node)
    {
        var stopped = Running(node);
        nodes[node] = null;
        return stopped.StopAsync();
    }

    /// <summary>Crashes a node if it is up, and starts it again. <see cref="ReadyAsync"/> waits until it is ready.</summary>
    /// <param name="withJournal">
    /// False: the node loses its directory. It must not vote until <c>Members.ReplaceAsync</c> on another node accepts it as a replacement.
    /// </param>
    /// <param name="more">HOCON for this start. It overrides the settings of the cluster.</param>
    public async Task<PaxosExtension> RestartAsync(string node, bool withJournal = true, string more = "")
    {
        if (nodes[Known(node)] is not null)
            await CrashAsync(node).ConfigureAwait(false);
        if (withJournal)
            return Start(node, more);
        Directory.Delete(DirectoryOf(node), recursive: true);
        return Start(node, $"{Joins}\n{more}");
    }

    /// <summary>The registers of this node. Their operations are recorded in <see cref="History"/>.</summary>
    /// <exception cref="ArgumentException">There is no such node, or it is down.</exception>
    public RecordedRegisters Record(string node) => History.Record(this[node].Registers, node);

    /// <summary>Waits until all nodes that are up, except <paramref name="except"/>, accept calls, vote and hear each other.</summary>
    public Task ReadyAsync(string? except = null, TimeSpan? within = null) => waits.ReadyAsync(Those(except), within);

    /// <summary>Waits until all nodes that are up agree on a leader among them, and returns the leader.</summary>
    /// <param name="except">A node to ignore. An old leader that was just cut off still considers itself the leader for a while.</param>
    /// <param name="group">The name of a state machine, or "default" for the registers.</param>
    /// <exception cref="ArgumentException">There is no such node or group.</exception>
    public async Task<string> LeaderAsync(string? except = null, string group = "default", TimeSpan? within = null) =>
        await waits.LeaderAsync(Those(except), group, within).ConfigureAwait(false);

    /// <summary>Waits until all nodes that are up have applied all chosen slots of every group.</summary>
    public Task AllAppliedAsync(string? except = null, TimeSpan? within = null) => waits.AllAppliedAsync(Those(except), within);

    /// <summary>Waits until a condition is true. It is checked every 10 ms, and its exceptions end the wait.</summary>
    /// <param name="what">The expected state, for the error message.</param>
    public Task UntilAsync(Func<bool> condition, string what, TimeSpan? within = null) =>
        UntilAsync(() => Task.FromResult(condition()), what, within);

    /// <inheritdoc cref="UntilAsync(Func{bool}, string, TimeSpan?)"/>
    public Task UntilAsync(Func<Task<bool>> condition, string what, TimeSpan? within = null) => waits.UntilAsync(condition, what, within);

    public override string ToString() => string.Join('\n', nodes.Select(node => $"{node.Key}: {node.Value?.ToString() ?? "down"}"));

    /// <summary>Ends all nodes, and deletes their files.</summary>
    /// <exception cref="SpecFailedException">Replicas have differed. See <see cref="ComparesReplicas"/>.</exception>
    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(Up.Select(CrashAsync)).ConfigureAwait(false);
        if (Directory.Exists(directory.FullName))
            directory.Delete(recursive: true);
        replicas.End();
        replicas.ThrowIfDifferent();
    }

    private const string Joins = "paxos.bootstrap = off\npaxos.join = on";

    private string Known(string node) => nodes.ContainsKey(node)
        ? node
        : throw new ArgumentException($"There is no node '{node}': the nodes are {string.Join(", ", nodes.Keys)}.", nameof(node));

    private ClusterNode Running(string node) => nodes[Known(node)]
        ?? throw new ArgumentException($"The node '{node}' is down. The nodes that are up: {string.Join(", ", Up)}.", nameof(node));

    private string[] Those(string? except) => [.. Up.Where(node => node != (except is null ? null : Known(except)))];

    // Nothing listens at this address. The network finds nodes by their names.
    private static string AddressOf(string node) => $"{node}:1";

    private string Defaults(string node) => $"""
        akka.loglevel = WARNING
        akka.stdout-loglevel = WARNING
        akka.log-dead-letters = off
        akka.coordinated-shutdown.run-by-actor-system-terminate = off
        akka.coordinated-shutdown.run-by-clr-shutdown-hook = off
        {VirtualSettings.ShutdownPhases}
        paxos.node = {node}
        paxos.bootstrap = on
        paxos.data-dir = "{DirectoryOf(node).Replace("\\", "\\\\", StringComparison.Ordinal)}"
        paxos.heartbeat-interval = 100ms
        paxos.silent-after = 2s
        paxos.backoff.max = 1s
        paxos.operation-timeout = 15s
        paxos.election.spread-leaders = off
        paxos.protocol = {Environment.GetEnvironmentVariable("PAXOS_PROTOCOL") ?? ProtocolNames.Paxos}
        {members}
        """;
}
