using Akka.Actor;
using Paxos.Actors;
using Paxos.Actors.Messaging;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Registers;
using Paxos.Coordination.Messaging;
using Paxos.TestKit.Clusters;

namespace Paxos.Coordination.Tests;

public sealed class CoordinationGatewaySpec
{
    private const string Name = "job";
    private const int LastWrites = 50;

    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(1), AfterOutage = TimeSpan.FromSeconds(40);

    public static TheoryData<string, string> KindsAndCallers => new()
    {
        { "lock", "a" }, { "election", "a" }, { "key", "a" }, { "lock", "app" }, { "election", "app" }, { "key", "app" },
    };

    [Theory]
    [MemberData(nameof(KindsAndCallers))]
    [Trait("Tier", "ci")]
    public Task A_request_outlasts_an_outage_until_it_is_released(string kind, string caller) => RunAsync(caller, async app =>
    {
        var first = await app.HoldAsync(kind);

        app.Cluster.Network.Isolate(caller);
        await app.Cluster.UntilAsync(async () => !await app.IsTakenAsync(kind), "the cluster has ended the grant");
        Assert.False(first.IsHeld);
        await app.Probe.ExpectMsgAsync(new GrantLost(Name, first.Token));
        app.Cluster.Network.Heal();

        var second = await app.Probe.ExpectMsgAsync<Granted>(AfterOutage);
        Assert.True(second.IsHeld && !first.IsHeld && (kind == "key" || second.Token > first.Token) && await app.IsTakenAsync(kind));
        app.Probe.Send(app.Gateway, new Release(Name, app.Probe.Ref));
        await app.Probe.ExpectMsgAsync(new Released(Name));
        Assert.False(second.IsHeld);
        await app.Probe.ExpectNoMsgAsync(Soon);
        Assert.False(await app.IsTakenAsync(kind));
    });

    [Theory]
    [InlineData("lock")]
    [InlineData("election")]
    [InlineData("key")]
    public Task A_restarted_holder_keeps_its_grant_and_a_stopped_one_releases_it(string kind) => RunAsync("a", async app =>
    {
        var holder = app.System.ActorOf(Props.Create(() => new Holder(app.Gateway, kind, app.Probe.Ref, 0)));
        var first = await app.Probe.ExpectMsgAsync<Granted>();

        holder.Tell("fail");

        Assert.Equal((first.Token, true), ((await app.Probe.ExpectMsgAsync<Granted>(Soon)).Token, first.IsHeld));
        app.System.Stop(holder);
        await VirtualTime.DelayAsync(Soon);
        Assert.False(first.IsHeld || await app.IsTakenAsync(kind));
    });

    [Theory]
    [MemberData(nameof(KindsAndCallers))]
    [Trait("Tier", "ci")]
    public Task If_the_gateway_fails_the_holder_is_told_before_another_gets_the_lock(string kind, string caller) =>
        RunAsync(caller, async app =>
        {
            var grant = await app.HoldAsync(kind);

            app.Gateway.Tell(Kill.Instance);

            await app.Probe.ExpectMsgAsync<GrantLost>(Soon);
            await app.Probe.ExpectMsgAsync<RequestFailed>(Soon);
            Assert.False(grant.IsHeld);
            await VirtualTime.DelayAsync(Soon);
            Assert.Equal(kind != "key", await app.IsTakenAsync(kind));
            await VirtualTime.DelayAsync(Soon * 3);
            Assert.False(await app.IsTakenAsync(kind));
        });

    // In real time, because the Terminate of a simulated system runs no coordinated shutdown.
    [Fact]
    [Trait("Tier", "ci")]
    public async Task An_orderly_stop_releases_what_the_actors_hold_after_their_last_writes()
    {
        var (port, patience) = (FreePorts.Take(1)[0], TimeSpan.FromSeconds(60));
        using var directory = new TemporaryDirectory();
        var member = LossWithoutPoolSpec.Start(
            port, $$"""paxos { node = a, bootstrap = on, data-dir = "{{directory.Path.Replace('\\', '/')}}" }""");
        var app = LossWithoutPoolSpec.Start(
            0, $"paxos.client.contacts = [\"127.0.0.1:{port}\"]\nakka.coordinated-shutdown.phases.paxos-releases.timeout = 60s");
        try
        {
            var paxos = PaxosExtension.For(member);
            await paxos.ReadyAsync().WaitAsync(patience);
            var (gateway, inbox) = (app.ActorOf(CoordinationGateway.Props(PaxosClient.For(app))), Inbox.Create(app));
            foreach (var kind in (string[])["election", "key"])
            {
                app.ActorOf(Props.Create(() => new Holder(gateway, kind, inbox.Receiver, LastWrites)));
                Assert.IsType<Granted>(await inbox.ReceiveAsync(patience));
            }
            var resigned = paxos.Election(Name).ObserveAsync().FirstAsync(leader => leader is null).AsTask();
            var deleted = paxos.Register<string>(Name).WatchAsync().FirstAsync(change => change.Value is null).AsTask();
            var seen = Task.WhenAll(ReadAfterAsync(resigned, "last/election"), ReadAfterAsync(deleted, "last/key"));

            await app.Terminate();

            Assert.Null(await paxos.Election(Name).GetLeaderAsync());
            Assert.Null(await paxos.Registers.ReadAsync(Name));
            Assert.All(await seen.WaitAsync(patience), value => Assert.Equal(LastWrites, value));

            async Task<int?> ReadAfterAsync(Task release, string key)
            {
                await release;
                return (await paxos.Register<int>(key).ReadAsync())?.Value;
            }
        }
        finally
        {
            await Task.WhenAll(app.Terminate(), member.Terminate());
        }
    }

    [Fact]
    public Task A_subscriber_follows_the_leaders_and_a_stopped_candidate_leaves_the_queue() => RunAsync("a", async app =>
    {
        var leader = await app.Cluster["b"].Election(Name).CampaignAsync("b");
        var follower = app.Cluster.CreateTestProbe("a");
        app.Gateway.Tell(new SubscribeLeader(Name, follower.Ref), ActorRefs.Nobody);
        await follower.ExpectMsgAsync(new CurrentLeader(Name, new("b", leader.Token)));
        Assert.Equal(app.Gateway, follower.LastSender);
        var quitter = app.System.ActorOf(Props.Create(() => new Holder(app.Gateway, "election", app.Probe.Ref, 0)));
        await VirtualTime.DelayAsync(Soon);
        app.Gateway.Tell(new Campaign(Name, "next", app.Probe.Ref, Request: 7), ActorRefs.Nobody);
        app.System.Stop(quitter);
        await app.Probe.ExpectNoMsgAsync(Soon);

        await leader.ResignAsync();

        var grant = await app.Probe.ExpectMsgAsync<Granted>(Soon);
        Assert.Equal(7, grant.Request);
        await follower.ExpectMsgAsync(new CurrentLeader(Name, new("next", grant.Token)));
    });

    [Theory]
    [InlineData("lock")]
    [InlineData("key")]
    [Trait("Tier", "ci")]
    public Task After_a_pause_a_grant_is_not_held_although_no_timer_has_fired(string kind) => RunAsync("a", async app =>
    {
        var grant = await app.HoldAsync(kind);

        app.Cluster.Pause("a");
        await VirtualTime.DelayAsync(new LockOptions().Timeout);

        Assert.False(grant.IsHeld);
        app.Cluster.Resume("a");
    });

    [Fact]
    public Task A_key_takes_a_new_value_and_comes_back_with_it_after_a_deletion() => RunAsync("a", async app =>
    {
        var (grant, register) = (await app.HoldAsync("key"), app.Cluster["b"].Register<string>(Name));
        app.Gateway.Tell(new PutEphemeral<string>(Name, "changed", app.Probe.Ref), ActorRefs.Nobody);
        await app.Probe.ExpectMsgAsync<Granted>();
        await VirtualTime.DelayAsync(Soon);
        Assert.Equal(("changed", true), ((await register.ReadAsync())!.Value, grant.IsHeld));

        await register.DeleteAsync();

        await app.Probe.ExpectMsgAsync<GrantLost>();
        await app.Probe.ExpectMsgAsync<Granted>();
        Assert.Equal("changed", (await register.ReadAsync())!.Value);
    });

    [Fact]
    public Task An_invalid_request_fails_and_leaves_the_other_grants_alone() => RunAsync("a", async app =>
    {
        var (grant, self) = (await app.HoldAsync("lock"), app.Probe.Ref);
        GatewayRequest[] invalid =
        [
            new AcquireLock("x", null!), new AcquireLock("x", ActorRefs.Nobody), new AcquireLock(null!, self), new Release("x", null!),
            new AcquireLock("x", self) { Options = new() { Timeout = TimeSpan.Zero } }, new Campaign("x", new string('x', 5000), self),
            new PutEphemeral<string>("", "x", self), new PutEphemeral<(int, int)>("x", (1, 2), self),
        ];

        foreach (var request in invalid)
        {
            app.Probe.Send(app.Gateway, request);
            var failed = await app.Probe.FishForMessageAsync<RequestFailed>(each => each.Original == request);
            Assert.IsType<ArgumentException>(failed.Cause, exactMatch: false);
        }

        await Assert.ThrowsAsync<ArgumentException>(() => app.Gateway.Ask<object>(asker => new AcquireLock("x", asker), null, default));
        Assert.True(grant.IsHeld);
    });

    [Theory]
    [InlineData("a")]
    [InlineData("app")]
    [Trait("Tier", "ci")]
    public Task A_subscription_goes_on_after_an_outage_without_a_reset(string caller) => RunAsync(caller, async app =>
    {
        var leaders = app.Cluster.CreateTestProbe(caller);
        app.Gateway.Tell(new SubscribeLeader(Name, leaders.Ref), ActorRefs.Nobody);
        app.Gateway.Tell(new Subscribe<int>("key", app.Probe.Ref), ActorRefs.Nobody);
        await leaders.ExpectMsgAsync(new CurrentLeader(Name, null));
        Assert.True((await app.Probe.ExpectMsgAsync<Changed<int>>()).IsReset);

        app.Cluster.Network.Isolate(caller);
        await app.Probe.ExpectNoMsgAsync(AfterOutage);
        await app.Cluster["b"].Register<int>("key").WriteAsync(1);
        await using var leadership = await app.Cluster["b"].Election(Name).CampaignAsync("b");
        await app.Probe.ExpectNoMsgAsync(Soon);
        app.Cluster.Network.Heal();

        Assert.True(await app.Probe.ExpectMsgAsync<Changed<int>>(AfterOutage) is { IsReset: false, Changes: [{ Value.Value: 1 }] });
        Assert.Equal("b", (await leaders.ExpectMsgAsync<CurrentLeader>(AfterOutage)).Leader?.Value);
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task The_subscriptions_and_views_of_a_client_outlast_the_failure_of_all_members() => RunAsync("app", async app =>
    {
        await using var view = await PaxosClient.For(app.System).Registers.OpenViewAsync<int>("");
        app.Gateway.Tell(new Subscribe<int>("key", app.Probe.Ref), ActorRefs.Nobody);
        await app.Probe.ExpectMsgAsync<Changed<int>>();
        app.Gateway.Tell(new SubscribeLeader(Name, app.Probe.Ref), ActorRefs.Nobody);
        await app.Probe.ExpectMsgAsync<CurrentLeader>();

        foreach (var node in app.Cluster.Names)
            File.Delete(Path.Combine(app.Cluster.DirectoryOf(node), "identity"));
        await app.Probe.ExpectNoMsgAsync(AfterOutage * 3);

        Assert.All(app.Cluster.Names, node => Assert.Equal(NodeState.Failed, app.Cluster[node].Status.State));
        Assert.False(view.Completion.IsCompleted);
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task On_a_node_that_has_failed_requests_and_subscriptions_end() => RunAsync("a", async app =>
    {
        var grant = await app.HoldAsync("election");
        app.Gateway.Tell(new Subscribe<int>("key", app.Probe.Ref), ActorRefs.Nobody);

        File.Delete(Path.Combine(app.Cluster.DirectoryOf("a"), "identity"));

        await app.Probe.FishForMessageAsync<RequestFailed>(failed => failed.Original is Subscribe<int>, AfterOutage);
        await app.Probe.FishForMessageAsync<RequestFailed>(failed => failed.Original is Campaign, AfterOutage);
        Assert.False(grant.IsHeld);
    });

    private static Task RunAsync(string caller, Func<App, Task> spec) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        IPaxos paxos = caller == "app" ? cluster.StartApp() : cluster[caller];
        var system = cluster.System(caller);
        await spec(new App(cluster, system, system.ActorOf(CoordinationGateway.Props(paxos)), cluster.CreateTestProbe(caller)));
    });

    private sealed record App(SimulatedCluster Cluster, ActorSystem System, IActorRef Gateway, SimulatedProbe Probe)
    {
        public async Task<Granted> HoldAsync(string kind)
        {
            Probe.Send(Gateway, GatewayApp.RequestOf(kind, Probe.Ref));
            return await Probe.ExpectMsgAsync<Granted>();
        }

        public async Task<bool> IsTakenAsync(string kind) => kind switch
        {
            "lock" => (await Cluster["b"].ListLocksAsync()).Items.Count > 0,
            "election" => await Cluster["b"].Election(Name).GetLeaderAsync() is not null,
            _ => await Cluster["b"].Registers.ReadAsync(Name) is not null,
        };
    }

    private sealed class Holder(IActorRef gateway, string kind, IActorRef probe, int lastWrites) : UntypedActor
    {
        protected override void PreStart() => gateway.Tell(GatewayApp.RequestOf(kind, Self));

        protected override void PostStop()
        {
            for (var value = 1; value <= lastWrites; value++)
                gateway.Tell(new Put<int>($"last/{kind}", value));
        }

        protected override void OnReceive(object message)
        {
            if (message is "fail")
                throw new InvalidOperationException("The supervisor restarts this actor.");
            probe.Tell(message);
        }
    }
}
