using Akka.Actor;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Wire;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A wait ends with the chosen value, whichever message or process is lost, and costs nothing meanwhile.</summary>
public sealed class WaitForDecisionSpec
{
    private static readonly TimeSpan AWhile = TimeSpan.FromSeconds(5);

    public static IEnumerable<object[]> Troubles =>
        from at in (string[])["c", "app"]
        from trouble in (string[])["none", "lost Chosen", "dead proposer", "full disk", "no quorum", "restart", "pause"]
        where at is "app" || trouble is not ("restart" or "pause")
        select new object[] { at, trouble };

    [Theory]
    [MemberData(nameof(Troubles))]
    [Trait("Tier", "ci")]
    public Task A_wait_gets_the_value_and_proposes_none(string at, string trouble) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(StoredDecisions.SmallReserve);
        var waiter = CallerAt(cluster, at);
        if (trouble is "full disk")
        {
            await cluster.SetFreeSpaceAsync("c", mebibytes: 0);
            await cluster.DecideManyAsync(100, new string('n', 400));
            await cluster.UntilAsync(() => cluster["c"].DecisionBoard.Store.IsFull, "c is full");
        }
        if (trouble is "no quorum")
            Array.ForEach(["a", "b"], cluster.Network.Isolate);
        var proposals = cluster.Network.Watch(envelope => envelope is { Name: "color", Message: Prepare or Accept });
        var wait = waiter.WaitForDecisionAsync("color");
        await VirtualTime.DelayAsync(3 * AWhile);
        Assert.Equal((false, 0), (wait.IsCompleted, proposals.Fired));

        await DecideAsync(cluster, trouble);

        await cluster.UntilAsync(() => wait.IsCompleted, "the wait is over", AWhile);
        Assert.Equal("blue", await wait);
        Assert.Equal("blue", await waiter.WaitForDecisionAsync("color"));
    });

    [Theory]
    [InlineData("c")]
    [InlineData("app")]
    [Trait("Tier", "ci")]
    public Task A_wait_ends_when_it_is_canceled_or_its_name_is_retired(string at) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var waiter = CallerAt(cluster, at);
        using var cancel = new CancellationTokenSource();
        var (canceled, other) = (waiter.WaitForDecisionAsync("color", cancel.Token), waiter.WaitForDecisionAsync("color"));
        await cluster.UntilAsync(() => WaitingBytes(cluster) > 0, "a member has the waits");
        await cancel.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => canceled);
        await cluster["a"].RetireDecisionsAsync("color", below: null, force: true);
        await Assert.ThrowsAsync<DecisionRetiredException>(() => other);
        await Assert.ThrowsAsync<DecisionRetiredException>(() => waiter.WaitForDecisionAsync("color"));
        await Assert.ThrowsAsync<ArgumentException>(() => waiter.WaitForDecisionAsync("/color"));
        await cluster.UntilAsync(() => WaitingBytes(cluster) == 0, "no member has a wait");
    });

    [Theory]
    [InlineData("c")]
    [InlineData("app")]
    public Task A_wait_may_begin_before_the_cluster(string at) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        cluster.Start("c");
        var wait = CallerAt(cluster, at).WaitForDecisionAsync("color");
        await VirtualTime.DelayAsync(2 * AWhile);
        cluster.Start("a");
        cluster.Start("b");
        await cluster.ReadyAsync();
        await cluster["a"].DecideAsync("color", "blue");
        Assert.Equal("blue", await wait);
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_member_forgets_the_waits_of_a_dead_client() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        _ = cluster.StartApp().WaitForDecisionAsync("color");
        await cluster.UntilAsync(() => WaitingBytes(cluster) > 0, "a member has the wait");
        await cluster.CrashAsync("app");
        await cluster.UntilAsync(() => WaitingBytes(cluster) == 0, "no member has a wait", TimeSpan.FromSeconds(70));
    });

    [Fact]
    public Task An_actor_waits_with_a_message_until_its_timeout_or_its_end() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var probe = cluster.CreateTestProbe("c");
        cluster["c"].Decisions.Tell(new Decision.Wait("color", TimeSpan.FromSeconds(1)), probe.Ref);
        await probe.ExpectMsgAsync<Decision.Undecided>();
        cluster["c"].Decisions.Tell(new Decision.Wait("color", Timeout.InfiniteTimeSpan), probe.Ref);
        cluster["c"].Decisions.Tell(new Decision.Wait("shape", Timeout.InfiniteTimeSpan), probe.Ref);
        await cluster["a"].DecideAsync("color", "blue");
        Assert.Equal(new Decision.Decided("color", "blue"), await probe.ExpectMsgAsync<Decision.Decided>());
        Assert.NotEqual(0, WaitingBytes(cluster));
        probe.Ref.Tell(PoisonPill.Instance, ActorRefs.NoSender);
        await cluster.UntilAsync(() => WaitingBytes(cluster) == 0, "no member has a wait");
    });

    [Theory]
    [InlineData("c")]
    [InlineData("app")]
    [Trait("Tier", "ci")]
    public Task Waits_beyond_the_budget_are_refused_and_the_others_go_on(string at) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.memory-bytes = 4MiB");
        var waiter = CallerAt(cluster, at);
        List<Task<string>> waits = [.. Enumerable.Range(0, 600).Select(number => waiter.WaitForDecisionAsync($"order/{number}"))];
        await VirtualTime.DelayAsync(AWhile);
        var refused = waits.FindAll(wait => wait.IsFaulted);
        Assert.InRange(refused.Count, 100, 599);
        Assert.All(refused, wait =>
            Assert.Equal(NotAppliedReason.Overloaded, ((NotAppliedException)wait.Exception!.InnerException!).Reason));
        var first = waits.FindIndex(wait => !wait.IsFaulted);
        await cluster["a"].DecideAsync($"order/{first}", "x");
        Assert.Equal("x", await waits[first]);
    });

    [Theory]
    [InlineData("c")]
    [InlineData("app")]
    [Trait("Tier", "ci")]
    public Task Ten_thousand_waits_cause_no_message_for_each_name(string at) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.memory-bytes = 256MiB");
        var waiter = CallerAt(cluster, at);
        // A client begins at any member, and then moves to the leader.
        await VirtualTime.DelayAsync(AWhile);
        var reads = cluster.Network.Watch<Report>(from: cluster.Others(at is "app" ? await cluster.LeaderAsync() : at)[0]);
        List<Task<string>> waits = [.. Enumerable.Range(0, 10_000).Select(number => waiter.WaitForDecisionAsync($"order/{number}"))];
        await VirtualTime.DelayAsync(2 * AWhile);
        var before = reads.Fired;
        var traffic = cluster.Network.Watch(envelope => envelope.Message is DecisionMessage or ListNames);
        await VirtualTime.DelayAsync(2 * AWhile);
        Assert.Equal((10_000, 10_000), (before, reads.Fired));
        Assert.InRange(traffic.Fired, 1, 33);

        var names = await cluster.DecideManyAsync(1000);
        Assert.Equal(names, (await Task.WhenAll(waits[..1000])).Order(StringComparer.Ordinal));
        Assert.DoesNotContain(waits[1000..], wait => wait.IsCompleted);
    });

    private static IPaxos CallerAt(SimulatedCluster cluster, string at) => at is "app" ? cluster.StartApp() : cluster[at];

    private static long WaitingBytes(SimulatedCluster cluster) => cluster.Up.Sum(node => cluster[node].Settings.Buffers.Waits.Bytes);

    private static async Task DecideAsync(SimulatedCluster cluster, string trouble)
    {
        cluster.Network.Heal();
        var leader = await cluster.LeaderAsync();
        var proposer = cluster.Others(leader).First(node => node is not "c");
        if (trouble is "restart")
            await cluster.RestartAsync(leader);
        if (trouble is "pause")
            cluster.Pause(leader);
        var loses = trouble is "lost Chosen" or "full disk" or "old format" or "dead proposer";
        var lost = cluster.Network.Lose(envelope => loses && envelope.From.Id == new Protocol.NodeId(proposer)
            && (envelope.Message is Chosen || (trouble is "dead proposer" && envelope.Message is Rows)));
        await cluster[proposer].DecideAsync("color", "blue");
        if (loses)
            await lost.FiredAsync();
        if (trouble is "dead proposer")
            await cluster.CrashAsync(proposer);
    }
}
