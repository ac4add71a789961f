using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Paxos.Hosting;
using Paxos.Samples.Cluster;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;

namespace Paxos.TestKit.AkkaCluster.Tests;

/// <summary>The setup of src/Samples/Cluster on its four nodes. Only its store is a fake.</summary>
internal sealed class SampleRun(bool isFenced, string settings = "")
{
    private readonly Dictionary<string, (ulong Token, string Writer)> newest = [];
    private readonly List<string> violations = [];
    private readonly Dictionary<string, int> writesOf = [];

    public SimulatedCluster Cluster { get; private set; } = null!;

    /// <summary>The node of the counter's newest holder.</summary>
    public string? CounterNode => newest.GetValueOrDefault(Counter.Name).Writer?[..1];

    public async Task StartAsync()
    {
        Cluster = await HostedCluster.StartAsync(nodes: 3, app => Configure(app, app.Configuration["Paxos:Node"]![0]), settings);
        await Cluster.StartAppAsync("d", app => Configure(app, 'd'));
        await Cluster.UntilAsync(() => CounterNode is not null, "the counter runs");
    }

    public async Task ExploreAsync()
    {
        await StartAsync();

        await Cluster.ExploreAsync(FaultKinds.All, TimeSpan.FromSeconds(45), ServeAsync, on: ["a", "b", "c", "d"]);

        // Both the singleton and the shards must work again.
        foreach (var name in (string[])[Counter.Name, .. Enumerable.Range(0, 4).Select(shard => $"{Customer.TypeName}/{shard}")])
        {
            Check();
            var (before, number) = (writesOf.GetValueOrDefault(name), 0);
            await Cluster.UntilAsync(
                async () =>
                {
                    await ServeAsync(Cluster.Up[0], number++);
                    return writesOf.GetValueOrDefault(name) > before;
                },
                $"{name} writes again");
        }
        Check();
    }

    private void Check() => Assert.True(violations.Count == 0, violations.FirstOrDefault());

    private Task ServeAsync(string node, int number)
    {
        Cluster.ServicesOf(node).GetRequiredService<ActorRegistry>().Get<Customer>().Tell($"customer-{number % 40}");
        return Task.CompletedTask;
    }

    private void Configure(IHostApplicationBuilder app, char node) => app.Services.AddPaxos().AddAkka("app", (akka, services) =>
        ClusterNode.Configure(akka, node, "unused", new(4053), "d", new Store(this, services.GetRequiredService<TimeProvider>())));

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
