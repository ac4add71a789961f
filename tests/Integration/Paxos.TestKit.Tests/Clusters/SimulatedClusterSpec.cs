using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Coordination;
using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Tests.Clusters;

public sealed class SimulatedClusterSpec
{
    [Theory]
    [InlineData("paxos.sqlite-journal")]
    [InlineData("paxos.journal")]
    [Trait("Tier", "ci")]
    public Task What_was_acknowledged_survives_a_power_loss_of_all_nodes(string journal) => VirtualTime.RunAsync(seeds: 3, async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(settings: $"paxos.journal-plugin = \"{journal}\"\npaxos.log.snapshot-every-slots = 10");
        for (var i = 1; i <= 25; i++)
            await cluster["a"].Register<int>("n").WriteAsync(i);

        await Task.WhenAll(cluster.Names.Select(cluster.LosePowerAsync));
        foreach (var node in cluster.Names)
            cluster.Start(node);
        await cluster.ReadyAsync();

        Assert.Equal(25, (await cluster["b"].Register<int>("n").ReadAsync())!.Value);
    });

    [Fact]
    public Task A_node_that_has_joined_restarts() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        cluster.Join("d");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(3));
        await cluster["a"].Members.AddAsync("d");
        await cluster.ReadyAsync();

        await cluster.RestartAsync("d");

        await cluster.ReadyAsync();
        Assert.Equal("blue", await cluster["d"].DecideAsync("color", "blue"));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task An_app_follows_the_leader_and_loses_its_lock_if_it_is_cut_off() => VirtualTime.RunAsync(seeds: 3, async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync();
        var app = cluster.StartApp();
        var held = await app.Lock("job").AcquireAsync();

        await cluster.CrashAsync(await cluster.LeaderAsync());
        await app.Registers.WriteAsync("color", "blue"u8.ToArray(), idempotencyKey: "paint");
        await VirtualTime.DelayAsync(TimeSpan.FromMinutes(1));
        Assert.True(held.IsHeld);

        cluster.Network.Isolate("app");
        var next = await cluster[cluster.Up[0]].Lock("job").AcquireAsync();

        Assert.True(held.Lost.IsCancellationRequested);
        Assert.True(next.Token > held.Token);
    });

    [Fact]
    public Task A_paused_holder_loses_its_lock_and_is_told_when_it_resumes() => VirtualTime.RunAsync(seeds: 2, async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync();
        var held = await cluster["a"].Lock("job").AcquireAsync();
        var timer = Task.Delay(TimeSpan.FromSeconds(1), cluster.ClockOf("a"));

        cluster.Pause("a");
        var next = await cluster["b"].Lock("job").AcquireAsync();

        Assert.True(next.Token > held.Token);
        Assert.False(held.IsHeld);
        Assert.False(held.Lost.IsCancellationRequested);
        Assert.False(timer.IsCompleted);
        Assert.Contains("a", cluster.Up);
        Assert.StartsWith("a: paused; ", cluster.ToString(), StringComparison.Ordinal);

        cluster.Resume("a");
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(1));

        Assert.True(held.Lost.IsCancellationRequested);
        Assert.True(timer.IsCompleted);
        await cluster.ReadyAsync();
        Assert.Null(await cluster["a"].Lock("job").TryAcquireAsync());
    });

    [Fact]
    public Task A_drift_changes_the_clocks_and_timers_of_one_node_also_after_a_restart() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 2);
        cluster.Drift("a", 2);
        await AssertRateAsync("a", 2);
        await AssertRateAsync("b", 1);
        await cluster.RestartAsync("a");
        await AssertRateAsync("a", 2);

        async Task AssertRateAsync(string node, int rate)
        {
            var (clock, delay) = (cluster.ClockOf(node), TimeSpan.FromSeconds(2));
            var (start, timestamp, wall) = (VirtualTime.Elapsed, clock.GetTimestamp(), clock.GetUtcNow());
            await Task.Delay(delay, clock);
            Assert.Equal((delay / rate, delay, delay), (VirtualTime.Elapsed - start, clock.GetElapsedTime(timestamp), clock.GetUtcNow() - wall));

            var scheduled = new TaskCompletionSource();
            cluster.System(node).Scheduler.Advanced.ScheduleOnce(delay, scheduled.SetResult);
            await scheduled.Task;
            Assert.Equal(2 * delay / rate, VirtualTime.Elapsed - start);
        }
    });

    [Fact]
    public Task A_shift_changes_only_the_wall_clock_and_ends_no_lock() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        var held = await cluster["a"].Lock("job").AcquireAsync();
        var (day, timestamp) = (TimeSpan.FromDays(1), cluster.ClockOf("a").GetTimestamp());

        cluster.ShiftWallClock("a", day);

        Assert.Equal(VirtualTime.Clock.GetUtcNow() + day, cluster.ClockOf("a").GetUtcNow());
        Assert.Equal(timestamp, cluster.ClockOf("a").GetTimestamp());
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));
        Assert.True(held.IsHeld);
        Assert.Null(await cluster["a"].Lock("job").TryAcquireAsync());
        await cluster.RestartAsync("a");
        Assert.Equal(VirtualTime.Clock.GetUtcNow() + day, cluster.ClockOf("a").GetUtcNow());
    });

    [Fact]
    public Task A_restored_node_has_the_data_of_the_backup() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        await cluster["a"].Register<int>("n").WriteAsync(1);
        using var backup = new MemoryStream();
        await cluster["a"].BackupAsync(backup);
        var newest = await cluster["a"].Register<int>("n").WriteAsync(2);
        await cluster.CrashAsync("a");
        cluster.Wipe("a");

        await RestoreAsync(cluster, backup.ToArray());
        await cluster.LosePowerAsync("a");
        cluster.Start("a");
        await cluster.ReadyAsync();

        Assert.Equal(1, (await cluster["a"].Register<int>("n").ReadAsync())!.Value);
        Assert.True((await cluster["a"].Register<int>("n").WriteAsync(3)).Version > newest.Version);
    });

    [Fact]
    public Task A_recovered_node_serves_alone_with_the_data_of_the_survivor() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync();
        await cluster["a"].Register<int>("n").WriteAsync(1);
        await cluster.AllAppliedAsync();
        await Task.WhenAll(cluster.Names.Select(cluster.CrashAsync));
        cluster.Wipe("a");

        await cluster.RecoverAsync(cluster.DirectoryOf("b"), "a");
        cluster.Start("a");
        await cluster.ReadyAsync();

        Assert.Equal(["a"], cluster.Up);
        Assert.Equal(1, (await cluster["a"].Register<int>("n").ReadAsync())!.Value);
    });

    [Fact]
    public Task Actors_of_the_app_talk_across_nodes_unless_the_network_is_cut() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 2);
        cluster.System("b").ActorOf(Props.Create<Echo>(), "echo");
        var echo = cluster.System("a").ActorSelection("akka.tcp://paxos@b:1/user/echo");
        var start = VirtualTime.Elapsed;

        Assert.Equal("hello from b", await echo.Ask<string>("hello"));
        Assert.InRange(VirtualTime.Elapsed - start, TimeSpan.FromMilliseconds(0.2), TimeSpan.FromMilliseconds(4));

        cluster.Network.Cut("a", "b");
        var lost = echo.Ask<string>("lost");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        cluster.Network.Heal();
        Assert.Equal("again from b", await echo.Ask<string>("again"));
        Assert.False(lost.IsCompleted);
    });

    [Fact]
    public async Task A_watch_of_an_actor_on_another_node_fails_the_run()
    {
        var failed = await Assert.ThrowsAsync<SpecFailedException>(() => VirtualTime.RunAsync(async () =>
        {
            await using var cluster = await SimulatedCluster.StartAsync(nodes: 2);
            cluster.System("b").ActorOf(Props.Create<Echo>(), "echo");
            var remote = await cluster.System("a").ActorSelection("akka.tcp://paxos@b:1/user/echo").Ask<ActorIdentity>(new Identify(0));
            cluster.System("a").ActorOf(Props.Create<Echo>()).Tell(remote.Subject);
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        }));

        Assert.Contains("The simulation cannot watch or stop an actor of another node.", failed.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("type = PinnedDispatcher")]
    [InlineData("executor = fork-join-executor")]
    public Task A_dispatcher_of_the_app_runs_on_the_thread_of_the_simulation(string dispatcher) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1, settings: $"shop.own-dispatcher {{ {dispatcher} }}");
        var echo = cluster.System("a").ActorOf(Props.Create<Echo>().WithDispatcher("shop.own-dispatcher"));

        Assert.Equal(("shop.own-dispatcher", Environment.CurrentManagedThreadId), await echo.Ask<(string, int)>(0));
    });

    [Fact]
    public Task Wrong_names_and_arguments_are_refused_with_the_reason() => VirtualTime.RunAsync(async () =>
    {
        Assert.Throws<ArgumentOutOfRangeException>("nodes", () => SimulatedCluster.Create(nodes: 0));
        Assert.Throws<ArgumentOutOfRangeException>("nodes", () => SimulatedCluster.Create(PaxosCluster.MaxNodes + 1));
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 2);
        cluster.StartApp();
        await cluster.CrashAsync("b");

        Refuses("There is no node or app 'x': the names are a, app, b.", () => cluster.Pause("x"));
        Refuses("There is no node or app 'x'", () => _ = cluster["x"]);
        Refuses("There is no node 'x'", () => cluster.Network.Isolate("x"));
        Refuses("'app' is an app, and not a node.", () => cluster.DiskOf("app"));
        Refuses("'b' is down. The nodes that are up: a.", () => cluster.System("b"));
        Refuses("'b' is down.", () => cluster.CrashAsync("b"));
        Refuses("'a' is up. Crash it or stop it first.", () => cluster.Start("a"));
        Refuses("'a' is up.", () => cluster.Wipe("a"));
        Refuses("'app' is up.", () => cluster.StartApp());
        Refuses("There is a node or an app 'a' already.", () => cluster.Join("a"));
        Assert.Throws<ArgumentOutOfRangeException>("rate", () => cluster.Drift("a", 0));
        Assert.Throws<ArgumentOutOfRangeException>("rate", () => cluster.Drift("a", double.NaN));
        Assert.Throws<ArgumentOutOfRangeException>("latency", () => cluster.DiskOf("a").Slow(TimeSpan.FromSeconds(-1)));
        Assert.Throws<ArgumentOutOfRangeException>("times", () => cluster.DiskOf("a").FailSyncs(times: 0));

        static void Refuses(string message, Action call) =>
            Assert.StartsWith(message, Assert.Throws<ArgumentException>(call).Message, StringComparison.Ordinal);
    });

    [Fact]
    public Task A_node_with_a_wrong_setting_stays_down_and_can_start_later() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = SimulatedCluster.Create(nodes: 1);

        var refused = Assert.Throws<PaxosConfigurationException>(() => cluster.Start("a", "paxos.protocol = zab"));

        Assert.Contains("paxos.protocol", refused.Message, StringComparison.Ordinal);
        Assert.Empty(cluster.Up);
        cluster.Start("a");
        await cluster.ReadyAsync();
    });

    private static async Task RestoreAsync(SimulatedCluster cluster, byte[] backup)
    {
        using var directory = new TemporaryDirectory();
        var file = directory["file"];
        Save(file, backup);
        await cluster.RestoreAsync(file, "a");

        // Asynchronous file I/O would run on a real thread.
        static void Save(string file, byte[] bytes) => File.WriteAllBytes(file, bytes);
    }

    public sealed class Echo : ReceiveActor
    {
        public Echo()
        {
            Receive<string>(text => Sender.Tell($"{text} from {((ExtendedActorSystem)Context.System).Provider.DefaultAddress.Host}"));
            Receive<IActorRef>(other => Context.Watch(other));
            Receive<int>(_ => Sender.Tell((Context.Dispatcher.Id, Environment.CurrentManagedThreadId)));
        }
    }
}
