using System.Diagnostics;
using System.Threading.Channels;
using Akka.Hosting;
using Akka.Streams;
using Akka.Streams.Dsl;
using Microsoft.Extensions.Caching.Memory;
using Microsoft.Extensions.DependencyInjection;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Hosting;
using Paxos.TestKit.Runtime;
using Polly;
using Polly.CircuitBreaker;

namespace Paxos.TestKit.AkkaCluster.Tests;

/// <summary>One test for each construct of this package in docs/reference/testkit.md. The build step has rewritten this assembly.</summary>
public sealed class ConstructTests
{
    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);
    private static readonly Stopwatch SinceStart = Stopwatch.StartNew();
    private static readonly TimeProvider Clock = TimeProvider.System;
    private static readonly Random Dice = new();

    private static readonly Dictionary<string, Func<Task<object>>> Constructs = new()
    {
        ["`DateTime.UtcNow`"] = ClocksAsync,
        ["`Stopwatch`"] = StopwatchesAsync,
        ["`Guid.NewGuid()`"] = () => Task.FromResult<object>(Guids()),
        ["`new Random()`"] = () => Task.FromResult<object>((new Random().Next(), Dice.Next())),
        ["`Task.Yield`"] = YieldAsync,
        ["channels"] = ChannelsAsync,
        ["Akka.Streams"] = StreamsAsync,
        ["`ChannelSink`"] = StreamExitsAsync,
        ["Polly"] = BreakersAsync,
        ["`IMemoryCache`"] = CachesAsync,
    };

    public static TheoryData<string> Rows => [.. Constructs.Keys];

    [Theory]
    [MemberData(nameof(Rows))]
    public async Task Two_runs_of_a_seed_are_equal(string row)
    {
        List<(RunResult Run, object? Result)> runs = [];
        while (runs.Count < 2)
        {
            object? result = null;
            var run = await VirtualRun.RunAsync(new RunOptions(Seed: 1, 60 * Second), async () => result = await Constructs[row]());
            Assert.True(run.Failure is null, $"{run.Failure}");
            runs.Add((run, result));
        }

        Assert.Equal(runs[0], runs[1]);
        var page = await File.ReadAllTextAsync(Path.Combine(Repository.Root, "docs", "reference", "testkit.md"));
        Assert.Contains($"\n| {row}", page, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Outside_virtual_time_the_code_gets_the_real_things()
    {
        // Reflection is not rewritten.
        var now = typeof(DateTime).GetProperty(nameof(DateTime.UtcNow))!;
        Assert.InRange(((DateTime)now.GetValue(null)!).Ticks - DateTime.UtcNow.Ticks, -TimeSpan.TicksPerDay, TimeSpan.TicksPerDay);
        Assert.Same(typeof(TimeProvider).GetProperty(nameof(TimeProvider.System))!.GetValue(null), TimeProvider.System);
        Assert.IsType<Stopwatch>(Stopwatch.StartNew());
        Assert.NotSame(Random.Shared, new Random());
        Assert.NotEqual(Guids(), Guids());
        Assert.Same(typeof(Channel).Assembly, Channel.CreateBounded<int>(1).GetType().Assembly);
        await Task.Run(async () =>
        {
            await Task.Yield();
            Assert.Null(SynchronizationContext.Current);
        });
    }

    [Fact]
    public void A_stack_trace_keeps_its_line()
    {
        var frame = new StackTrace(Assert.Throws<FormatException>(ThrowAfterAClock), fNeedFileInfo: true).GetFrame(0)!;

        Assert.Contains("throw new FormatException", File.ReadAllLines(frame.GetFileName()!)[frame.GetFileLineNumber() - 1]);

        static void ThrowAfterAClock()
        {
            var now = DateTime.UtcNow;
            throw new FormatException($"{now}");
        }
    }

    [Fact]
    public void The_test_runner_is_not_rewritten() => Assert.Equal(
        ["Polly.Core"],
        from name in (string[])["Polly.Core", "xunit.execution.dotnet", "Microsoft.TestPlatform.CrossPlatEngine"]
        where System.Reflection.Assembly.Load(name).GetReferencedAssemblies().Any(each => each.Name == "Paxos.TestKit.Cluster")
        select name);

    private static (Guid, Guid) Guids()
    {
        var (random, ordered) = (Guid.NewGuid(), Guid.CreateVersion7());
        Assert.Equal((4, 7), (random.Version, ordered.Version));
        return (random, ordered);
    }

    // Each process reads its own clock.
    private static async Task<object> ClocksAsync()
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        var (before, ticks) = (DateTime.UtcNow, Environment.TickCount64);
        await Task.Delay(5 * Second);
        Assert.Equal((5 * Second, 5000), (DateTime.UtcNow - before, Environment.TickCount64 - ticks));
        Assert.All([DateTimeOffset.Now, DateTime.Now, TimeProvider.System.GetUtcNow()], now => Assert.Equal(DateTimeOffset.UtcNow, now));
        Assert.Equal(DateTimeOffset.UtcNow, Clock.GetUtcNow());
        cluster.ShiftWallClock("a", TimeSpan.FromHours(1));
        var onNode = new TaskCompletionSource<DateTime>();
        cluster.System("a").Scheduler.Advanced.ScheduleOnce(Second, () => onNode.SetResult(DateTime.UtcNow), cancelable: null);
        Assert.Equal(TimeSpan.FromHours(1), await onNode.Task - VirtualTime.Clock.GetUtcNow().UtcDateTime);
        return before;
    }

    private static async Task<object> StopwatchesAsync()
    {
        var (watch, since, stamp) = (Stopwatch.StartNew(), SinceStart.Elapsed, Stopwatch.GetTimestamp());
        await Task.Delay(2 * Second);
        watch.Stop();
        await Task.Delay(Second);
        Assert.Equal(2000, watch.ElapsedMilliseconds);
        Assert.Equal((3 * Second, 3 * Second), (SinceStart.Elapsed - since, Stopwatch.GetElapsedTime(stamp)));
        watch.Restart();
        await Task.Delay(Second);
        Assert.Equal(Stopwatch.Frequency, watch.ElapsedTicks);
        return stamp;
    }

    private static async Task<object> YieldAsync()
    {
        var order = "";
        await Task.WhenAll("abc".Select(name => Task.Run(async () =>
        {
            for (var turn = 0; turn < 5; turn++, order += name)
                await Task.Yield();
            Assert.Null(SynchronizationContext.Current);
        })));
        return order;
    }

    private static async Task<object> ChannelsAsync()
    {
        using var limit = new CancellationTokenSource(10 * Second);
        var (bounded, unbounded) = (Channel.CreateBounded<int>(1), Channel.CreateUnbounded<int>(new() { SingleReader = true }));
        var forwarding = Task.Run(async () =>
        {
            await foreach (var item in bounded.Reader.ReadAllAsync(limit.Token))
                await unbounded.Writer.WriteAsync(item, limit.Token);
        });
        var writers = Enumerable.Range(0, 5).Select(item => Task.Run(() => bounded.Writer.WriteAsync(item, limit.Token).AsTask())).ToList();
        List<int> read = [];
        while (read.Count < writers.Count)
            read.Add(await Task.Run(() => unbounded.Reader.ReadAsync().AsTask()));
        bounded.Writer.Complete();
        await forwarding;
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => unbounded.Reader.ReadAsync(limit.Token).AsTask());
        var ordered = Channel.CreateBounded<int>(1);
        var writes = Task.WhenAll(read.Select(item => ordered.Writer.WriteAsync(item).AsTask()).ToList());
        Assert.Equal(read, await ordered.Reader.ReadAllAsync().Take(read.Count).ToListAsync());
        await writes;
        ordered.Writer.Complete(new FormatException());
        await Assert.ThrowsAsync<ChannelClosedException>(() => ordered.Reader.ReadAsync().AsTask());
        await Assert.ThrowsAsync<ChannelClosedException>(() => ordered.Writer.WriteAsync(1).AsTask());
        return string.Concat(read);
    }

    private static async Task<object> StreamExitsAsync()
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        var (streams, ticks) = (cluster.System("a").Materializer(), Source.Tick(Second, Second, 7).Take(2));
        var (writer, written) = Source.Channel<int>(bufferSize: 1).PreMaterialize(streams);
        ticks.RunWith(ChannelSink.FromWriter(writer, isOwner: true), streams);
        IAsyncEnumerable<int>[] exits =
        [
            ticks.RunWith(ChannelSink.AsReader<int>(1), streams).ReadAllAsync(),
            ChannelSource.FromReader(ticks.RunWith(ChannelSink.AsReader<int>(8), streams)).RunAsAsyncEnumerable(streams),
            written.RunAsAsyncEnumerable(streams),
        ];
        var read = await Task.WhenAll(exits.Select(exit => Task.Run(() => exit.ToListAsync().AsTask())));
        Assert.All(read, items => Assert.Equal([7, 7], items));
        return VirtualTime.Elapsed;
    }

    private static async Task<object> BreakersAsync()
    {
        var pipeline = new ResiliencePipelineBuilder().AddCircuitBreaker(new() { MinimumThroughput = 2 }).Build();
        var policy = Policy.Handle<FormatException>().CircuitBreakerAsync(2, 5 * Second);
        Func<Func<Task>, Task>[] breakers = [call => pipeline.ExecuteAsync(_ => new ValueTask(call())).AsTask(), policy.ExecuteAsync];
        foreach (var breaker in breakers)
        {
            for (var failures = 0; failures < 2; failures++)
                await Assert.ThrowsAsync<FormatException>(() => breaker(() => throw new FormatException()));
            await Assert.ThrowsAsync<BrokenCircuitException>(() => breaker(() => Task.CompletedTask));
            // The break of 5 s must end in virtual time.
            await Task.Delay(6 * Second);
            await breaker(() => Task.CompletedTask);
        }
        var retries = new ResiliencePipelineBuilder().AddRetry(new() { UseJitter = true }).Build();
        await Assert.ThrowsAsync<FormatException>(() => retries.ExecuteAsync(_ => throw new FormatException()).AsTask());
        return VirtualTime.Elapsed;
    }

    private static async Task<object> CachesAsync()
    {
        await using var cluster = await HostedCluster.StartAsync(nodes: 1, app => app.Services.AddMemoryCache().AddAkka("shop", _ => { }));
        using var own = new MemoryCache(new MemoryCacheOptions());
        foreach (var cache in (IMemoryCache[])[own, cluster.ServicesOf("a").GetRequiredService<IMemoryCache>()])
        {
            // The entry must expire between the two virtual delays.
            cache.Set("price", 7, 10 * Second);
            await Task.Delay(9 * Second);
            Assert.Equal(7, cache.Get("price"));
            await Task.Delay(2 * Second);
            Assert.Null(cache.Get("price"));
        }
        return VirtualTime.Elapsed;
    }

    private static async Task<object> StreamsAsync()
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        var (streams, since) = (cluster.System("a").Materializer(), VirtualTime.Elapsed);
        await Assert.ThrowsAsync<TimeoutException>(() => Source.Never<int>().IdleTimeout(Second).RunWith(Sink.First<int>(), streams));
        await Source.From(Enumerable.Range(0, 10)).Throttle(2, Second, 2, ThrottleMode.Shaping).RunWith(Sink.Ignore<int>(), streams);
        Assert.InRange(VirtualTime.Elapsed - since, 5 * Second, 5.1 * Second);
        return VirtualTime.Elapsed;
    }
}
