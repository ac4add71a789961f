using Akka.Configuration;
using Paxos.Actors;
using Paxos.TestKit.Clusters;
using Xunit;
#if XUNIT_V3
using AkkaTestKit = Akka.TestKit.Xunit.TestKit;

namespace Paxos.TestKit.Xunit3;
#else
using Xunit.Abstractions;
using AkkaTestKit = Akka.TestKit.Xunit2.TestKit;

namespace Paxos.TestKit.Xunit2;
#endif

/// <summary>
/// Akka's test kit with Paxos clusters. Use <c>CreateTestProbe(cluster.System("a"))</c> and <c>CreateEventFilter(cluster.System("a"))</c>
/// for a node. Expectations wait for 30 seconds by default, because they may include an election.
/// </summary>
/// <param name="output">Gets the log of each node.</param>
/// <param name="config">For the spec's own actor system.</param>
public abstract class PaxosSpec(ITestOutputHelper output, Config? config = null)
    : AkkaTestKit((config ?? Config.Empty).WithFallback(Patient), output: output), IAsyncLifetime
{
    private const string Patient = "akka.test { single-expect-default = 30s, filter-leeway = 30s }";

    private const string NodeSettings = $"""
        {Patient}
        akka.loggers = ["Akka.TestKit.TestEventListener, Akka.TestKit"]
        akka.loglevel = INFO
        """;

    private readonly List<PaxosCluster> clusters = [];

#if XUNIT_V3
    /// <summary>Ends the clusters and the actor system of the spec.</summary>
    public override async ValueTask DisposeAsync()
    {
        await EndClustersAsync().ConfigureAwait(false);
        await base.DisposeAsync().ConfigureAwait(false);
        GC.SuppressFinalize(this);
    }
#else
    public virtual Task InitializeAsync() => Task.CompletedTask;

    /// <summary>Ends the clusters of the spec.</summary>
    public virtual Task DisposeAsync() => EndClustersAsync();
#endif

    /// <summary>Starts a cluster in real time, and waits until it is ready. It ends with the spec.</summary>
    /// <inheritdoc cref="PaxosCluster.Create" path="/param"/>
    protected async Task<PaxosCluster> StartClusterAsync(int nodes = 3, string settings = "", PaxosSetup? setup = null)
    {
        var cluster = PaxosCluster.Create(nodes, $"{NodeSettings}\n{settings}", setup);
        clusters.Add(cluster);
        cluster.OnSystemCreated = (node, system) =>
        {
            system.Settings.InjectTopLevelFallback(DefaultConfig);
            system.RegisterExtension(new Akka.TestKit.TestKitExtension());
            InitializeLogger(system, $"{node}: ");
        };
        foreach (var node in cluster.Names)
            cluster.Start(node);
        await cluster.ReadyAsync().ConfigureAwait(false);
        return cluster;
    }

    /// <summary>Like <see cref="VirtualTime.RunAsync(int, Func{Task})"/>, and writes the last run's log and the coverage.</summary>
    protected Task SimulateAsync(int seeds, Func<Task> spec) =>
        VirtualTime.RunAsync(new VirtualTimeOptions { Seeds = seeds, Output = Output!.WriteLine }, spec);

    private Task EndClustersAsync() => Task.WhenAll(clusters.Select(cluster => cluster.DisposeAsync().AsTask()));
}
