using Akka.Actor;
using Akka.Streams;
using Akka.Streams.Dsl;
using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Tests.Clusters;

public sealed class EndlessLoopTests
{
    private const string Failed = "the actor /user/culprit of a has failed";
    private const string Stack = "InvalidOperationException: It cannot go on.";

    [Theory]
    [InlineData("restart", Failed, "Its last message (String): fail", Stack, "Looper.OnReceive")]
    public async Task An_endless_loop_fails_once_and_names_the_culprit(string loop, string firstLine, params string[] details)
    {
        var runs = 0;
        var failed = await Assert.ThrowsAsync<SpecFailedException>(() => VirtualTime.RunAsync(async () =>
        {
            runs++;
            var cluster = await SimulatedCluster.StartAsync(nodes: 1);
            cluster.System("a").ActorOf(Props.Create<Looper>(loop), "culprit");
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        }));

        Assert.Contains(firstLine, failed.Message.Split('\n')[0], StringComparison.Ordinal);
        Assert.All(details, detail => Assert.Contains(detail, failed.Message, StringComparison.Ordinal));
        Assert.Equal(1, runs);
    }

    [Theory]
    [Trait("Tier", "nightly")]
    [InlineData("stream", Failed, "Its last message (Failure)", Stack)]
    [InlineData("constructor", "/user/culprit/child of a has failed", Stack)]
    [InlineData("fresh names", "/user/culprit of a has replaced", Stack)]
    [InlineData("ping-pong", "/user/culprit", "Its last message (String): ball")]
    [InlineData("itself", "/user/culprit of a was busiest in 10,000,000 messages", "Its last message (String): again")]
    [InlineData("growth", "/user/culprit of a has got more than", "Its last message (String): twice")]
    [InlineData("longer", "/user/culprit of a was busiest in work that has allocated")]
    [InlineData("large", "/user/culprit of a was busiest in work that has filled")]
    [InlineData("tasks", "code of a was busiest")]
    [InlineData("cleanup", "code of a was busiest")]
    public Task Each_kind_of_endless_loop_fails(string loop, string firstLine, params string[] details) =>
        An_endless_loop_fails_once_and_names_the_culprit(loop, firstLine, details);

    [Theory]
    [InlineData(1, 2_500, "fail", 0)]
    public Task Finite_work_passes(int actors, int messages, string message, int pauseMs) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        var all = Enumerable.Range(0, actors).Select(_ => cluster.System("a").ActorOf(Props.Create<Looper>("none"))).ToList();
        for (var i = 0; i < messages; i++)
        {
            all.ForEach(actor => actor.Tell(message));
            await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(pauseMs));
        }

        Assert.All(await Task.WhenAll(all.Select(actor => actor.Ask<string>("ball"))), answer => Assert.Equal("ball", answer));
    });

    [Theory]
    [Trait("Tier", "nightly")]
    [InlineData(1, 1_000_000, "ignored", 0)]
    [InlineData(5_000, 4, "fail", 0)]
    [InlineData(1, 5_000, "fail", 1)]
    public Task Heavy_finite_work_passes(int actors, int messages, string message, int pauseMs) =>
        Finite_work_passes(actors, messages, message, pauseMs);

    [Fact]
    [Trait("Tier", "ci")]
    public Task An_actor_that_pulls_many_bad_rows_one_by_one_passes() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        Assert.Equal("done", await cluster.System("a").ActorOf(Props.Create<Importer>()).Ask<string>(2_500));
    });

    private sealed class Importer : UntypedActor
    {
        protected override void OnReceive(object message)
        {
            if (message is 0)
            {
                Sender.Tell("done");
                return;
            }
            Self.Forward((int)message - 1);
            throw new InvalidOperationException("The row is bad.");
        }
    }

    private sealed class Looper : UntypedActor
    {
        private readonly string loop;

        public Looper(string loop) => this.loop = loop == "broken" ? throw new InvalidOperationException("It cannot go on.") : loop;

        protected override SupervisorStrategy SupervisorStrategy() =>
            new OneForOneStrategy(_ => loop == "constructor" ? Directive.Restart : Directive.Stop);

        protected override void PreStart()
        {
            if (loop == "stream")
                RunStream();
            else if (loop == "constructor")
                Context.ActorOf(Props.Create<Looper>("broken"), "child");
            else if (loop == "fresh names")
                Context.Watch(Context.ActorOf(Props.Create<Looper>("broken")));
            else if (loop == "ping-pong")
                Context.ActorOf(Props.Create<Looper>("none")).Tell("ball");
            else if (loop == "tasks")
                Spin();
            else if (loop is "longer" or "large")
                Self.Tell(new byte[4096]);
            if (loop is "restart" or "stream" or "itself" or "growth")
                Self.Tell(loop switch { "itself" => "again", "growth" => "twice", _ => "fail" });
        }

        protected override void PostRestart(Exception reason)
        {
            if (loop == "stream")
                RunStream();
            else
                PreStart();
        }

        protected override void PostStop()
        {
            if (loop == "cleanup")
                Spin();
        }

        protected override void OnReceive(object message)
        {
            if (message is "fail" or Status.Failure)
                throw new InvalidOperationException("It cannot go on.");
            if (message is Terminated)
                PreStart();
            if (message is "ball" or "again" or "twice")
                Sender.Tell(message);
            if (message is "twice")
                Self.Tell(message);
            if (message is byte[] bytes)
                Self.Tell(new byte[loop == "longer" ? bytes.Length + 200 : bytes.Length]);
            if (message is byte[] && loop == "large")
                Self.Tell(new byte[4096]);
        }

        private void RunStream() =>
            Source.Maybe<int>().To(Sink.ActorRef<int>(Self, "end", error => new Status.Failure(error))).Run(Context.Materializer());

        private static void Spin() => _ = Task.Run(Spin);
    }
}
