using Akka.Actor;
using Paxos.Protocol;
using Paxos.Scenarios.Invariants;
using Paxos.TestKit.Runtime;
using Paxos.Verification.Campaign;

namespace Paxos.Verification.Tests.Campaign;

public sealed class NodeCampaignTests
{
    [Theory]
    [InlineData("paxos")]
    [InlineData("raft")]
    [Trait("Tier", "ci")]
    public async Task Whole_nodes_keep_their_guarantees_and_a_seed_repeats_its_run(string protocol)
    {
        var (first, second) = (await CampaignRun.RunAsync(seed: 1, protocol), await CampaignRun.RunAsync(seed: 1, protocol));

        Assert.True(first.Run.Failure is null, $"{first.Run.Failure}\n{first.Run.Report}");
        Assert.Equal(protocol, first.Plan.Protocol);
        Assert.True(first.Counts[Rare.ServedWhileReady] > 0);
        Assert.Equal(first.Run, second.Run);
        Assert.Equal(first.Counts, second.Counts);
    }

    [Fact]
    public async Task A_broken_assertion_in_an_actor_ends_the_run()
    {
        var result = await VirtualRun.RunAsync(new RunOptions(1, TimeSpan.FromMinutes(1)), async () =>
        {
            var run = VirtualRun.Current!;
            var world = new World(run, RunPlan.Draw(new SeededRandom(1), "paxos")) { Ending = new CancellationToken(canceled: true) };
            var site = new Site(world, new VirtualCluster(run), new Workloads(world));
            var node = site.AddNode(Site.MembersSetting(["a"]) + "paxos.bootstrap = on\n");
            await site.StartAsync(node);
            node.Machine.Running!.System.ActorOf(Props.Create(() => new BrokenRole())).Tell("planted");
            await world.DelayAsync(TimeSpan.FromSeconds(1));
        });

        Assert.Equal("OneCluster is broken: on node a: planted", result.Failure?.Message);
    }

    [Fact]
    public async Task The_lowest_seed_that_fails_is_reported_although_a_higher_one_fails_sooner()
    {
        var higherHasFailed = new TaskCompletionSource();

        var result = await NodeCampaign.RunAsync(firstSeed: 10, runs: 100, cores: 2, async seed =>
        {
            if (seed == 11)
                await higherHasFailed.Task;
            if (seed == 13)
                higherHasFailed.SetResult();
            return Fake(seed, fails: seed is 11 or 13);
        });

        Assert.Equal(11, result.Failed!.Run.Seed);
        Assert.Equal(4, result.Runs);
    }

    [Fact]
    public async Task An_event_that_no_run_has_counted_is_named()
    {
        var result = await NodeCampaign.RunAsync(firstSeed: 1, runs: 3, cores: 1, seed => Task.FromResult(Fake(seed, fails: false)));

        Assert.Equal(3, result.Counts[Rare.Crash]);
        Assert.Equal(Rare.All.Where(rare => rare != Rare.Crash), result.Never);
    }

    private static CampaignRunResult Fake(int seed, bool fails) => new(
        new RunResult(seed, Trace: 1, Steps: 1, TimeSpan.Zero, fails ? new ViolationException(LogInvariant.Progress, "test") : null, "", null),
        RunPlan.Draw(new SeededRandom(1), protocol: null),
        new Dictionary<string, int> { [Rare.Crash] = 1 });

    public sealed class BrokenRole : UntypedActor
    {
        protected override void OnReceive(object message) => Assertion.Holds(false, Assertion.OneCluster, (string)message);
    }
}
