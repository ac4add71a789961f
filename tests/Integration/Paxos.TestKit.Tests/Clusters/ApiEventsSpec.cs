using System.Text.RegularExpressions;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Coordination;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Runtime;
using Xunit.Abstractions;

namespace Paxos.TestKit.Tests.Clusters;

/// <summary>Each app uses one feature correctly. Paxos.TestKit.Tests/README.md has the rates that the nightly test prints.</summary>
public sealed class ApiEventsSpec(ITestOutputHelper output)
{
    private const int Seeds = 40;
    private const FaultKinds WithLimits = FaultKinds.All | FaultKinds.Overload | FaultKinds.FullQuota;

    private static readonly TimeSpan Second = TimeSpan.FromSeconds(1);

    [Theory]
    [Trait("Tier", "nightly")]
    [InlineData("watch", FaultKinds.All, "watch resets,ended watches,unknown outcomes,calls without a quorum,leader changes,restarts")]
    [InlineData("watch", WithLimits, "overloaded calls,calls over the quota")]
    [InlineData("session", FaultKinds.All, "expired sessions")]
    [InlineData("lock", FaultKinds.All, "expired locks,stale tokens,regained locks")]
    public async Task Each_event_of_a_feature_occurs_in_a_quarter_of_the_seeds(string feature, FaultKinds kinds, string events)
    {
        List<string> lines = [];
        for (var seed = 1; seed <= Seeds; seed++)
            lines.Add(await CoverageAsync(seed, () => ExploreAsync(feature, kinds, seconds: 30)));

        var rates = events.Split(',').ToDictionary(name => name, name => lines.Count(line => Regex.IsMatch(line, $"{name}: [1-9]")));
        output.WriteLine($"Seeds of {Seeds}: {string.Join(", ", rates)}");
        Assert.All(rates, rate => Assert.InRange(rate.Value, Seeds / 4, Seeds));
    }

    [Theory]
    [Trait("Tier", "ci")]
    [InlineData(FaultKinds.Overload, @"resets: 0, ended watches: 0, overloaded calls: \d+\.$")]
    [InlineData(FaultKinds.FullQuota, @"resets: 0, ended watches: 0, calls over the quota: \d+\.$")]
    [InlineData(FaultKinds.SlowDisk, @"resets: 0, ended watches: 0\.$")]
    public async Task Fewer_kinds_cause_only_their_own_events(FaultKinds kinds, string counts) =>
        Assert.Matches(counts, await CoverageAsync(seed: 1, () => ExploreAsync("watch", kinds, seconds: 3)));

    [Fact]
    [Trait("Tier", "ci")]
    public async Task The_listed_faults_repeat_their_run()
    {
        var (drawn, options) = (new SpecRun(), new RunOptions(Seed: 0, 600 * Second));
        // Few seeds have a fault at the second of two like events, and most changes of the nodes change what a seed does.
        while (options.Seed < Seeds && !drawn.Faults.Exists(fault => fault is { Kind: RandomKind.WatchReset, Ordinal: > 0 }))
        {
            (drawn, options) = (new SpecRun(), options with { Seed = options.Seed + 1 });
            await drawn.RunAsync(options, () => ExploreAsync("watch", WithLimits, seconds: 8));
        }
        var given = new SpecRun { Given = RandomFault.Parse(RandomFault.Format(drawn.Faults)) };
        await given.RunAsync(options, () => ExploreAsync("watch", WithLimits, seconds: 8));

        Assert.Contains(drawn.Faults, fault => fault.Kind == RandomKind.WatchReset);
        Assert.Contains(drawn.Faults, fault => fault.Ordinal > 0);
        Assert.Equal(drawn.Faults, given.Faults);
        Assert.Equal((null, drawn.Result.Trace), (given.Result.Failure, given.Result.Trace));
    }

    [Fact]
    public async Task A_reset_takes_the_place_of_a_notification_of_a_machine()
    {
        var run = new SpecRun { Given = RandomFault.Parse("WatchReset:app:3:0.1:Both:Changed:app:0") };
        await run.RunAsync(new RunOptions(Seed: 1, 600 * Second), async () =>
        {
            await using var cluster = await SimulatedCluster.StartAsync(1, setup: PaxosSetup.Empty.WithMachine("echo", () => new Echo()));
            var echo = cluster.StartApp().StateMachine<int, int>("echo");
            var events = echo.WatchAsync("echo", options: new() { Consistency = Consistency.Local })
            .Select(it => it.IsReset ? "reset" : $"{it.Notification}").Take(3).ToListAsync();
            var faults = cluster.ExploreAsync(FaultKinds.All, 6 * Second);
            await VirtualTime.DelayAsync((4.5 * Second) - VirtualTime.Elapsed);

            await echo.ApplyAsync(1);
            await faults;
            await echo.ApplyAsync(2);

            Assert.Equal(["reset", "reset", "2"], await events);
        });

        Assert.Null(run.Result.Failure);
    }

    [Theory]
    [InlineData(2, 0)]
    [InlineData(5, 1)]
    public async Task Lost_renewals_end_a_lock_only_if_it_is_old_enough_to_expire(int atSeconds, int losses)
    {
        var run = new SpecRun { Given = RandomFault.Parse($"LostRenewals:a:{atSeconds}:0.001:Both:AnyTime:a:0") };
        await run.RunAsync(new RunOptions(Seed: 1, 600 * Second), async () =>
        {
            await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
            var report = cluster["a"].Lock("report", new LockOptions { Timeout = 4 * Second });
            var held = await report.AcquireAsync();

            Assert.Single(await cluster.ExploreAsync(FaultKinds.All, 6 * Second));

            Assert.Equal(losses == 0, held.IsHeld);
            await held.DisposeAsync();
            await report.AcquireAsync();
        });

        Assert.Null(run.Result.Failure);
        Assert.Equal((losses, losses), (run.CountOf(CoveredEvent.ExpiredLock), run.ApiEvents[ApiEvent.RegainedLock]));
    }

    private static async Task<string> CoverageAsync(int seed, Func<Task> spec)
    {
        List<string> lines = [];
        await VirtualTime.RunAsync(new VirtualTimeOptions { FirstSeed = seed, Output = lines.Add, RepeatsFailedSeed = false }, spec);
        return lines.Single(line => line.StartsWith("Seeds passed", StringComparison.Ordinal));
    }

    private static async Task ExploreAsync(string feature, FaultKinds kinds, int seconds)
    {
        await using var cluster = await SimulatedCluster.StartAsync();
        Dictionary<string, SortedSet<string>> caches = [];
        List<Task> loops = [];
        cluster.StartApp();
        cluster.StartActors((name, _, paxos) => loops.AddRange(feature switch
        {
            "watch" => [RepeatAsync(() => CacheAsync(paxos, caches[name] = [])), RepeatAsync(() => ToggleAsync(paxos))],
            "session" => [RepeatAsync(() => KeepSessionAsync(paxos))],
            _ => [RepeatAsync(() => WriteFencedAsync(paxos))],
        }));

        await cluster.ExploreAsync(kinds, seconds * Second);

        Assert.All(loops, loop => Assert.Null(loop.Exception));
        await cluster.UntilAsync(AreCachesRightAsync, "the caches have the stored keys", within: 10 * Second);

        async Task<bool> AreCachesRightAsync()
        {
            var stored = await cluster["a"].Registers.RangeAsync("flags/", consistency: Consistency.Local);
            return caches.Values.All(cache => cache.SetEquals(stored.Items.Select(item => item.Key)));
        }
    }

    private static async Task RepeatAsync(Func<Task> work)
    {
        while (true)
        {
            if (await Record.ExceptionAsync(work) is not (null or PaxosException or OperationCanceledException) and var bug)
                throw bug;
            await Task.Delay(Second);
        }
    }

    private static async Task CacheAsync(IPaxos paxos, SortedSet<string> keys)
    {
        var revision = 0UL;
        await foreach (var batch in paxos.Registers.WatchBatchesAsync("flags/", isPrefix: true))
        {
            Assert.True(batch.Revision >= revision);
            revision = batch.Revision;
            if (batch.IsReset)
                keys.Clear();
            foreach (var change in batch.Events)
                _ = change.Value is null ? keys.Remove(change.Key) : keys.Add(change.Key);
        }
    }

    private static Task ToggleAsync(IPaxos paxos) => Random.Shared.Next(4) == 0
        ? paxos.Registers.DeletePrefixAsync($"flags/{Random.Shared.Next(10)}")
        : paxos.Register<string>($"flags/{Random.Shared.Next(100)}").WriteAsync("on");

    private static async Task KeepSessionAsync(IPaxos paxos)
    {
        await using var session = await paxos.Registers.OpenSessionAsync(15 * Second);
        await Task.Delay(Timeout.Infinite, session.Ended);
    }

    private static async Task WriteFencedAsync(IPaxos paxos)
    {
        await using var held = await paxos.Lock("report").AcquireAsync();
        while (held.IsHeld)
        {
            await Record.ExceptionAsync(() => paxos.Register<string>("report").PutAsync("done", new() { FencingToken = held.Token }));
            await Task.Delay(Second);
        }
    }

    private sealed class Echo() : StateMachine<int, int, int>(0)
    {
        public override int Apply(int command, in Context context)
        {
            Notify("echo", command);
            return command;
        }
    }
}
