using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;
using Paxos.Actors.Registers;
using Paxos.Hosting;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;

namespace Paxos.TestKit.Tests.Flags;

[Trait("Tier", "ci")]
public sealed class FirstLoadSpec
{
    [Theory]
    [InlineData("a", false)]
    [InlineData("a", true)]
    [InlineData("client", false)]
    public Task An_app_runs_nothing_until_its_first_load(string name, bool concurrently) => VirtualTime.RunAsync(async () =>
    {
        var app = new FlagApp { StartsConcurrently = concurrently };
        await using var cluster = await StartWithoutQuorumAsync(name, app.Configure);
        Assert.Empty(app.Seen);
        Assert.Contains(cluster.LogOf(name), line => $"{line.Message}".Contains("registers 'app/'. ", StringComparison.Ordinal));
        var health = cluster.ServicesOf(name).GetRequiredService<HealthCheckService>();
        var failed = (await health.CheckHealthAsync()).Entries.Where(check => check.Value.Status < HealthStatus.Healthy);
        Assert.Equal(["paxos.configuration", "paxos.ready"], failed.Select(check => check.Key).Order());

        cluster.Start("b");
        await cluster.UntilAsync(() => app.Seen.Count == 3, "the services have started");
        Assert.Equal([("actor", 1, 1), ("constructor", 1, 1), ("starting", 1, 1)], app.Seen.Order());
        await cluster.UntilAsync(async () => (await health.CheckHealthAsync()).Status == HealthStatus.Healthy, "the app is ready");
    });

    [Theory]
    [InlineData("a")]
    [InlineData("client")]
    public Task An_app_stops_in_order_while_it_waits(string name) => VirtualTime.RunAsync(async () =>
    {
        var app = new FlagApp();
        await using var cluster = await StartWithoutQuorumAsync(name, app.Configure);
        var system = cluster.System(name);
        await cluster.StopAsync(name);
        Assert.True(system.WhenTerminated.IsCompleted);
        Assert.Empty(app.Seen);
    });

    [Fact]
    public Task Options_that_were_read_before_the_first_load_are_not_kept() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartWithoutQuorumAsync("a", app =>
        {
            FlagApp.AddPaxos(app.AddPaxosConfiguration("app/"));
            app.Services.Configure<Pair>(pair => pair.Left = app.Configuration["left"]?.Length ?? 0);
        });
        var options = cluster.ServicesOf("a").GetRequiredService<IOptions<Pair>>();
        Assert.Equal((0, 0), (options.Value.Left, FlagApp.PairOf(cluster, "a").Left));
        cluster.Start("b");
        cluster.Start("c");
        await cluster.ReadyAsync();
        Assert.Equal((1, 1), (options.Value.Left, FlagApp.PairOf(cluster, "a").Left));
        Assert.Same(options.Value, options.Value);
    });

    [Fact]
    public Task No_reload_is_signalled_before_all_prefixes_are_loaded() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartWithoutQuorumAsync("a", app =>
        {
            FlagApp.AddPaxos(app.AddPaxosConfiguration("app/left", "App:Left").AddPaxosConfiguration("app/right", "App:Right"));
            app.Services.AddOptions<Pair>().BindConfiguration("App");
        });
        List<(int, int)> seen = [];
        var monitor = cluster.ServicesOf("a").GetRequiredService<IOptionsMonitor<Pair>>();
        using var callback = monitor.OnChange(pair => seen.Add((pair.Left, pair.Right)));
        cluster.Start("b");
        cluster.Start("c");
        await cluster.ReadyAsync();
        Assert.Equal([(1, 1)], seen);
    });

    [Theory]
    [InlineData("0", "on start")]
    [InlineData("many", "on start")]
    [InlineData("{ \"left\": 1,", "on start")]
    [InlineData("0", "on start, before the source is added")]
    [InlineData("0", "in a constructor")]
    [InlineData("0", "by an exception, without a change token")]
    public Task Invalid_options_leave_the_node_running_for_the_correction(string value, string check) =>
        VirtualTime.RunAsync(() => CorrectAsync(value, check));

    [Fact]
    public Task The_kit_returns_an_app_that_waits_for_a_register() => VirtualTime.RunAsync(async () =>
    {
        var app = new FlagApp();
        await using var cluster = await HostedCluster.StartAsync(nodes: 3, app.Configure);
        await cluster.StartAppAsync("client", app.Configure);
        Assert.Empty(app.Seen);

        await FlagApp.SetPairAsync(cluster["a"].Registers, 1);

        await cluster.ReadyAsync();
        await cluster.UntilAsync(() => app.Seen.Count(seen => seen == ("constructor", 1, 1)) == 4, "all services have started");
    });

    [Fact]
    public Task Options_of_another_section_are_created_once_and_only_when_asked_for() => VirtualTime.RunAsync(async () =>
    {
        var creations = 0;
        await using var cluster = await StartWithoutQuorumAsync("a", app =>
        {
            FlagApp.AddPaxos(app.AddPaxosConfiguration("app/", "App"));
            app.Services.AddOptions<Pair>().BindConfiguration("Mail").Configure(_ => creations++);
        });
        var options = cluster.ServicesOf("a").GetRequiredService<IOptions<Pair>>();
        options.Value.Left = 7;

        cluster.Start("b");
        cluster.Start("c");
        await cluster.ReadyAsync();

        Assert.Equal((7, 1), (options.Value.Left, creations));
    });

    [Fact]
    public async Task No_service_or_snapshot_of_options_has_a_default_or_half_a_transaction_through_any_fault()
    {
        var restarts = 0;
        await VirtualTime.RunAsync(seeds: 4, async () =>
        {
            var app = new FlagApp();
            await using var cluster = await HostedCluster.StartAsync(nodes: 3, FlagApp.AddPaxos);
            await FlagApp.SetPairAsync(cluster["a"].Registers, 1);
            foreach (var node in cluster.Names)
                await cluster.DeployAsync(node, app.Configure);
            await cluster.ReadyAsync();
            await cluster.StartAppAsync("client", app.Configure);
            string[] all = [.. cluster.Names, "client"];

            await cluster.ExploreAsync(FaultKinds.All, TimeSpan.FromSeconds(30), ReadAndWriteAsync, on: all);

            await cluster.ReadyAsync();
            await FlagApp.SetPairAsync(cluster["a"].Registers, int.MaxValue);
            await cluster.UntilAsync(() => all.All(name => FlagApp.PairOf(cluster, name).Left == int.MaxValue), "all have the last values");
            Assert.All(app.Seen, seen => Assert.True(seen.Left > 0 && seen.Left == seen.Right, $"{seen}"));
            Assert.Contains(app.Seen, seen => seen is ("snapshot", > 1, _));
            if (app.Seen.Exists(seen => seen is ("constructor", > 1, _)))
                restarts++;

            async Task ReadAndWriteAsync(string name, int number)
            {
                using var scope = cluster.ServicesOf(name).CreateScope();
                app.Note("snapshot", scope.ServiceProvider.GetRequiredService<IOptionsSnapshot<Pair>>().Value);
                await FlagApp.SetPairAsync(scope.ServiceProvider.GetRequiredService<IRegisterStore>(), number + 2);
            }
        });
        Assert.NotEqual(0, restarts);
    }

    private static async Task CorrectAsync(string value, string check)
    {
        var app = new FlagApp { ValidatesOnStart = check == "on start" };
        var reason = value == "0" ? "waits for valid options" : "waits for a good value. The register 'app/left'";
        await using var cluster = await HostedCluster.StartAsync(nodes: 1, FlagApp.AddPaxos);
        await FlagApp.SetAsync(cluster, "app/left", value);
        await cluster.DeployAsync("a", builder =>
        {
            if (check == "on start, before the source is added")
                builder.Services.AddOptions<Pair>().ValidateOnStart();
            if (check == "by an exception, without a change token")
                builder.Services.AddOptions<Pair>("own").Validate(_ => builder.Configuration["App:right"]!.Length > 0).ValidateOnStart();
            app.Configure(builder);
        });
        await cluster.UntilAsync(
            () => cluster.LogOf("a").Any(line => $"{line.Message}".Contains(reason, StringComparison.Ordinal)),
            "the app logs the reason");
        Assert.Empty(app.Seen);
        await FlagApp.SetPairAsync(cluster["a"].Registers, 2);
        await cluster.ReadyAsync();
        Assert.Contains(("constructor", 2, 2), app.Seen);
    }

    private static async Task<SimulatedCluster> StartWithoutQuorumAsync(string name, Action<IHostApplicationBuilder> release)
    {
        var cluster = await HostedCluster.StartAsync(nodes: 3, FlagApp.AddPaxos);
        await cluster.StartAppAsync("client", FlagApp.AddPaxos);
        await FlagApp.SetPairAsync(cluster["a"].Registers, 1);
        await cluster.CrashAsync("b");
        await cluster.CrashAsync("c");
        await cluster.DeployAsync(name, release);
        await Task.Delay(TimeSpan.FromSeconds(20));
        return cluster;
    }
}
