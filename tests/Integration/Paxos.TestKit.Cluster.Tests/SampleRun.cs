using Akka.Actor;
using Akka.Cluster.Sharding;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Paxos.Coordination;
using Paxos.Hosting;
using Paxos.Samples.Cluster;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;

namespace Paxos.TestKit.AkkaCluster.Tests;

/// <summary>The setup of src/Samples/Cluster on its four nodes. Only its store is a fake.</summary>
internal sealed class SampleRun(bool isFenced, string settings = "")
{
    // A shard asks for its lease once per second. A lost node's lease expires after 3 s, so it cannot cause this many refusals.
    private const int RefusalsOfStuckShard = 30;

    private static readonly string[] Nodes = ["a", "b", "c", "d"];
    private static readonly string[] Shards = ["0", "1", "2", "3"];

    private readonly Dictionary<string, (ulong Token, string Writer)> newest = [];
    private readonly List<string> violations = [];
    private readonly Dictionary<string, int> writesOf = [];

    public SimulatedCluster Cluster { get; private set; } = null!;

    /// <summary>The node of the counter's newest holder.</summary>
    public string? CounterNode => newest.GetValueOrDefault(Counter.Name).Writer?[..1];

    /// <summary>How often a node had to restart, because Akka.Cluster.Sharding had allocated one of its shards to a second node.</summary>
    public int RestartsForShards { get; private set; }

    public async Task StartAsync()
    {
        Cluster = await HostedCluster.StartAsync(nodes: 3, app => Configure(app, app.Configuration["Paxos:Node"]![0]), settings);
        await Cluster.StartAppAsync("d", app => Configure(app, 'd'));
        await Cluster.UntilAsync(() => CounterNode is not null, "the counter runs");
    }

    /// <summary>Stops a member or the client if it is up, and starts it again.</summary>
    public Task RestartAsync(string node) => Cluster.DeployAsync(node, app => Configure(app, node[0]));

    public async Task ExploreAsync()
    {
        await StartAsync();

        await Cluster.ExploreAsync(FaultKinds.All, TimeSpan.FromSeconds(45), ServeAsync, on: Nodes);

        await AllWriteAgainAsync(Cluster.Up[0]);
    }

    /// <summary>Both the singleton and the shards must work again, with messages from this node.</summary>
    public async Task AllWriteAgainAsync(string node)
    {
        Check();
        await WritesAgainAsync(Counter.Name, node);
        foreach (var shard in Shards)
        {
            var (name, refusalsBefore) = ($"{Customer.TypeName}/{shard}", RefusalsOf(shard));
            if (await WritesAgainAsync(name, node, unless: () => RefusalsOf(shard) - refusalsBefore >= RefusalsOfStuckShard))
                continue;
            await RestartHolderAsync(shard);
            await WritesAgainAsync(name, node);
        }
    }

    /// <summary>Restarts the node that holds the lease of a stuck shard, as docs/guide/akka-cluster.md advises.</summary>
    private async Task RestartHolderAsync(string shard)
    {
        var leases = await Cluster[Cluster.Up[0]].ListLeasesAsync($"app-shard-{Customer.TypeName}-{shard}");
        var holder = Assert.Single(Nodes, node => leases.Items.Any(lease => lease.Holder == $"app@{node}:1"));
        // The holder must still run the shard. Otherwise Paxos has leaked the lease, and a restart would hide that bug.
        var probe = Cluster.CreateTestProbe(holder);
        probe.Send(RegionOf(holder), GetShardRegionState.Instance);
        var state = await probe.ExpectMsgAsync<CurrentShardRegionState>(TimeSpan.FromSeconds(10));
        Assert.Contains(state.Shards, running => running.ShardId == shard);

        await RestartAsync(holder);
        await Cluster.ReadyAsync();
        RestartsForShards++;
    }

    /// <summary>Sends messages from the node until the store gets a write. False: <paramref name="unless"/> held first.</summary>
    private async Task<bool> WritesAgainAsync(string name, string node, Func<bool>? unless = null)
    {
        var (before, number) = (writesOf.GetValueOrDefault(name), 0);
        await Cluster.UntilAsync(
            async () =>
            {
                await ServeAsync(node, number++);
                return HasWritten() || unless?.Invoke() == true;
            },
            $"{name} writes again");
        Check();
        return HasWritten();

        bool HasWritten() => writesOf.GetValueOrDefault(name) > before;
    }

    private int RefusalsOf(string shard) => Nodes.SelectMany(Cluster.LogOf)
        .Count(entry => $"{entry.Message}".Contains($"Failed to get lease for shard id [{shard}]", StringComparison.Ordinal));

    private void Check() => Assert.True(violations.Count == 0, violations.FirstOrDefault());

    public Task ServeAsync(string node, int number)
    {
        RegionOf(node).Tell($"customer-{number % 40}");
        return Task.CompletedTask;
    }

    private IActorRef RegionOf(string node) => Cluster.ServicesOf(node).GetRequiredService<ActorRegistry>().Get<Customer>();

    private void Configure(IHostApplicationBuilder app, char node) => app.Services.AddPaxos().AddAkka("app", (akka, services) =>
        Samples.Cluster.ClusterNode.Configure(
            akka, node, "unused", new(4053), "d", new Store(this, services.GetRequiredService<TimeProvider>())));

    private void Apply(string name, ulong token, string writer)
    {
        var last = newest.GetValueOrDefault(name);
        if (token < last.Token && isFenced)
            return;
        if (token < last.Token || (token == last.Token && writer != last.Writer))
            violations.Add($"{writer[0]} has written '{name}' with the token {token}, after {last.Writer[0]} with the token {last.Token}.");
        (newest[name], writesOf[name]) = ((token, writer), writesOf.GetValueOrDefault(name) + 1);
    }

    /// <summary>A write takes a moment to leave its process, as a real one does.</summary>
    private sealed class Store(SampleRun run, TimeProvider clock) : IFencedStore
    {
        public bool Write(string name, ulong token, string writer)
        {
            clock.CreateTimer(_ => run.Apply(name, token, writer), null, TimeSpan.FromMilliseconds(1), Timeout.InfiniteTimeSpan);
            return true;
        }
    }
}
