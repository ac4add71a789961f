using Akka;
using Akka.Actor;
using Akka.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Paxos.Actors;
using Paxos.Actors.Monitoring;

namespace Paxos.Hosting.Tests;

/// <summary>Three apps that form a cluster, and one that calls it.</summary>
public sealed class ThreeNodesSpec : IAsyncLifetime
{
    // On a busy machine, a handover takes longer than a shutdown waits by default.
    private const string Patient = """
        paxos.election.hand-over-within = 60s
        paxos.hearing.patience = 50
        akka.coordinated-shutdown.phases.before-cluster-shutdown.timeout = 70s
        """;

    private static readonly string[] Names = ["a", "b", "c"];

    private readonly TemporaryDirectory directory = new();
    private readonly Dictionary<string, string> members =
        Names.Zip(FreePorts.Take(Names.Length), (name, port) => (name, $"127.0.0.1:{port}")).ToDictionary();
    private readonly Dictionary<string, IHost> apps = [];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(apps.Values.Select(app => app.StopAsync(CancellationToken.None)));
        foreach (var app in apps.Values)
            app.Dispose();
        directory.Dispose();
    }

    [Fact]
    public async Task Apps_form_a_cluster_and_another_app_calls_it()
    {
        await Task.WhenAll(Names.Select(StartNodeAsync));
        await Task.WhenAll(Names.Select(name => Node(name).ReadyAsync(Ct)));
        await Node("a").Register<string>("lamp").WriteAsync("on", Ct);

        var client = await StartAsync("client", akka => akka.WithPaxosClient(options =>
        {
            options.System = "orders";
            options.Contacts = [.. members.Values];
        }));
        var paxos = client.GetRequiredService<IPaxos>();
        Assert.Same(client.GetRequiredService<PaxosClient>(), paxos);
        Assert.Equal("on", (await paxos.Register<string>("lamp").ReadAsync(ct: Ct))?.Value);
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task An_app_that_stops_first_lets_another_node_lead()
    {
        await Task.WhenAll(Names.Select(StartNodeAsync));
        await Task.WhenAll(Names.Select(name => Node(name).ReadyAsync(Ct)));
        var leader = await LeaderAsync();
        var next = "";
        var shutdown = CoordinatedShutdown.Get(apps[leader].Services.GetRequiredService<ActorSystem>());
        shutdown.AddTask(CoordinatedShutdown.PhaseClusterLeave, "look", () =>
        {
            next = Node(leader).Status.Groups[0].Leader.ToString();
            return Task.FromResult(Done.Instance);
        });
        await apps[leader].StopAsync(Ct);
        Assert.Contains(next, Names.Where(name => name != leader));
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task A_node_without_a_majority_is_not_ready_but_alive()
    {
        var services = await StartNodeAsync("a");
        // On a busy machine, reading the journal takes longer than the check waits.
        while (Node("a").Status.State == NodeState.Recovering)
            await Task.Delay(10, Ct);
        var checks = services.GetRequiredService<HealthCheckService>();
        var report = await checks.CheckHealthAsync(Ct);
        Assert.Equal(HealthStatus.Unhealthy, report.Entries["paxos.ready"].Status);
        Assert.StartsWith("Node a takes no part yet. Waiting for b", report.Entries["paxos.ready"].Description);
        Assert.Equal(HealthStatus.Healthy, report.Entries["akka.actorsystem"].Status);
        Assert.Equal(HealthStatus.Healthy, report.Entries["paxos.live"].Status);
    }

    [Fact]
    public async Task An_app_with_a_wrong_setting_does_not_start()
    {
        var wrong = await Assert.ThrowsAnyAsync<Exception>(() => StartAsync("a", akka => akka.WithPaxos(new PaxosOptions())));
        Assert.Contains("The setting paxos.node is not set.", wrong.ToString(), StringComparison.Ordinal);
    }

    private PaxosExtension Node(string name) => apps[name].Services.GetRequiredService<PaxosExtension>();

    // The first leader may be replaced until all nodes know that they hear each other.
    private async Task<string> LeaderAsync()
    {
        while (true)
        {
            var statuses = Names.Select(name => Node(name).Status).ToArray();
            if (statuses.SelectMany(status => status.Peers).All(peer => peer.Hears?.Count == Names.Length - 1)
                && statuses.Select(status => status.Groups[0].Leader).Distinct().ToArray() is [{ } leader])
            {
                return leader.ToString();
            }
            // The status has no event for a change, so this loop polls it.
            await Task.Delay(10, Ct);
        }
    }

    private Task<IServiceProvider> StartNodeAsync(string name) => StartAsync(name, akka => akka
        .AddHocon(Patient, HoconAddMode.Prepend)
        .WithPaxos(options =>
        {
            options.Node = name;
            options.Members = members;
            options.Bootstrap = true;
            options.DataDirectory = directory[name];
        })
        .WithPaxosReadinessCheck()
        .WithActorSystemLivenessCheck());

    private async Task<IServiceProvider> StartAsync(string name, Action<AkkaConfigurationBuilder> configure)
    {
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddPaxos().AddAkka("orders", configure).AddHealthChecks();
        builder.Logging.SetMinimumLevel(LogLevel.Warning);
        var app = builder.Build();
        lock (apps)
            apps.Add(name, app);
        await app.StartAsync(Ct);
        return app.Services;
    }
}
