using System.Text.RegularExpressions;
using Akka.Actor;
using Partitions;
using Paxos.Coordination.Messaging;
using Paxos.TestKit.Clusters;
using Xunit.Abstractions;

namespace Paxos.TestKit.Tests.Classic;

/// <summary>Explores the app of docs/guide/actors.md. docs/internals/testing.md has the rates that the nightly tests print.</summary>
public sealed class PartitionsSpec(ITestOutputHelper output)
{
    private const int Seeds = 40;

    [Fact]
    public Task The_workers_share_the_partitions_after_random_faults() => RunAsync(seed: 1, AssignerBug.None, seconds: 4);

    [Fact]
    [Trait("Tier", "ci")]
    public Task The_app_outlasts_overload_and_a_full_quota() =>
        RunAsync(seed: 1, AssignerBug.None, seconds: 8, FaultKinds.Overload | FaultKinds.FullQuota);

    [Theory]
    [Trait("Tier", "nightly")]
    [InlineData(AssignerBug.None)]
    [InlineData(AssignerBug.NoneButSkipsWrites)]
    public async Task The_correct_app_passes_all_seeds_and_gets_each_event_in_a_quarter(AssignerBug variant)
    {
        string[] events =
            ["watch resets", "expired locks", "expired sessions", "stale tokens", "unknown outcomes", "calls without a quorum", "restarts"];
        List<string> lines = [];
        for (var seed = 1; seed <= Seeds; seed++)
            lines.Add(await RunAsync(seed, variant));

        var rates = events.ToDictionary(name => name, name => lines.Count(line => Regex.IsMatch(line, $"{name}: [1-9]")));
        output.WriteLine($"Seeds of {Seeds} with {variant}: {string.Join(", ", rates)}");
        Assert.All(rates, rate => Assert.InRange(rate.Value, Seeds / 4, Seeds));
    }

    [Theory]
    [Trait("Tier", "nightly")]
    [InlineData(AssignerBug.IgnoredReset, "does not share")]
    [InlineData(AssignerBug.IgnoredLoss, "has overwritten")]
    [InlineData(AssignerBug.UnknownTakenForFailure, "believes")]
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

    // Returns the coverage line. A takeover leaves the app without an assigner for 15 seconds, so it needs more than the usual 30.
    private static async Task<string> RunAsync(int seed, AssignerBug bug, int seconds = 45, FaultKinds kinds = FaultKinds.All)
    {
        List<string> lines = [];
        var options = new VirtualTimeOptions { FirstSeed = seed, Output = lines.Add, RepeatsFailedSeed = false };
        await VirtualTime.RunAsync(options, () => ExploreAsync(bug, kinds, TimeSpan.FromSeconds(seconds)));
        return lines.Single(line => line.StartsWith("Seeds passed", StringComparison.Ordinal));
    }

    private static async Task ExploreAsync(AssignerBug bug, FaultKinds kinds, TimeSpan duration)
    {
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 3);
        var history = new PlanHistory();
        SortedDictionary<string, (IActorRef Gateway, StringWriter Console)> apps = [];
        cluster.StartActors((name, system, paxos) =>
        {
            var (gateway, console) = apps[name] = (system.ActorOf(CoordinationGateway.Props(paxos)), new StringWriter());
            var proxy = system.ActorOf(Props.Create<BugProxy>(gateway, bug, history));
            system.ActorOf(Props.Create<Assigner>(proxy, name));
            system.ActorOf(Props.Create<Worker>(gateway, name, console));
        });

        // Further workers come and go, so that the plan changes.
        await cluster.ExploreAsync(kinds, duration, async (node, number) =>
        {
            if (number % 10 != 0)
                return;
            var guest = cluster.System(node).ActorOf(Props.Create<Worker>(apps[node].Gateway, $"guest-{number}", TextWriter.Null));
            await Task.Delay(Random.Shared.Next(50, 200));
            guest.Tell(PoisonPill.Instance);
        });
        // The keys and the leadership of a dead process last for 15 seconds.
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(25));

        var tokens = history.Confirmed.OrderBy(plan => plan.Version).Select(plan => plan.Token).ToList();
        Assert.True(tokens.SequenceEqual(tokens.Order()), "A former assigner has overwritten the plan of a later one.");
        Assert.False(
            history.Confirmed.Exists(plan => plan.IsStillHeld && plan.Version < plan.NewestBefore),
            "The assigner believes that its plan is stored, but the workers follow another one.");
        var shares = string.Join(", ", apps.Values.Select(app => $"{app.Console}".TrimEnd().Split('\n')[^1]));
        Assert.True(shares == "a has 0 3, b has 1 4, c has 2 5", $"The plan does not share the partitions among the workers: {shares}.");
    }
}
