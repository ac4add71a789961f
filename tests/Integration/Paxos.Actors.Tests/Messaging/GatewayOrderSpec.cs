using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Messaging;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A call that the gateway has given up takes no effect after a later call of its sender.</summary>
public sealed class GatewayOrderSpec
{
    private static readonly PaxosSetup Setup = PaxosSetup.Empty.WithMachine("count", () => new Counter());

    // The number of a later write ends the earlier writes in its group too. Before a read, only the revocation does that.
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "ci")]
    public Task A_member_that_hangs_cannot_apply_the_calls_of_an_app_later(bool nextIsRead) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.registers.groups = 2", setup: Setup);
        var app = cluster.StartApp();
        await app.Register<int>("kept/1").WriteAsync(1);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        var gateway = cluster.System("app").ActorOf(PaxosGateway.Props(app));
        var leader = await cluster.LeaderAsync();
        cluster.Pause(leader);
        // Otherwise the app would repeat the calls at another member, and not give them up.
        cluster.Network.Partition(["app"], cluster.Others(leader));

        var senders = Writes(key: _ => null).Select(write => (Actor: new Sender(cluster.System("app")), Write: write)).ToList();
        Assert.All(await Task.WhenAll(senders.Select(sender => sender.Actor.CallAsync(gateway, sender.Write))), AssertGivenUp);
        cluster.Network.Heal();
        foreach (var (sender, _) in senders)
        {
            if (nextIsRead)
                Assert.IsType<NotFound>(await sender.CallAsync(gateway, new Get<int>("lamp")));
            else
                Assert.IsType<PutSuccess>(await sender.CallAsync(gateway, new Put<int>("lamp", 2)));
        }
        cluster.Resume(leader);

        await AssertNothingFollowsAsync(cluster, lamp: nextIsRead ? null : 2);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "ci")]
    public Task A_late_message_of_a_member_takes_no_effect_after_a_read(bool hasKeys) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.election.spread-leaders = off", setup: Setup);
        var follower = await FollowerAsync(cluster);
        await cluster[follower].Register<int>("kept/1").WriteAsync(1);
        await cluster[follower].StateMachine<int, int>("count").ApplyAsync(0);
        var gateway = cluster.System(follower).ActorOf(PaxosGateway.Props(cluster[follower]));
        var held = cluster.Network.Hold<Submit>(from: follower);

        var senders = Writes(name => hasKeys ? name : null)
            .Select(write => (Actor: new Sender(cluster.System(follower)), Write: write)).ToList();
        Assert.All(await Task.WhenAll(senders.Select(sender => sender.Actor.CallAsync(gateway, sender.Write))), AssertGivenUp);
        var first = senders[0].Actor;
        Assert.True(await first.CallAsync(gateway, new Get<int>("lamp")) is RequestFailed { Cause: NotAppliedException });
        Assert.IsType<NotFound>(await first.CallAsync(gateway, new Get<int>("lamp") { Consistency = Consistency.Local }));
        held.Stop();
        foreach (var (sender, _) in senders)
            Assert.IsType<NotFound>(await sender.CallAsync(gateway, new Get<int>("lamp")));
        cluster.Network.Release(held);

        await AssertNothingFollowsAsync(cluster, lamp: null);
        // A retry is applied, also through a gateway that has yet to learn of the revocation.
        var elsewhere = cluster.StartApp();
        var (retrying, other) = (new Sender(cluster.System("app")), cluster.System("app").ActorOf(PaxosGateway.Props(elsewhere)));
        foreach (var (_, write) in senders)
            Assert.IsNotType<RequestFailed>(await retrying.CallAsync(other, write));
        Assert.Equal(1, await elsewhere.StateMachine<int, int>("count").QueryAsync(0));
    });

    [Fact]
    public Task The_order_holds_if_the_gateway_is_replaced_during_a_call() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(setup: Setup);
        var follower = cluster.Others(await cluster.LeaderAsync())[0];
        await cluster[follower].Register<int>("kept/1").WriteAsync(1);
        var (system, props) = (cluster.System(follower), PaxosGateway.Props(cluster[follower]));
        var (gateway, sender) = (system.ActorOf(props), new Sender(system));
        var lost = cluster.Network.Lose<Submit>(from: follower, times: 1);

        var first = sender.CallAsync(gateway, new Put<int>("lamp", 1));
        await lost.FiredAsync();
        system.Stop(gateway);
        AssertGivenUp(await first);
        Assert.IsType<PutSuccess>(await sender.CallAsync(system.ActorOf(props), new Put<int>("lamp", 2)));

        await AssertNothingFollowsAsync(cluster, lamp: 2);
    });

    private static GatewayCall[] Writes(Func<string, string?> key) =>
    [
        new Put<int>("lamp", 1) { Options = new() { IdempotencyKey = key("put") } },
        new Transact(new() { Then = [RegisterStep.Put("other", new byte[1])] }) { IdempotencyKey = key("transact") },
        new DeletePrefix("kept/") { IdempotencyKey = key("prefix") },
        new Delete("kept/1") { Options = new() { IdempotencyKey = key("delete") } },
        new Apply<int, int>("count", 1) { IdempotencyKey = key("apply") },
    ];

    private static void AssertGivenUp(GatewayReply reply) =>
        Assert.IsType<OutcomeUnknownException>(Assert.IsType<RequestFailed>(reply).Cause);

    private static async Task<string> FollowerAsync(SimulatedCluster cluster) =>
        cluster.Names.Except([await cluster.LeaderAsync(), await cluster.LeaderAsync(group: "count")]).First();

    private static async Task AssertNothingFollowsAsync(SimulatedCluster cluster, int? lamp)
    {
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(6));
        var node = cluster["a"];
        Assert.Equal(lamp, (await node.Register<int>("lamp").ReadAsync())?.Value);
        Assert.Equal(["kept/1"], (await node.Registers.RangeAsync("")).Items.Select(item => item.Key).Except(["lamp"]));
        Assert.Equal(0, await node.StateMachine<int, int>("count").QueryAsync(0));
    }

    private sealed class Sender(ActorSystem system)
    {
        private readonly IActorRef actor = system.ActorOf(Props.Create(() => new Collector()));

        public Task<GatewayReply> CallAsync(IActorRef gateway, GatewayCall call)
        {
            var done = new TaskCompletionSource<GatewayReply>(TaskCreationOptions.RunContinuationsAsynchronously);
            gateway.Tell(call with { Request = done }, actor);
            return done.Task;
        }
    }

    private sealed class Collector : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            var reply = (GatewayReply)message;
            ((TaskCompletionSource<GatewayReply>)reply.Request!).SetResult(reply);
        }
    }

    private sealed class Counter : StateMachine<int, int>
    {
        private int count;

        public override int Apply(int command, in Context context) => count += command;

        public override int Query(int question) => count;

        public override Action<Stream> Freeze()
        {
            var frozen = (byte)count;
            return snapshot => snapshot.WriteByte(frozen);
        }

        public override void Restore(Stream snapshot) => count = snapshot.ReadByte();
    }
}
