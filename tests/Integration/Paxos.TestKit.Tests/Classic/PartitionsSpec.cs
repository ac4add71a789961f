using System.Text.RegularExpressions;
using Akka.Actor;
using Partitions;
using Paxos.Actors.Exceptions;
using Paxos.Coordination.Messaging;
using Paxos.TestKit.Clusters;
using Xunit.Abstractions;

namespace Paxos.TestKit.Tests.Classic;

/// <summary>Explores the app of docs/guide/actors.md. Paxos.TestKit.Tests/README.md has the rates that the nightly tests print.</summary>
public sealed class PartitionsSpec(ITestOutputHelper output)
{
    private const int Seeds = 40;
    private const string FairShares = "a has 0 3, b has 1 4, c has 2 5";

    [Fact]
    public Task The_workers_share_the_partitions_after_random_faults_and_restarts() => RunAsync(seed: 1, AssignerBug.None, seconds: 4);

    [Theory]
    [Trait("Tier", "ci")]
    [InlineData(FaultKinds.Overload, NotAppliedReason.Overloaded, "overloaded calls")]
    [InlineData(FaultKinds.FullQuota, NotAppliedReason.QuotaExceeded, "calls over the quota")]
    public async Task The_assigner_pauses_after_a_refused_write(FaultKinds kind, NotAppliedReason reason, string counter)
    {
        var (coverage, history) = await RunAsync(seed: 1, AssignerBug.None, seconds: 12, kind);

        Assert.Matches($"{counter}: [1-9]", coverage);
        Assert.Contains(reason, history.Refusals);
    }

    [Fact]
    [Trait("Tier", "ci")]
    public Task The_actors_ask_again_after_a_restart_of_the_gateway_has_ended_their_requests() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        var (system, incidents) = (cluster.System("a"), new Incidents());
        using var console = new StringWriter();
        var gateway = incidents.Supervise(system, CoordinationGateway.Props(cluster["a"]), "gateway");
        incidents.Supervise(system, Props.Create<Assigner>(gateway, "a"), "assigner");
        incidents.Supervise(system, Props.Create<Worker>(gateway, "a", console), "worker");
        await cluster.UntilAsync(() => LastLine(console) == "a has 0 1 2 3 4 5", "a has all partitions");

        gateway.Tell(new Supervisor.Crash());
        await cluster.UntilAsync(() => incidents.Restarts.Count > 1, "the requests have ended");
        system.ActorOf(Props.Create<Worker>(gateway, "b", TextWriter.Null));

        await cluster.UntilAsync(() => LastLine(console) == "a has 0 2 4", "a follows the next plan");
        Assert.Equal(["assigner", "gateway", "worker"], incidents.Restarts.Select(restart => restart.Actor).Distinct().Order());
        Assert.Empty(incidents.Unhandled);
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task The_actors_do_not_restart_in_a_tight_loop_on_a_failed_node() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1);
        await cluster.StopAsync("a");
        // The node fails, because it cannot delete this as a file when it opens the log.
        Directory.CreateDirectory(Path.Combine(cluster.DirectoryOf("a"), "snapshots", "default.incoming"));
        cluster.Start("a");
        var (system, incidents) = (cluster.System("a"), new Incidents());
        var gateway = system.ActorOf(CoordinationGateway.Props(cluster["a"]));
        incidents.Supervise(system, Props.Create<Assigner>(gateway, "a"), "assigner");
        incidents.Supervise(system, Props.Create<Worker>(gateway, "a", TextWriter.Null), "worker");

        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(60));

        Assert.Equal(["assigner", "worker"], incidents.Restarts.Select(restart => restart.Actor).Distinct().Order());
        Assert.InRange(incidents.Restarts.Count, 10, 200);
    });

    [Fact]
    [Trait("Tier", "nightly")]
    public async Task The_correct_app_passes_all_seeds_with_overload_and_a_full_quota()
    {
        List<PlanHistory> runs = [];
        for (var seed = 1; seed <= Seeds; seed++)
            runs.Add((await RunAsync(seed, AssignerBug.None, kinds: FaultKinds.All | FaultKinds.Overload | FaultKinds.FullQuota)).History);

        NotAppliedReason[] reasons = [NotAppliedReason.Overloaded, NotAppliedReason.QuotaExceeded];
        var rates = reasons.ToDictionary(reason => reason, reason => runs.Count(run => run.Refusals.Contains(reason)));
        output.WriteLine($"Seeds of {Seeds} with a refused plan: {string.Join(", ", rates)}");
        Assert.All(rates, rate => Assert.InRange(rate.Value, Seeds / 4, Seeds));
    }

    [Theory]
    [Trait("Tier", "nightly")]
    [InlineData(AssignerBug.None)]
    [InlineData(AssignerBug.NoneButSkipsWrites)]
    public async Task The_correct_app_passes_all_seeds_and_gets_each_event_in_a_quarter(AssignerBug variant)
    {
        string[] events =
        [
            "watch resets", "expired locks", "regained locks", "expired sessions", "stale tokens", "unknown outcomes",
            "calls without a quorum", "restarts",
        ];
        List<string> lines = [];
        for (var seed = 1; seed <= Seeds; seed++)
            lines.Add((await RunAsync(seed, variant)).Coverage);

        var rates = events.ToDictionary(name => name, name => lines.Count(line => Regex.IsMatch(line, $"{name}: [1-9]")));
        output.WriteLine($"Seeds of {Seeds} with {variant}: {string.Join(", ", rates)}");
        Assert.All(rates, rate => Assert.InRange(rate.Value, Seeds / 4, Seeds));
    }

    [Theory]
    [Trait("Tier", "nightly")]
    [InlineData(AssignerBug.IgnoredReset, "does not share")]
    [InlineData(AssignerBug.IgnoredLoss, "has overwritten")]
    [InlineData(AssignerBug.UnknownTakenForFailure, "believes")]
    [InlineData(AssignerBug.TokenOfEarlierTerm, "refused as stale")]
    public async Task A_quarter_of_the_seeds_find_the_bug(AssignerBug bug, string symptom)
    {
        var found = 0;
        for (var seed = 1; seed <= Seeds; seed++)
        {
            if (await Record.ExceptionAsync(() => RunAsync(seed, bug)) is { } failure)
            {
                Assert.Contains(symptom, failure.Message.Split('\n')[0], StringComparison.Ordinal);
                found++;
            }
        }

        output.WriteLine($"{bug}: {found} of {Seeds} seeds");
        Assert.InRange(found, Seeds / 4, Seeds);
    }

    // A takeover leaves the app without an assigner for 15 seconds, so it needs more than the usual 30.
    private static async Task<(string Coverage, PlanHistory History)> RunAsync(
        int seed, AssignerBug bug, int seconds = 45, FaultKinds kinds = FaultKinds.All)
    {
        List<string> lines = [];
        var history = new PlanHistory();
        var options = new VirtualTimeOptions { FirstSeed = seed, Output = lines.Add, RepeatsFailedSeed = false };
        await VirtualTime.RunAsync(options, async () => history = await ExploreAsync(bug, kinds, TimeSpan.FromSeconds(seconds)));
        return (lines.Single(line => line.StartsWith("Seeds passed", StringComparison.Ordinal)), history);
    }

    private static async Task<PlanHistory> ExploreAsync(AssignerBug bug, FaultKinds kinds, TimeSpan duration)
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 3);
        var (history, incidents) = (new PlanHistory(), new Incidents());
        SortedDictionary<string, App> apps = [];
        cluster.StartActors((name, system, paxos) =>
        {
            var (gateway, console) = (system.ActorOf(CoordinationGateway.Props(paxos)), new StringWriter());
            var proxy = system.ActorOf(Props.Create<BugProxy>(gateway, bug, history));
            var assigner = incidents.Supervise(system, Props.Create<Assigner>(proxy, name), "assigner");
            var worker = incidents.Supervise(system, Props.Create<Worker>(gateway, name, console), "worker");
            apps[name] = new App(gateway, assigner, worker, console);
        });

        // A restart would wipe out the wrong state that a planted bug has left, so only the unaltered app gets restarts.
        var hasRestarts = bug == AssignerBug.None;

        // Further workers come and go, so that the plan changes.
        await cluster.ExploreAsync(kinds, duration, async (node, number) =>
        {
            if (number % 10 != 0)
                return;
            var app = apps[node];
            var guest = cluster.System(node).ActorOf(Props.Create<Worker>(app.Gateway, $"guest-{number}", TextWriter.Null));
            await Task.Delay(Random.Shared.Next(50, 200));
            guest.Tell(PoisonPill.Instance);
            if (!hasRestarts || number % 20 == 0)
                return;
            // The guest's departure causes events and a write, which the restart interrupts.
            await Task.Delay(Random.Shared.Next(20));
            app.Assigner.Tell(new Supervisor.Crash());
            app.Worker.Tell(new Supervisor.Crash());
        });
        // The keys and the leadership of a dead process last for 15 seconds.
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(25));

        AssertPlans(history);
        var shares = string.Join(", ", apps.Values.Select(app => LastLine(app.Console)));
        Assert.True(shares == FairShares, $"The plan does not share the partitions among the workers: {shares}.");
        Assert.Empty(incidents.Unhandled);
        var crashed = incidents.Restarts.Where(restart => restart.Cause is ActorKilledException).Select(restart => restart.Actor);
        Assert.Equal(hasRestarts ? ["assigner", "worker"] : [], crashed.Distinct().Order());
        return history;
    }

    private static void AssertPlans(PlanHistory history)
    {
        Assert.True(history.FencedOffLeaders == 0, "A write of the newest assigner was refused as stale.");
        var tokens = history.Confirmed.OrderBy(plan => plan.Version).Select(plan => plan.Token).ToList();
        Assert.True(tokens.SequenceEqual(tokens.Order()), "A former assigner has overwritten the plan of a later one.");
        Assert.False(
            history.Confirmed.Exists(plan => plan.IsStillHeld && plan.Version < plan.NewestBefore),
            "The assigner believes that its plan is stored, but the workers follow another one.");
        Assert.True(history.HastyWrites == 0, "The assigner has not waited for its previous write, or has not paused after a failure.");
    }

    private static string LastLine(StringWriter console) => $"{console}".TrimEnd().Split('\n')[^1];

    private sealed record App(IActorRef Gateway, IActorRef Assigner, IActorRef Worker, StringWriter Console);
}
