using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Cluster;
using Akka.Cluster.Sharding;
using Akka.Cluster.Tools.PublishSubscribe;
using Akka.DistributedData;
using Akka.Hosting;
using Akka.Remote.Hosting;
using Akka.Streams;
using Akka.Streams.Dsl;
using Microsoft.Extensions.DependencyInjection;
using Paxos.Actors;
using Paxos.Hosting;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.AkkaCluster.Tests;

public sealed class ClusterSpec
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Theory]
    [Trait("Tier", "ci")]
    [InlineData(RememberEntitiesStore.DData)]
    [InlineData(RememberEntitiesStore.Eventsourced)]
    public Task Remembered_entities_return_with_their_state_after_all_nodes_have_crashed(RememberEntitiesStore store) =>
        VirtualTime.RunAsync(async () =>
        {
            HashSet<string> running = [];
            await using var cluster = await HostedCluster.StartAsync(nodes: 3, app => app.Services.AddBank(store, id => running.Add(id)));
            for (var number = 0; number < 20; number++)
                await DepositAsync(cluster, "b", number % 5);
            await VirtualTime.DelayAsync(5 * Second);

            foreach (var node in cluster.Names)
                await cluster.CrashAsync(node);
            running.Clear();
            foreach (var node in cluster.Names)
                cluster.Start(node);

            await cluster.UntilAsync(() => running.Count == 5, "the accounts start without a message");
            Assert.Equal(5, await DepositAsync(cluster, "c", 0));
        });

    [Fact]
    public Task Data_topics_and_death_watch_cross_the_nodes_and_a_downed_node_returns() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync();
        var (a, c, key) = (cluster.System("a"), cluster.System("c"), new GCounterKey("visits"));
        // A new materializer blocks until its supervisor has started.
        Assert.Equal(3, await Source.Single(3).RunWith(Sink.First<int>(), a.Materializer(namePrefix: "fresh")));
        var probe = cluster.CreateTestProbe("a");
        probe.Send(DistributedPubSub.Get(a).Mediator, new Akka.Cluster.Tools.PublishSubscribe.Subscribe("news", probe.Ref));
        await probe.ExpectMsgAsync<SubscribeAck>();
        await VirtualTime.DelayAsync(5 * Second);
        DistributedPubSub.Get(c).Mediator.Tell(new Publish("news", "hello"));
        await probe.ExpectMsgAsync("hello");

        await DistributedData.Get(c).UpdateAsync(key, GCounter.Empty.Increment(Cluster.Get(c), 7), new WriteMajority(3 * Second));
        Assert.Equal(7UL, (await DistributedData.Get(a).GetAsync(key, new ReadMajority(3 * Second))).Value);

        var death = await WatchAsync(cluster, watcher: "a", watched: "c");
        cluster.Network.Isolate("c");
        await death.WaitAsync(30 * Second);
        await c.WhenTerminated.WaitAsync(30 * Second);
        cluster.Network.Heal();
        await cluster.ReadyAsync();
        Assert.Equal(3, Cluster.Get(cluster.System("c")).State.Members.Count);
        Assert.Same(a, cluster.System("a"));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_node_that_was_removed_during_its_pause_does_not_form_a_second_cluster() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync();
        var removed = cluster.System("c");
        cluster.Pause("c");
        await cluster.UntilAsync(() => Cluster.Get(cluster.System("b")).State.Members.Count == 2, "c is removed");
        // A new system has not quarantined c, so c reaches a quorum of Paxos.
        await cluster.RestartAsync("a");
        await cluster.ReadyAsync(except: "c");
        await VirtualTime.DelayAsync(10 * Second);

        cluster.Resume("c");

        await removed.WhenTerminated.WaitAsync(30 * Second);
        Assert.Contains(cluster.LogOf("c"), entry => $"{entry.Message}".Contains("has quarantined this node.", StringComparison.Ordinal));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "ci")]
    public Task Remoting_alone_reports_the_death_of_a_watched_actor(bool losesPower) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await HostedCluster.StartAsync(
            nodes: 3, app => app.Services.AddAkka("shop", akka => akka.WithRemoting("10.0.0.1", 4053).WithPaxos(_ => { })));
        var client = cluster.StartApp();
        var death = await WatchAsync(cluster, watcher: "a", watched: "b");
        await VirtualTime.DelayAsync(5 * Second);
        Assert.False(death.IsCompleted);

        await (losesPower ? cluster.LosePowerAsync("b") : cluster.CrashAsync("b"));

        await death.WaitAsync(30 * Second);
        Assert.Equal("blue", await client.DecideAsync("color", "blue"));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task With_a_cluster_role_no_deposit_is_lost() => VirtualTime.RunAsync(() => ExploreBankAsync(isByRole: true));

    [Theory]
    [Trait("Tier", "nightly")]
    [InlineData(false)]
    [InlineData(true)]
    public Task No_deposit_is_lost_with_fresh_seeds(bool isByRole) =>
        VirtualTime.RunAsync(FreshSeeds.Of(count: 20), () => ExploreBankAsync(isByRole));

    // .ci/repeated-seed runs it twice with one file, to compare two processes.
    [Fact]
    [Trait("Tier", "ci")]
    public async Task A_seed_repeats_its_run()
    {
        var (first, second) = (new StepLog(), new StepLog());
        var run = await VirtualRun.RunAsync(new RunOptions(Seed: 2, 900 * Second) { Log = first }, () => ExploreBankAsync(isByRole: false));
        Assert.Equal((null, null), (run.Failure, run.WhyNotRepeatable));
        if (Environment.GetEnvironmentVariable("PAXOS_DIGEST_FILE") is not { } file)
        {
            var again = await VirtualRun.RunAsync(new RunOptions(Seed: 2, 900 * Second) { Log = second }, () => ExploreBankAsync(false));
            Assert.True(run == again, first.FirstDifferenceTo(second));
        }
        else if (File.Exists(file))
        {
            Assert.Equal(await File.ReadAllTextAsync(file), $"{run}");
        }
        else
        {
            await File.WriteAllTextAsync(file, $"{run}");
        }
    }

    private static async Task ExploreBankAsync(bool isByRole)
    {
        await using var cluster = await StartAsync(isByRole);

        var load = await cluster.ExploreAsync(FaultKinds.All, 30 * Second, (node, number) => DepositAsync(cluster, node, number % 5));

        var sum = 0;
        for (var account = 0; account < 5; account++)
        {
            int? balance = null;
            await cluster.UntilAsync(async () => (balance = await TryBalanceAsync(account)) is not null, "the account answers");
            sum += balance!.Value;
        }
        Assert.InRange(sum, load.Succeeded.Count, load.Calls.Count);
        var paxos = cluster.ServicesOf("a").GetRequiredService<IPaxos>();
        Assert.Equal("blue", await paxos.DecideAsync("color", "blue"));

        async Task<int?> TryBalanceAsync(int account)
        {
            try
            {
                return await DepositAsync(cluster, "a", account, amount: 0);
            }
            catch (AskTimeoutException)
            {
                return null;
            }
        }
    }

    private static Task<SimulatedCluster> StartAsync(bool isByRole = false) =>
        HostedCluster.StartAsync(nodes: 3, app => app.Services.AddBank(RememberEntitiesStore.Eventsourced, _ => { }, isByRole));

    private static Task<int> DepositAsync(SimulatedCluster cluster, string node, int account, int amount = 1) =>
        ActorRegistry.For(cluster.System(node)).Get<Account>().Ask<int>(new Deposit($"{account}", amount), 10 * Second);

    private static async Task<Task> WatchAsync(SimulatedCluster cluster, string watcher, string watched)
    {
        var (system, death) = (cluster.System(watcher), new TaskCompletionSource());
        cluster.System(watched).ActorOf(actor => actor.ReceiveAny((_, _) => { }), "watched");
        var target = await system.ActorSelection($"akka.tcp://{system.Name}@{watched}:1/user/watched").ResolveOne(3 * Second);
        system.ActorOf(actor =>
        {
            actor.OnPreStart = context => context.Watch(target);
            actor.Receive<Terminated>((_, _) => death.SetResult());
        });
        return death.Task;
    }
}
