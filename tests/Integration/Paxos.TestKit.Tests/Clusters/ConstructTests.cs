using System.Threading.Channels;
using Akka.Actor;
using Akka.Actor.Dsl;
using Akka.Pattern;
using Akka.Persistence;
using Akka.Routing;
using Akka.Streams;
using Akka.Streams.Dsl;
using Paxos.Actors;
using Paxos.Actors.Registers;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Tests.Clusters;

/// <summary>One test for each construct in docs/reference/testkit.md. They fail if .NET or Akka.NET changes a private member.</summary>
public sealed class ConstructTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    private static readonly Dictionary<string, Func<ActorSystem, Task<object>>> Repeating = new()
    {
        ["`Ask`"] = system => TakesAsync(3, () => Assert.ThrowsAsync<AskTimeoutException>(() => Silent(system).Ask("?", 3 * Second))),
        ["`PipeTo`"] = system => TakesAsync(1, () => system.ActorOf(actor => actor.ReceiveAny(
            (message, context) => Task.Delay(Second).PipeTo(context.Sender, success: () => message))).Ask("?", 3 * Second)),
        ["`GracefulStop`"] = GracefulStopAsync,
        ["`Stash`"] = StashAsync,
        ["routers"] = RoutersAsync,
        ["`BackoffSupervisor`"] = BackoffAsync,
        ["Akka.Streams"] = StreamsAsync,
        ["`Throttle`"] = StreamTimersAsync,
        ["persistent actors"] = PersistAsync,
        ["`Task.Delay`"] = _ => TakesAsync(7, TimersAsync),
        ["`Random.Shared`"] = _ => Task.FromResult<object>(Random.Shared.NextInt64()),
    };

    public static TheoryData<string> Rows => [.. Repeating.Keys];

    [Theory]
    [MemberData(nameof(Rows))]
    public async Task Two_runs_of_a_seed_are_equal(string row)
    {
        var (first, second) = (await RunAsync(Repeating[row]), await RunAsync(Repeating[row]));
        Assert.True(first.Run.Failure is null, $"{first.Run.Failure}\n{first.Run.Report}");
        Assert.True(first.Run == second.Run, first.Log.FirstDifferenceTo(second.Log));
        Assert.Equal(first.Result, second.Result);
        Assert.Contains($"\n| {row}", await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs", "reference", "testkit.md")));
    }

    [Fact]
    public async Task A_channel_that_continues_on_the_thread_pool_fails_the_run_with_the_remedy()
    {
        var (run, _, _) = await RunAsync(_ =>
        {
            var (channel, read) = (Channel.CreateUnbounded<int>(), new ManualResetEventSlim());
            channel.Reader.ReadAsync().AsTask().ContinueWith(_ => read.Set(), TaskScheduler.Default);
            channel.Writer.TryWrite(1);
            read.Wait();
            return Task.FromResult<object>("");
        });
        Assert.Contains("AllowSynchronousContinuations", run.Failure?.Message);
    }

    [Fact]
    public async Task KeepAlive_fails_the_run_with_the_remedy()
    {
        var (run, _, _) = await RunAsync(async system =>
            await Source.Never<int>().KeepAlive(Second, () => 1).RunWith(Sink.First<int>(), system));
        Assert.Contains("Merge a Source.Tick", run.Failure?.Message);
    }

    [Fact]
    public async Task A_seed_that_does_not_repeat_is_reported_with_the_first_difference()
    {
        var runs = 0;
        var failed = await Assert.ThrowsAsync<SpecFailedException>(() => VirtualTime.RunAsync(async () =>
        {
            await Task.Delay(++runs * Second);
            Assert.Equal(2, runs);
        }));
        Assert.Contains("A second run passed.", failed.Message);
        Assert.Contains("first run:  code of the spec at 1.0000 s\n  second run: code of the spec at 2.0000 s", failed.Message);
        Assert.Contains("DateTime.UtcNow", failed.Message);
    }

    [Fact]
    public async Task Real_timers_go_on_while_a_simulation_runs()
    {
        using ManualResetEventSlim runs = new(), fired = new();
        var simulation = VirtualTime.RunAsync(() => Task.Run(() =>
        {
            runs.Set();
            fired.Wait();
        }));
        runs.Wait();
        await Task.WhenAll(Enumerable.Range(1, 100).Select(ms => Task.Run(() => Task.Delay(ms))));
        fired.Set();
        await simulation;
    }

    private static async Task<(RunResult Run, object? Result, StepLog Log)> RunAsync(Func<ActorSystem, Task<object>> construct)
    {
        var (result, log) = ((object?)null, new StepLog());
        var run = await VirtualRun.RunAsync(new RunOptions(Seed: 1, 60 * Second) { Log = log }, async () =>
        {
            await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
            result = await construct(cluster.System("a"));
        });
        return (run, result, log);
    }

    private static IActorRef Silent(ActorSystem system) => system.ActorOf(actor => actor.ReceiveAny((_, _) => { }));

    private static async Task<object> TakesAsync(int seconds, Func<Task> work)
    {
        var start = VirtualTime.Elapsed;
        await work();
        Assert.Equal(seconds * Second, VirtualTime.Elapsed - start);
        return start;
    }

    private static async Task TimersAsync()
    {
        await Task.Delay(Second);
        using CancellationTokenSource postponed = new(Second), stopped = new(Second);
        await Task.Delay(Second / 2);
        postponed.CancelAfter(2.5 * Second);
        stopped.CancelAfter(Timeout.Infinite);
        await Assert.ThrowsAsync<TaskCanceledException>(() => Task.Delay(Timeout.Infinite, postponed.Token));
        await Assert.ThrowsAsync<TimeoutException>(() => Task.Delay(Timeout.Infinite, stopped.Token).WaitAsync(Second));
        using var periodic = new PeriodicTimer(Second);
        Assert.True(await periodic.WaitForNextTickAsync() && await periodic.WaitForNextTickAsync());
    }

    private static async Task<object> GracefulStopAsync(ActorSystem system)
    {
        Assert.True(await Silent(system).GracefulStop(Second));
        return await TakesAsync(2, () => Task.WhenAny(Silent(system).GracefulStop(2 * Second, "ignored")));
    }

    private static async Task<object> StashAsync(ActorSystem system) =>
        await TakesAsync(1, () => system.ActorOf<Late>().Ask("?", 3 * Second));

    private static async Task<object> RoutersAsync(ActorSystem system)
    {
        List<string> names = [];
        Pool[] pools =
        [
            new RandomPool(4), new RoundRobinPool(4), new SmallestMailboxPool(4), new ConsistentHashingPool(4, message => message),
            new ScatterGatherFirstCompletedPool(4, Second),
        ];
        foreach (var router in pools.Select(pool => system.ActorOf(Props.Create<Named>().WithRouter(pool))))
            names.AddRange(await Task.WhenAll(Enumerable.Range(0, 10).Select(i => router.Ask<string>($"{i}", Second))));
        return names;
    }

    private static async Task<object> BackoffAsync(ActorSystem system)
    {
        List<TimeSpan> starts = [];
        var child = Props.Create(() => new ShortLived(starts));
        system.ActorOf(BackoffSupervisor.Props(Backoff.OnStop(child, "child", Second, 30 * Second, randomFactor: 0.2, maxNrOfRetries: -1)));
        await Task.Delay(5 * Second);
        Assert.InRange(starts[1] - starts[0], Second + TimeSpan.FromTicks(1), 1.2 * Second);
        return starts;
    }

    private static async Task<object> StreamsAsync(ActorSystem system)
    {
        var paxos = PaxosExtension.For(system);
        var seen = Source.From(() => paxos.Registers.WatchBatchesAsync("orders/", isPrefix: true))
            .SelectMany(batch => batch.Events)
            .Throttle(1, Second, 1, ThrottleMode.Shaping)
            .Async()
            .Take(4)
            .GroupedWithin(10, 1.5 * Second)
            .Select(group => (VirtualTime.Elapsed, Count: group.Count()))
            .RunWith(Sink.Seq<(TimeSpan, int Count)>(), system.Materializer());
        var writes = Source.Tick(Second, Second / 4, 0).Take(4).SelectAsync(1, n => paxos.Register<int>("orders/1").WriteAsync(n));
        Assert.Equal(4, await writes.RunAsAsyncEnumerable(system.Materializer()).CountAsync());
        Assert.Equal(4, (await seen).Sum(group => group.Count));
        return await seen;
    }

    private static async Task<object> StreamTimersAsync(ActorSystem system)
    {
        await TakesAsync(4, () => Run(Source.From(Enumerable.Range(0, 10)).Throttle(2, Second, 2, ThrottleMode.Shaping)));
        await TakesAsync(1, () => Run(Source.Single(1).Delay(Second)));
        var twoTicks = Source.Tick(Second, Second, 1).Take(2).ConcatMaterialized(Source.Never<int>(), Keep.Left);
        await TakesAsync(6, () => Assert.ThrowsAsync<TimeoutException>(() => Run(twoTicks.IdleTimeout(4 * Second))));
        // Each source runs for so long that the backoff begins anew.
        var restarts = RestartSettings.Create(Second, 30 * Second, randomFactor: 0);
        return await TakesAsync(8, () => Run(RestartSource.WithBackoff(() => Source.Single(1).InitialDelay(2 * Second), restarts).Take(3)));

        Task Run<TMat>(Source<int, TMat> source) => source.RunWith(Sink.Ignore<int>(), system.Materializer());
    }

    private static async Task<object> PersistAsync(ActorSystem system)
    {
        var first = system.ActorOf<Sum>();
        Assert.Equal(2, await first.Ask<int>(2, Second));
        await first.GracefulStop(Second);
        Assert.Equal(5, await system.ActorOf<Sum>().Ask<int>(3, Second));
        return VirtualTime.Elapsed;
    }

    private sealed class Named : UntypedActor
    {
        protected override void OnReceive(object message) => Sender.Tell(Self.Path.Name);
    }

    private sealed class ShortLived(List<TimeSpan> starts) : ReceiveActor
    {
        protected override void PreStart()
        {
            starts.Add(VirtualTime.Elapsed);
            Context.Stop(Self);
        }
    }

    private sealed class Late : ReceiveActor, IWithUnboundedStash
    {
        public Late()
        {
            SetReceiveTimeout(Second);
            Receive<string>(_ => Stash.Stash());
            Receive<ReceiveTimeout>(_ =>
            {
                Become(() => Receive<string>(text => Sender.Tell(text)));
                Stash.UnstashAll();
            });
        }

        public IStash Stash { get; set; } = null!;
    }

    private sealed class Sum : ReceivePersistentActor
    {
        private int sum;

        public Sum()
        {
            Recover<int>(added => sum += added);
            Command<int>(added => Persist(added, _ => Sender.Tell(sum += added)));
        }

        public override string PersistenceId => "sum";
    }
}
