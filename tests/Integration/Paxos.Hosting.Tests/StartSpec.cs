using Akka.Actor;
using Akka.Cluster.Hosting;
using Akka.Hosting;
using Akka.Persistence.Sql.Config;
using Akka.Remote.Hosting;
using LinqToDB;
using Microsoft.Data.Sqlite;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Diagnostics.HealthChecks;
using Microsoft.Extensions.Hosting;
using Paxos.Actors;
using Paxos.Actors.Exceptions;

namespace Paxos.Hosting.Tests;

/// <summary>A single node, a start that waits, and an app that has a journal of its own.</summary>
public sealed class StartSpec : IDisposable
{
    private readonly TemporaryDirectory directory = new();
    private readonly List<int> ports = [.. FreePorts.Take(3)];

    private static CancellationToken Ct => TestContext.Current.CancellationToken;

    public void Dispose() => directory.Dispose();

    [Fact]
    public async Task A_single_node_ignores_its_addresses_and_keeps_its_data()
    {
        foreach (var expected in (string?[])[null, "on"])
        {
            using var host = Build(
                set => (set.SingleNode, set.Join, set.ClusterRole) = (true, true, "paxos"),
                akka => akka.WithRemoting("0.0.0.0", ports[0], publicHostname: "example.com"));
            await host.StartAsync(Ct);
            var system = (ExtendedActorSystem)host.Services.GetRequiredService<ActorSystem>();
            Assert.Equal(("127.0.0.1", "SleepingScheduler"), (system.Provider.DefaultAddress.Host, system.Scheduler.GetType().Name));
            Assert.NotEqual(ports[0], system.Provider.DefaultAddress.Port);
            Assert.Equal(expected, await SwitchOnAsync(host));
        }
    }

    [Theory]
    [InlineData("127.0.0.1", null, null)]
    [InlineData("localhost", null, null)]
    [InlineData("127.0.0.1", false, true)]
    public async Task A_host_that_waits_until_ready_starts_on_loopback_or_with_an_order(string address, bool? bootstrap, bool? init)
    {
        var members = new Dictionary<string, string> { ["a"] = $"{address}:{ports[0]}" };
        using var host = Build(
            options => (options.Members, options.Bootstrap, options.Init) = (members, bootstrap, init),
            akka => akka.AddHocon("paxos.found-after = 1ms", HoconAddMode.Prepend));

        await host.StartAsync(Ct);

        Assert.Null(await SwitchOnAsync(host));
    }

    [Fact]
    public async Task A_single_node_is_also_an_Akka_cluster_of_its_own()
    {
        using var host = Build(
            options => options.SingleNode = true,
            akka => akka.WithRemoting("127.0.0.1", ports[0])
                .WithClustering(new() { SeedNodes = [$"akka.tcp://app@127.0.0.1:{ports[0]}"] }));
        await host.StartAsync(Ct);
        var isUp = new TaskCompletionSource();
        Akka.Cluster.Cluster.Get(host.Services.GetRequiredService<ActorSystem>()).RegisterOnMemberUp(isUp.SetResult);
        await isUp.Task.WaitAsync(TimeSpan.FromMinutes(1), Ct);
        await host.StopAsync(Ct);
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task A_single_node_refuses_the_directory_of_a_larger_cluster()
    {
        await RunPairAsync(null);
        using var single = Build(options => options.SingleNode = true);
        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => single.StartAsync(Ct));
        Assert.Contains("belongs to a cluster with the members", refusal.Message, StringComparison.Ordinal);
        await single.Services.GetRequiredService<ActorSystem>().Terminate();
        await RunPairAsync("on");

        async Task RunPairAsync(string? expected)
        {
            using IHost a = Build(), b = Build(options => (options.Node, options.DataDirectory) = ("b", directory["b"]));
            await Task.WhenAll(a.StartAsync(Ct), b.StartAsync(Ct));
            Assert.Equal(expected, await SwitchOnAsync(a));
            await b.StopAsync(Ct);
        }
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task A_start_does_not_wait_for_a_machine_that_the_others_lack()
    {
        using var b = Build(options => (options.Node, options.DataDirectory) = ("b", directory["b"]));
        using (var before = Build())
        {
            await Task.WhenAll(before.StartAsync(Ct), b.StartAsync(Ct));
            await before.StopAsync(Ct);
        }
        var release = PaxosSetup.Empty.WithMachine("echo", () => new Echo());
        using var a = Build(options => options.Setup = release);

        await a.StartAsync(Ct);

        Assert.False(a.Services.GetRequiredService<PaxosExtension>().Status.IsReady);
        var probe = new AkkaHealthCheckContext(a.Services.GetRequiredService<ActorSystem>());
        Assert.Equal("The node serves calls.", (await new PaxosReadinessCheck().CheckHealthAsync(probe, Ct)).Description);
        await Task.WhenAll(a.StopAsync(Ct), b.StopAsync(Ct));
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task A_full_voter_starts_and_fails_its_readiness_check()
    {
        var members = Enumerable.Range(0, 3).ToDictionary(i => $"{"abc"[i]}", i => $"127.0.0.1:{ports[i]}");
        using IHost a = Member("a", reserve: 1), b = Member("b", reserve: 1), c = Member("c", reserve: 1L << 50);

        await Task.WhenAll(a.StartAsync(Ct), b.StartAsync(Ct), c.StartAsync(Ct));

        var node = c.Services.GetRequiredService<PaxosExtension>();
        using var bound = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50));
        while (node.Status.Missing?.Contains("This voter has reached", StringComparison.Ordinal) != true)
            await timer.WaitForNextTickAsync(bound.Token);
        await node.ReadyAsync(bound.Token);
        var system = c.Services.GetRequiredService<ActorSystem>();
        var probe = new AkkaHealthCheckContext(system) { Registration = new("ready", _ => null!, HealthStatus.Degraded, []) };
        var result = await new PaxosReadinessCheck().CheckHealthAsync(probe, Ct);
        Assert.Equal(HealthStatus.Degraded, result.Status);
        Assert.Contains("disk reserve", result.Description, StringComparison.Ordinal);
        await Task.WhenAll(a.StopAsync(Ct), b.StopAsync(Ct), c.StopAsync(Ct));

        IHost Member(string name, long reserve) => Build(
            options => (options.Node, options.DataDirectory, options.Members) = (name, directory[name], members),
            akka => akka.AddHocon($"paxos.decisions.disk-reserve-bytes = {reserve}", HoconAddMode.Prepend));
    }

    [Theory]
    [InlineData("", true)]
    [InlineData("app", false)]
    [Trait("Tier", "ci")]
    public async Task A_data_directory_inside_the_content_root_is_logged(string root, bool isInside)
    {
        using var host = Build(options => options.SingleNode = true);
        await host.StartAsync(Ct);
        host.Services.GetRequiredService<IHostEnvironment>().ContentRootPath = directory[root];
        var system = host.Services.GetRequiredService<ActorSystem>();
        using var inbox = Inbox.Create(system);
        system.EventStream.Subscribe(inbox.Receiver, typeof(Akka.Event.Info));

        SpeedAdvice.Log(system);

        inbox.Receiver.Tell("end");
        var lines = new List<string>();
        while (await inbox.ReceiveAsync(TimeSpan.FromMinutes(1)) is Akka.Event.Info line)
            lines.Add($"{line.Message}");
        Assert.Equal(isInside, lines.Exists(line => line.Contains("content root", StringComparison.Ordinal)));
        await host.StopAsync(Ct);
    }

    [Fact]
    public async Task A_member_of_a_cluster_refuses_the_directory_of_a_single_node()
    {
        using (var single = Build(options => options.SingleNode = true))
        {
            await single.StartAsync(Ct);
            await SwitchOnAsync(single);
        }
        using var member = Build();
        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => member.StartAsync(Ct));
        Assert.Contains("would stay a cluster of its own", $"{refusal}", StringComparison.Ordinal);
    }

    [Fact]
    public async Task Temporary_data_is_only_for_a_single_node()
    {
        using var host = Build(options => options.TemporaryData = true);
        var refusal = await Assert.ThrowsAnyAsync<Exception>(() => host.StartAsync(Ct));
        Assert.Contains("must not forget its votes", $"{refusal}", StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Tier", "ci")]
    public async Task A_start_without_a_quorum_ends_with_the_hosts_timeout()
    {
        using var host = Build(startupTimeout: TimeSpan.FromSeconds(1));
        var failure = await Assert.ThrowsAnyAsync<Exception>(() => host.StartAsync(Ct));
        Assert.Contains("The node is not ready", $"{failure}", StringComparison.Ordinal);
        await host.Services.GetRequiredService<ActorSystem>().Terminate();
    }

    [Fact]
    public async Task The_apps_data_options_do_not_move_the_journal_and_moved_records_come_back()
    {
        var (app, journal) = (directory["app.db"], Path.Combine(directory["a"], "journal.db"));
        Assert.Null(await RunAsync());
        Assert.False(File.Exists(app));
        Assert.Equal("on", await RunAsync());

        // An earlier version has left the files like this.
        File.Copy(journal, app);
        Execute("DELETE FROM journal");
        var refusal = (await Assert.ThrowsAnyAsync<Exception>(RunAsync)).GetBaseException();
        var incarnation = Assert.IsType<PaxosConfigurationException>(refusal).Message.Split("contains '")[1].Split('\'')[0];
        var manual = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs/operations/upgrade.md"), Ct);
        Execute(manual.Split("```sql")[1].Split("```")[0].Replace("app.db", app).Replace("INCARNATION", incarnation));
        Assert.Equal("on", await RunAsync());

        async Task<string?> RunAsync()
        {
            var own = new DataOptionsSetup(new DataOptions().UseConnectionString(ProviderName.SQLiteMS, $"Data Source={app}"));
            using var host = Build(options => (options.SingleNode, options.Journal) = (true, PaxosJournal.Sql), akka => akka.AddSetup(own));
            await host.StartAsync(Ct);
            return await SwitchOnAsync(host);
        }

        void Execute(string sql)
        {
            using var connection = new SqliteConnection($"Data Source={journal};Pooling=False");
            connection.Open();
            using var command = new SqliteCommand(sql, connection);
            command.ExecuteNonQuery();
        }
    }

    // Returns the earlier value, and stops the host.
    private static async Task<string?> SwitchOnAsync(IHost host)
    {
        var lamp = host.Services.GetRequiredService<IPaxos>().Register<string>("lamp");
        var before = await lamp.ReadAsync(Ct);
        await lamp.WriteAsync("on", Ct);
        await host.StopAsync(Ct);
        return before?.Value;
    }

    private IHost Build(Action<PaxosOptions>? change = null, Action<AkkaConfigurationBuilder>? more = null, TimeSpan? startupTimeout = null)
    {
        var members = new Dictionary<string, string> { ["a"] = $"127.0.0.1:{ports[0]}", ["b"] = $"127.0.0.1:{ports[1]}" };
        var options = new PaxosOptions { Node = "a", Members = members, Bootstrap = true, WaitUntilReady = true };
        options.DataDirectory = directory["a"];
        change?.Invoke(options);
        var builder = Host.CreateEmptyApplicationBuilder(new() { EnvironmentName = Environments.Development });
        builder.Services.Configure<HostOptions>(host => host.StartupTimeout = startupTimeout ?? TimeSpan.FromMinutes(2));
        builder.Services.AddPaxos().AddAkka("app", akka =>
        {
            akka.WithPaxos(options);
            more?.Invoke(akka);
        });
        return builder.Build();
    }

    private sealed class Echo : Actors.StateMachines.StateMachine<int, int>
    {
        public override int Apply(int command, in Protocol.Log.Context context) => command;

        public override Action<Stream> Freeze() => _ => { };

        public override void Restore(Stream snapshot) { }
    }
}
