using System.Collections.Concurrent;
using System.Diagnostics;
using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Coordination;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Paxos.Actors;
using Paxos.Actors.Monitoring;
using Paxos.Coordination;

namespace Paxos.Hosting.Tests;

[CollectionDefinition(nameof(ClusterRoleSpec), DisableParallelization = true)]
public sealed class ClusterRoleSpecRunsAlone;

/// <summary>An Akka.Cluster app whose nodes all have the same settings of Paxos, and compete for one lease.</summary>
[Trait("Tier", "ci")]
[Collection(nameof(ClusterRoleSpec))]
public sealed class ClusterRoleSpec : IAsyncLifetime
{
    private const string Role = "consensus";

    // Nine actor systems share a busy machine, which must not make them give up on each other.
    private const string Patient = """
        akka.cluster.failure-detector.acceptable-heartbeat-pause = 60s
        akka.coordinated-shutdown.default-phase-timeout = 60s
        akka.cluster { gossip-interval = 200ms, leader-actions-interval = 200ms }
        paxos.hearing.patience = 20
        paxos.found-after = 1s
        """;

    private static readonly TimeSpan Bound = TimeSpan.FromMinutes(3);

    private readonly TemporaryDirectory directory = new();
    private readonly int[] ports = FreePorts.Take(9);
    private readonly ConcurrentDictionary<string, App> apps = [];
    private readonly ConcurrentDictionary<ulong, string> holders = [];

    // If set, only these nodes ask for the lease.
    private volatile Func<string, bool>? mayAsk;

    // This node does not release the lease.
    private volatile string? keeper;

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(apps.Keys.Select(StopAsync));
        directory.Dispose();
    }

    [Fact]
    public async Task The_app_grows_to_nine_nodes_and_its_voters_leave_and_the_lease_never_has_two_holders()
    {
        for (var number = 0; number < 3; number++)
            await StartAsync(number, [Role]);
        await HealedAsync(learners: 0);
        for (var number = 3; number < 9; number++)
            await StartAsync(number, number < 7 ? [Role] : []);
        await HealedAsync(learners: 2);

        // Voters, learners, the two nodes that stand by and the two clients all get the lease.
        mayAsk = name => !holders.Values.Contains(name);
        await UntilAsync(() => holders.Values.Distinct().Count() == 9);
        Assert.Null(apps["n8"].Status);
        Assert.False(Directory.Exists(directory["n8"]));
        Assert.IsType<PaxosClient>(apps["n0"].Host.Services.GetRequiredService<IPaxos>());
        foreach (var app in apps.Values)
            await UntilAsync(app.IsHealthyAsync);

        // A client keeps the lease while a voter leaves. In the last round, the voter holds the lease, and leaves without releasing it.
        foreach (var learners in new[] { 2, 2, 1, 0 })
        {
            var voter = $"{apps.Values.Select(app => app.Status?.Groups[0]).MaxBy(group => group?.Epoch)!.Voters[0].Id}";
            var holder = keeper = learners > 0 ? "n8" : voter;
            mayAsk = name => name == holder;
            await UntilAsync(apps[holder].Lease.CheckLease);
            mayAsk = null;
            await StopAsync(voter);
            await HealedAsync(learners);
        }
        await StopAsync("n7");
        await StopAsync("n8");
        await HealedAsync(learners: 0);
        Assert.Equal(3, apps.Count);
    }

    [Fact]
    public async Task A_node_that_has_lost_its_disk_is_healthy_only_when_it_votes_again()
    {
        for (var number = 0; number < 3; number++)
            await StartAsync(number, [Role]);
        await HealedAsync(learners: 0);
        await StopAsync("n2");
        Directory.Delete(directory["n2"], recursive: true);

        await StartAsync(2, [Role]);
        await UntilAsync(apps["n2"].IsHealthyAsync);

        var status = apps["n2"].Status!;
        Assert.Contains(status.Groups[0].Voters, voter => voter.Incarnation == status.Incarnation);
    }

    private async Task HealedAsync(int learners)
    {
        await UntilAsync(() => apps.Values.Count(app =>
            app.Status is { IsReady: true, HasSettled: true, Groups: [{ Voters.Count: 3 } group, ..] }
            && group.Learners.Count == learners
            && group.Voters.Concat(group.Learners).All(member => apps.ContainsKey($"{member.Id}"))) == 3 + learners);
        keeper = null;
        var grants = holders.Count;
        await UntilAsync(() => holders.Count > grants + 3);
    }

    private async Task CompeteAsync(string name, App app)
    {
        while (apps.ContainsKey(name))
        {
            try
            {
                if (mayAsk?.Invoke(name) != false && await app.Lease.Acquire() && app.Lease.FencingToken is { } token)
                {
                    Assert.Equal(name, holders.GetOrAdd(token, name));
                    // Holds the lease for a moment, so that a second holder could overlap with this one.
                    await Task.Delay(20, Ct);
                    // If this node has the token before and after it looks at the others, it had the lease meanwhile.
                    var rivals = apps.Values.Count(other => other != app && other.Lease.CheckLease());
                    var highest = holders.Keys.Max();
                    Assert.True(app.Lease.FencingToken != token || (rivals == 0 && highest == token), $"{name} is not the only holder.");
                }
                if (name != keeper)
                    await app.Lease.Release();
            }
            catch (LeaseException)
            {
                // The cluster has not formed yet, or elects a leader.
            }
            // A random pause gives the other nodes their turn.
            await Task.Delay(Random.Shared.Next(300), Ct);
        }
    }

    private async Task StartAsync(int number, string[] roles)
    {
        var name = $"n{number}";
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddHealthChecks();
        builder.Services.AddPaxos().AddAkka("shop", akka => akka
            .AddHocon(Patient, HoconAddMode.Prepend)
            .WithRemoting("127.0.0.1", ports[number])
            .WithPaxos(options =>
            {
                options.Node = name;
                options.DataDirectory = directory[name];
                options.ClusterRole = Role;
                options.Founders = ["n0", "n1", "n2"];
                options.Healing = new() { EvictAfter = TimeSpan.FromSeconds(5), StableAfter = TimeSpan.FromSeconds(1) };
            })
            .WithPaxosLease(lease => lease.HeartbeatTimeout = TimeSpan.FromSeconds(8))
            .WithPaxosReadinessCheck()
            .WithClustering(new ClusterOptions { Roles = roles, SeedNodes = [$"akka.tcp://shop@127.0.0.1:{ports[0]}"] }));
        var host = builder.Build();
        await host.StartAsync(Ct);
        var system = host.Services.GetRequiredService<ActorSystem>();
        var lease = (PaxosLease)LeaseProvider.Get(system).GetLease("report", "akka.coordination.lease.paxos", name);
        var app = apps[name] = new App(host, PaxosByRole.For(system).Node, lease);
        app.Competing = CompeteAsync(name, app);
    }

    private async Task StopAsync(string name)
    {
        apps.TryRemove(name, out var app);
        using var host = app!.Host;
        await app.Competing.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await host.StopAsync(CancellationToken.None);
        await app.Competing;
    }

    private Task UntilAsync(Func<bool> condition) => UntilAsync(() => Task.FromResult(condition()));

    private async Task UntilAsync(Func<Task<bool>> condition)
    {
        // The status has no event for a change, so this loop polls it.
        for (var waited = Stopwatch.StartNew(); !await condition(); await Task.Delay(50, Ct))
        {
            await Task.WhenAll(apps.Values.Select(app => app.Competing).Where(task => task.IsFaulted));
            if (waited.Elapsed > Bound)
                Assert.Fail(string.Join('\n', apps.Select(app => $"{app.Key}: {app.Value.Status?.Missing} {string.Join(' ', app.Value.Status?.Healing?.Waits ?? [])}")));
        }
    }

    private sealed record App(IHost Host, PaxosExtension? Node, PaxosLease Lease)
    {
        public Task Competing { get; set; } = Task.CompletedTask;

        public NodeStatus? Status => Node?.Status;

        public async Task<bool> IsHealthyAsync() =>
            (await Host.Services.GetRequiredService<HealthCheckService>().CheckHealthAsync(Ct)).Status == HealthStatus.Healthy;
    }
}
