using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Tests.Watches;

/// <summary>
/// Consumers on members and clients store each position, and crash at random, while the nodes suffer all faults and are deployed. Each
/// consumer gets every event once and in order, and a reset only if it is further behind than the history reaches.
/// </summary>
public sealed class ResumeSpec
{
    private const int Ample = 10_000;
    private const int Scant = 12;
    private const int MaxSeeds = 40;

    private static readonly TimeSpan Duration = TimeSpan.FromSeconds(30);

    [Fact]
    public Task A_consumer_within_the_history_gets_every_event_once() => RunAsync(Ample, seeds: 2);

    [Fact]
    public Task A_consumer_is_reset_only_if_it_is_behind_the_history() => RunAsync(Scant, seeds: 1);

    [Theory]
    [Trait("Tier", "nightly")]
    [InlineData(Ample, "paxos")]
    [InlineData(Ample, "raft")]
    [InlineData(Scant, "paxos")]
    [InlineData(Scant, "raft")]
    public Task Many_seeds_pass_with_each_protocol(int history, string protocol) =>
        RunAsync(history, seeds: 25, $"paxos.protocol = {protocol}");

    private static async Task RunAsync(int history, int seeds, string more = "")
    {
        HashSet<Situation> covered = history == Ample ? [Situation.RegistersBehindHistory, Situation.MachineBehindHistory] : [];
        var missing = Enum.GetValues<Situation>().Except(covered);

        // Most changes of the nodes change what a seed does, so more seeds follow while a situation is missing.
        for (var seed = 1; seed <= seeds || (seed <= MaxSeeds && missing.Any()); seed++)
            await VirtualTime.RunAsync(new VirtualTimeOptions { FirstSeed = seed }, () => ExploreAsync(history, more, covered));

        Assert.Empty(missing);
    }

    private static async Task ExploreAsync(int history, string more, HashSet<Situation> covered)
    {
        var settings = $$"""
            akka.loglevel = INFO
            paxos.log { watch-history-events = {{history}}, watch-buffer = 2, watch-progress = 1s }
            paxos.log { snapshot-every-slots = 15, snapshot-soonest-slots = 5, retain-slots = 5 }
            {{more}}
            """;
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 3, settings, Writers.Setup);
        cluster.StartApp("x");
        cluster.StartApp("y");
        var writers = new Writers(cluster, history);
        var consumers = (
            from length in Enumerable.Range(3, 3)
            from isOfMachine in (bool[])[false, true]
            let prefix = (isOfMachine ? Writers.Topics : Writers.Keys)[..length]
            let log = isOfMachine ? writers.Notifications : writers.Registers
            select (Consumer: new Consumer(cluster, prefix, isOfMachine, mayBeLocal: history == Ample, covered), Log: log)).ToList();
        using var end = new CancellationTokenSource();
        var consuming = consumers.ConvertAll(it => it.Consumer.RunAsync(end.Token));

        var faults = cluster.ExploreAsync(FaultKinds.All, Duration);
        await Task.WhenAll(faults, writers.RunUntilAsync(faults), DeployAsync(cluster, covered));

        await cluster.UntilAsync(
            () => consuming.Exists(it => it.IsFaulted) || consumers.TrueForAll(it => it.Consumer.Revision >= it.Log.Commands[^1].Revision),
            "all consumers have the last command",
            within: 10 * Duration);
        await end.CancelAsync();
        await Task.WhenAll(consuming);
        foreach (var (consumer, log) in consumers)
        {
            if (consumer.Check(log) > 0)
                covered.Add(log == writers.Registers ? Situation.RegistersBehindHistory : Situation.MachineBehindHistory);
        }
        covered.UnionWith(
            from fault in cluster.Spec.Faults
            where Enum.IsDefined(typeof(Situation), $"{fault.Kind}")
            select Enum.Parse<Situation>($"{fault.Kind}"));
        if (VirtualTime.CountOf(CoveredEvent.LeaderChange) > 0)
            covered.Add(Situation.LeaderChange);
        CoverIfLogged("goes on from the snapshot", Situation.RestartFromSnapshot);
        CoverIfLogged("restored from another node's snapshot", Situation.InstalledSnapshot);

        void CoverIfLogged(string text, Situation situation)
        {
            if (cluster.Names.SelectMany(cluster.LogOf).Any(line => $"{line.Message}".Contains(text, StringComparison.Ordinal)))
                covered.Add(situation);
        }
    }

    // No deployment begins after the faults, because the exploration then waits for the nodes that are up.
    private static async Task DeployAsync(SimulatedCluster cluster, HashSet<Situation> covered)
    {
        var end = VirtualTime.Elapsed + Duration;
        foreach (var (name, machine) in cluster.Machines.ToList())
        {
            await VirtualTime.DelayAsync(Duration / 8);
            if (machine.Running is null || VirtualTime.Elapsed >= end)
                continue;
            await cluster.DeployAsync(name, Writers.Setup);
            covered.Add(Situation.Deployment);
        }
    }
}
