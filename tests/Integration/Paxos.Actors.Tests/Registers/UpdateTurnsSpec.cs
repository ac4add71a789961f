using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

public sealed class UpdateTurnsSpec
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public static TheoryData<string> Callers => ["a", "app"];

    [Theory]
    [MemberData(nameof(Callers))]
    public Task Each_caller_of_one_process_needs_one_attempt_and_has_its_own_event(string caller) => RunAsync(caller, async (_, paxos) =>
    {
        var start = await paxos.Register<int>("n").WriteAsync(0);
        var runs = 0;

        var updates = await Task.WhenAll(Enumerable.Range(0, 60).Select(_ => paxos.Register<int>("n").UpdateAsync(Count, maxAttempts: 1)));

        Assert.Equal(Enumerable.Range(1, 60), updates.Select(update => update.Value));
        var changes = paxos.Register<int>("n").WatchAsync(WatchPosition.EndOf(start.Version));
        Assert.Equal(updates, await changes.Take(60).Select(each => each.Value!).ToArrayAsync());
        Assert.Equal(60, runs);

        int Count(int old)
        {
            runs++;
            return old + 1;
        }
    });

    [Theory]
    [MemberData(nameof(Callers))]
    public Task Without_a_quorum_each_queued_caller_fails_within_one_timeout(string caller) => RunAsync(caller, async (cluster, paxos) =>
    {
        cluster.Network.Isolate(caller);

        await Task.WhenAll(Enumerable.Range(0, 40).Select(async i =>
        {
            await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(i * 100));
            var began = VirtualTime.Elapsed;
            await Assert.ThrowsAsync<NotAppliedException>(() => paxos.Register<int>("n").UpdateAsync(old => old + 1));
            Assert.InRange(VirtualTime.Elapsed - began, TimeSpan.Zero, Timeout * 1.2);
        }));

        Assert.Null(await cluster["b"].Register<int>("n").ReadAsync());
    });

    [Theory]
    [MemberData(nameof(Callers))]
    [Trait("Tier", "ci")]
    public Task A_queue_that_loses_its_quorum_midway_fails_within_one_timeout(string caller) => RunAsync(caller, async (cluster, paxos) =>
    {
        var calls = Enumerable.Range(0, 40).Select(_ => paxos.Register<int>("n").UpdateAsync(old => old + 1)).ToList();
        await calls[10];

        foreach (var node in cluster.Others(await cluster.LeaderAsync()))
            cluster.Network.Isolate(node);
        await VirtualTime.DelayAsync(Timeout * 1.2);

        Assert.All(calls, call => Assert.True(call.IsCompletedSuccessfully || call.Exception?.InnerException is PaxosException));
        await Assert.ThrowsAsync<NotAppliedException>(() => calls[^1]);
    });

    [Fact]
    public Task A_queue_that_always_loses_does_not_repeat_all_attempts_for_each_caller() => RunAsync("a", async (cluster, paxos) =>
    {
        var (number, runs) = (paxos.Register<int>("n"), 0);

        var refusals = await Task.WhenAll(
            Enumerable.Range(0, 10).Select(_ => Assert.ThrowsAsync<NotAppliedException>(() => number.UpdateAsync(Lose, maxAttempts: 5))));

        Assert.All(refusals, refusal => Assert.Equal(NotAppliedReason.Contended, refusal.Reason));
        Assert.Equal(5 + 9, runs);

        int Lose(int old)
        {
            _ = number.WriteAsync(++runs);
            return -1;
        }
    });

    [Fact]
    public Task A_queue_that_moves_may_take_longer_than_the_timeout() => RunAsync("a", async (cluster, paxos) =>
    {
        foreach (var node in cluster.Names)
            cluster.DiskOf(node).Slow(TimeSpan.FromMilliseconds(200));
        var began = VirtualTime.Elapsed;

        await Task.WhenAll(Enumerable.Range(0, 40).Select(_ => paxos.Register<int>("n").UpdateAsync(old => old + 1)));

        Assert.True(VirtualTime.Elapsed - began > Timeout);
    });

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public Task A_canceled_caller_leaves_at_once_and_the_others_go_on(int canceled) => RunAsync("a", async (_, paxos) =>
    {
        using var source = new CancellationTokenSource();
        var calls = Enumerable.Range(0, 3)
            .Select(i => paxos.Register<int>("n").UpdateAsync(old => old + 1, ct: i == canceled ? source.Token : default)).ToList();
        var began = VirtualTime.Elapsed;

        source.Cancel();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => calls[canceled]);
        Assert.Equal(began, VirtualTime.Elapsed);
        Assert.Equal(2, (await calls[2]).Value);
    });

    [Theory]
    [InlineData("loses")]
    [InlineData("throws")]
    [InlineData("is too large")]
    public Task A_stale_value_of_the_last_turn_costs_no_attempt(string withStaleValue) => RunAsync("a", async (cluster, paxos) =>
    {
        var text = paxos.Register<string>("text");
        List<string?> seen = [];

        var first = text.UpdateAsync(_ => "stale");
        var second = await text.UpdateAsync(Append, maxAttempts: 1);

        Assert.Equal((await first).Value, seen[0]);
        Assert.Equal((2, $"{seen[1]}!"), (seen.Count, second.Value));

        string Append(string? old)
        {
            seen.Add(old);
            if (seen.Count > 1)
                return $"{old}!";
            if (withStaleValue == "loses")
                _ = text.WriteAsync("fresh");
            return withStaleValue switch
            {
                "loses" => "lost",
                "throws" => throw new InvalidOperationException(),
                _ => new string('x', IRegisterStore.MaxValueBytes + 1),
            };
        }
    });

    [Fact]
    public Task An_abandoned_write_is_neither_lost_nor_repeated_by_the_next_turn() => RunAsync("a", async (cluster, paxos) =>
    {
        var number = paxos.Register<int>("n");
        using var source = new CancellationTokenSource();
        var first = number.UpdateAsync(old => old + 1);
        var abandoned = number.UpdateAsync(old => old + 10, ct: source.Token);
        var last = number.UpdateAsync(old => old + 100);
        foreach (var node in cluster.Names)
            cluster.DiskOf(node).Slow(TimeSpan.FromMilliseconds(50));
        await first;
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(10));

        source.Cancel();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => abandoned);
        Assert.Equal(111, (await last).Value);
    });

    [Theory]
    [InlineData("a", "at once", "never")]
    [InlineData("app", "at once", "never")]
    [InlineData("app", "after a rest", "never")]
    [InlineData("app", "at once", "before")]
    [InlineData("app", "at once", "after")]
    public Task A_process_pauses_for_a_rival_but_not_for_its_own_abandoned_write(string caller, string goesOn, string rivalWrites) =>
        RunAsync(caller, async (cluster, paxos) =>
        {
            var (number, rival) = (paxos.Register<int>("n"), cluster["b"].Register<int>("n"));
            using var source = new CancellationTokenSource();
            foreach (var node in cluster.Names)
                cluster.DiskOf(node).Slow(TimeSpan.FromMilliseconds(50));
            await number.UpdateAsync(_ => 1);
            if (rivalWrites == "before")
                await rival.WriteAsync(1);
            var abandoned = number.UpdateAsync(old => old + 100, ct: source.Token);
            await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(10));
            source.Cancel();
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => abandoned);
            if (goesOn == "after a rest")
                await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
            Assert.Equal(102, (await number.UpdateAsync(old => old + 1, maxAttempts: 1)).Value);
            if (rivalWrites == "after")
                await rival.WriteAsync(1);

            List<TimeSpan> latencies = [];
            while (latencies.Count < 12)
            {
                var began = VirtualTime.Elapsed;
                await number.UpdateAsync(old => old + 1);
                latencies.Add(VirtualTime.Elapsed - began);
            }

            // The pause for a rival comes after 8 writes, and lasts as long as 24 writes.
            var hasPaused = latencies.Max() > 8 * latencies.Order().ElementAt(latencies.Count / 2);
            Assert.Equal(rivalWrites != "never", hasPaused);
        });

    [Fact]
    public Task A_function_that_changes_its_argument_and_throws_leaves_no_trace() => RunAsync("a", async (_, paxos) =>
    {
        var list = paxos.Register<List<int>>("list");

        var first = list.UpdateAsync(_ => [1]);
        var failing = list.UpdateAsync(old =>
        {
            old!.Add(2);
            throw new InvalidOperationException();
        });
        var last = await list.UpdateAsync(old => [.. old!, 3]);

        await Assert.ThrowsAsync<InvalidOperationException>(() => failing);
        Assert.Equal([1], (await first).Value);
        Assert.Equal([1, 3], last.Value);
    });

    [Theory]
    [Trait("Tier", "ci")]
    [InlineData("a b c", 20, 20, 20)]
    [InlineData("a b c", 1, 1, 1)]
    [InlineData("a b app", 20, 20, 20)]
    [InlineData("a b app", 20, 20, 1)]
    public Task No_process_starves_the_others(string processes, params int[] callers) => RunAsync("app", async (cluster, app) =>
    {
        var (counts, total) = (new int[3], 0);

        await Task.WhenAll(processes.Split(' ').SelectMany((process, index) =>
            Enumerable.Range(0, callers[index]).Select(async _ =>
            {
                var number = (process == "app" ? app : cluster[process]).Register<int>("n");
                for (; total < 1000; total++, counts[index]++)
                    await number.UpdateAsync(old => old + 1);
            })));

        Assert.Equal(total, (await app.Register<int>("n").ReadAsync())!.Value);
        Assert.True(counts.Min() >= total / 6, string.Join(' ', counts));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_rare_update_gets_past_a_process_that_never_rests() => RunAsync("app", async (cluster, app) =>
    {
        var (number, isDone) = (cluster[await cluster.LeaderAsync()].Register<int>("n"), false);
        var busy = Task.WhenAll(Enumerable.Range(0, 5).Select(async _ =>
        {
            while (!isDone)
                await number.UpdateAsync(old => old + 1);
        }));

        for (var i = 0; i < 10; i++)
        {
            await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(150));
            await app.Register<int>("n").UpdateAsync(old => old + 1_000_000);
        }

        isDone = true;
        await busy;
        Assert.Equal(10, (await number.ReadAsync())!.Value / 1_000_000);
    });

    // Each spec also shows that no queue stays behind.
    private static Task RunAsync(string caller, Func<SimulatedCluster, IPaxos, Task> spec) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        IPaxos paxos = caller == "app" ? cluster.StartApp(more: "paxos.client.operation-timeout = 5s") : cluster[caller];
        await paxos.ReadyAsync();
        await spec(cluster, paxos);
        Assert.Equal(0, ((IHasContext)paxos.Registers).Updates!.Count);
    });
}
