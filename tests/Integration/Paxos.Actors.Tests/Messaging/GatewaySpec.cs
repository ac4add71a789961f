using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Messaging;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

public sealed class GatewaySpec
{
    [Theory]
    [InlineData("a")]
    [InlineData("app")]
    public Task Every_outcome_has_a_reply_in_the_order_of_the_requests(string process) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(setup: PaxosSetup.Empty.WithMachine("div", () => new Divider()));
        var gateway = Start(cluster, process);
        var probe = new Probe(cluster.System(process));
        GatewayRequest[] requests =
        [
            new Get<int>("n"), new Put<int>("n", 7), new Get<int>("n"), new CompareAndSet<int>("n", 0, 8), new CompareAndSet<int>("n", 1, 8),
            new Delete("n"), new DeletePrefix("n"), new Apply<int, int>("div", 4),
            new Transact(new() { If = [RegisterCheck.Exists("n")] }), new Put<int>("/", 1), new Apply<int, int>("div", 0), new Query<int, int>("div", 0),
        ];
        foreach (var (number, request) in requests.Index())
            gateway.Tell(request with { Request = number }, probe.Actor);

        var replies = await probe.TakeAsync(requests.Length);
        Assert.Equal(Enumerable.Range(0, requests.Length), replies.Select(reply => (int)reply.Request!));
        GatewayReply[] expected =
        [
            new NotFound("n"), new PutSuccess("n", 1), new GetSuccess<int>("n", 7, 1), new VersionMismatch("n", 1), new PutSuccess("n", 3),
            new DeleteSuccess("n", 1), new DeleteSuccess("n", 0), new MachineResult<int>("div", 3),
        ];
        Assert.Equal(expected, replies[..8].Select(reply => reply with { Request = null }));
        Assert.True(replies[8..10] is [Transacted { Result.Succeeded: false }, RequestFailed { Cause: ArgumentException, MayHaveBeenApplied: false }]);
        Assert.Equal([true, false], replies[10..].Select(reply => ((RequestFailed)reply).MayHaveBeenApplied));
        Assert.All(replies[10..].Select(reply => (CommandFailedException)((RequestFailed)reply).Cause), failure =>
            Assert.Equal(("System.DivideByZeroException", "Attempted to divide by zero."), (failure.ExceptionType, failure.Message)));
    });

    [Fact]
    public Task A_full_or_stopped_gateway_says_which_calls_may_have_been_applied() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var (gateway, probe) = (Start(cluster, "a", maxWaiting: 2), new Probe(cluster.System("a")));
        for (var number = 0; number < 3; number++)
            gateway.Tell(new Put<int>("n", number, number), probe.Actor);
        gateway.Tell(PoisonPill.Instance);
        Assert.Equal([(2, false), (0, true), (1, false)], (await probe.TakeAsync(3)).Cast<RequestFailed>().Select(each => ((int)each.Request!, each.MayHaveBeenApplied)));
    });

    [Fact]
    public Task A_subscription_has_whole_transactions_and_ends_with_its_subscriber() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1, setup: PaxosSetup.Empty.WithMachine("div", () => new Divider()));
        var (gateway, probe, codec) = (Start(cluster, "a"), new Probe(cluster.System("a")), new CountingCodec());
        var both = new RegisterTransaction { Then = [RegisterStep.Put("k/1", new byte[1]), RegisterStep.Put("k/2", new byte[1])] };
        gateway.Tell(new Subscribe<int, int>("div", "result", probe.Actor), probe.Actor);
        Assert.True(await probe.TakeAsync(2) is [Subscribed, MachineChanged<int> { Event.IsReset: true }]);
        await cluster["a"].StateMachine<int, int>("div").ApplyAsync(2);
        Assert.True(await probe.TakeAsync(1) is [MachineChanged<int> { Event.Notification: 6 }]);
        gateway.Tell(new Unsubscribe("result", probe.Actor) { Machine = "div" }, probe.Actor);
        gateway.Tell(new Subscribe<int>("/", probe.Actor), probe.Actor);
        Assert.True(await probe.TakeAsync(3) is [Unsubscribed, Subscribed, RequestFailed { Cause: ArgumentException }]);
        await cluster["a"].StateMachine<int, int>("div").ApplyAsync(2);

        gateway.Tell(new Subscribe<int>("k/", probe.Actor, "mine") { IsPrefix = true, Codec = codec }, probe.Actor);
        Assert.True(await probe.TakeAsync(2) is [Subscribed, Changed<int> { IsReset: true, Changes: [] }]);
        await cluster["a"].Registers.TransactAsync(both);
        Assert.True(await probe.TakeAsync(1) is [Changed<int> { IsReset: false, Changes.Count: 2, Request: "mine" }]);
        cluster.System("a").Stop(probe.Actor);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        await cluster["a"].Registers.TransactAsync(both);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        Assert.Equal(2, codec.Decoded);
    });

    private static IActorRef Start(SimulatedCluster cluster, string process, int maxWaiting = 100)
    {
        IPaxos paxos = process == "app" ? cluster.StartApp() : cluster[process];
        return cluster.System(process).ActorOf(PaxosGateway.Props(paxos, maxWaiting));
    }

    private sealed class Probe
    {
        private readonly List<GatewayReply> received = [];

        public Probe(ActorSystem system) => Actor = system.ActorOf(Props.Create(() => new Collector(received)));

        public IActorRef Actor { get; }

        public async Task<GatewayReply[]> TakeAsync(int count)
        {
            await Eventually.HoldsAsync(() => received.Count >= count, () => string.Join('\n', received));
            GatewayReply[] all = [.. received];
            received.Clear();
            return all;
        }
    }

    private sealed class Collector(List<GatewayReply> received) : UntypedActor
    {
        protected override void OnReceive(object message) => received.Add((GatewayReply)message);
    }

    private sealed class CountingCodec : ICodec<int>
    {
        public int Decoded { get; private set; }

        public ReadOnlyMemory<byte> Encode(int value) => throw new NotSupportedException();

        public int Decode(ReadOnlyMemory<byte> bytes) => ++Decoded;
    }

    private sealed class Divider : StateMachine<int, int>
    {
        public override int Apply(int command, in Context context)
        {
            Notify("result", Query(command));
            return Query(command);
        }

        public override int Query(int question) => 12 / question;

        public override Action<Stream> Freeze() => _ => { };

        public override void Restore(Stream snapshot) { }
    }
}
