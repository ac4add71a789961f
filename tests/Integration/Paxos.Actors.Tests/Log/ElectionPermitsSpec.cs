using System.Collections.Concurrent;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Protocol.Membership;
using Paxos.Protocol.MultiPaxos;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Network;

namespace Paxos.Actors.Tests;

public sealed class ElectionTurnsSpec() : Akka.TestKit.Xunit2.TestKit(Eventually.OfProbes)
{
    private const int Many = 12;

    private static readonly string[] Nodes = ["a", "b", "c"];

    [Fact]
    public void Who_waits_gets_the_turn_of_one_that_ends_it_and_those_preferred_get_theirs_first()
    {
        var permits = new ElectionPermits(2);
        var (first, second, third, fourth, fifth) = (CreateTestProbe(), CreateTestProbe(), CreateTestProbe(), CreateTestProbe(), CreateTestProbe());
        Assert.True(permits.TakeOrWait(first, isPreferred: false));
        Assert.True(permits.TryTake(second));
        Assert.True(permits.TakeOrWait(first, isPreferred: false));
        Assert.False(permits.TakeOrWait(third, isPreferred: false));
        Assert.False(permits.TakeOrWait(third, isPreferred: false));
        Assert.False(permits.TakeOrWait(fourth, isPreferred: true));
        Assert.False(permits.TakeOrWait(fifth, isPreferred: true));
        Assert.False(permits.TryTake(fifth));

        permits.End(first);
        fourth.ExpectMsg<PermitGranted>();
        Assert.True(permits.Has(fourth));
        Assert.False(permits.Has(first));
        // fifth waits no more, so third gets the next permit.
        permits.End(fifth);
        permits.End(second);
        third.ExpectMsg<PermitGranted>();
        permits.End(third);
        permits.End(fourth);
        Assert.True(permits.TryTake(first));
        Assert.True(permits.TryTake(second));
        Assert.False(permits.TryTake(fifth));
    }

    [Fact]
    public void A_turn_that_was_handed_on_and_not_begun_yet_is_handed_on_again()
    {
        var permits = new ElectionPermits(1);
        var (first, second, third) = (CreateTestProbe(), CreateTestProbe(), CreateTestProbe());
        Assert.True(permits.TryTake(first));
        Assert.False(permits.TakeOrWait(second, isPreferred: false));
        Assert.False(permits.TakeOrWait(third, isPreferred: false));
        permits.End(first);
        permits.End(second);
        third.ExpectMsg<PermitGranted>();
        Assert.False(permits.Has(second));
    }

    [Fact]
    [Trait("Protocol", "paxos")]
    public Task A_node_stands_in_no_more_groups_at_once_than_it_may_and_all_get_their_leader() => VirtualTime.RunAsync(async () =>
    {
        // No candidate succeeds, and none gives up, until the spec allows it.
        await using var cluster = Simulated.Create(
            $"paxos.registers.groups = {Many}\npaxos.election.max-standing = 2\npaxos.election.turn = 1h\npaxos.log.retry-base = 2s\npaxos.log.retry-max = 2s");
        var standing = Nodes.ToDictionary(node => node, _ => new ConcurrentDictionary<GroupId, bool>());
        var lost = LosePrepares(cluster, standing);
        foreach (var node in Nodes)
            cluster.Start(node);
        await Eventually.HoldsAsync(() => standing.Values.All(groups => groups.Count == 2), () => Told(standing));
        await cluster.Network.Watch<Ping>(from: "a", to: "b").FiredAsync(10);
        Assert.All(standing.Values, groups => Assert.Equal(2, groups.Count));
        lost.Stop();
        await AllLedAsync(cluster, cluster["a"].Status.Groups.Select(group => group.Group));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_group_that_gets_nowhere_keeps_no_other_from_its_leader() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create($"paxos.registers.groups = {Many}\npaxos.election.max-standing = 1");
        var lost = cluster.Network.Lose(envelope => envelope.Group.ToString() is "registers-1" or "registers-2" or "registers-3");
        foreach (var node in Nodes)
            cluster.Start(node);
        await Eventually.HoldsAsync(() => cluster["a"].Status.Groups.Count == Many, () => cluster["a"].Status.ToString());
        await AllLedAsync(cluster, cluster["a"].Status.Groups.Select(group => group.Group).Where(group => group is not ("registers-1" or "registers-2" or "registers-3")));
        Assert.True(lost.Fired > 0);
        lost.Stop();
        await AllLedAsync(cluster, ["registers-1", "registers-2", "registers-3"]);
    });

    [Fact]
    [Trait("Tier", "ci")]
    [Trait("Protocol", "paxos")]
    public Task The_groups_of_a_node_that_is_gone_take_turns_too() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(
            $"paxos {{ registers.groups = {Many}, election {{ max-standing = 1, turn = 1h }} }}\n"
            + "paxos.log { retry-base = 2s, retry-max = 2s }");
        var all = cluster["a"].Status.Groups.Select(group => group.Group).ToList();
        await AllLedAsync(cluster, all);
        var (busiest, led) = cluster["a"].Status.Groups.CountBy(group => $"{group.Leader}").MaxBy(leader => leader.Value);
        Assert.InRange(led, Many / Nodes.Length, Many);
        var standing = Nodes.Except([busiest]).ToDictionary(node => node, _ => new ConcurrentDictionary<GroupId, bool>());
        await cluster.CrashAsync(busiest);

        // No candidate succeeds, so each node keeps its only turn, and the other groups must wait.
        var lost = LosePrepares(cluster, standing);
        await Eventually.HoldsAsync(() => standing.Values.All(groups => !groups.IsEmpty), () => Told(standing));
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        Assert.All(standing.Values, groups => Assert.Single(groups));
        lost.Stop();
        await AllLedAsync(cluster, all);
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task One_turn_is_enough_for_all_groups_after_a_crash_and_after_a_restart() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"paxos.registers.groups = {Many}\npaxos.election.max-standing = 1");
        var all = cluster["a"].Status.Groups.Select(group => group.Group).ToList();
        await AllLedAsync(cluster, all);
        await cluster.CrashAsync("c");
        await AllLedAsync(cluster, all);
        await Task.WhenAll(cluster.Up.Select(cluster.CrashAsync));
        foreach (var node in Nodes)
            cluster.Start(node);
        await cluster.ReadyAsync();
        await AllLedAsync(cluster, all);
    });

    // Records the groups in which each node stands.
    private static Fault LosePrepares(SimulatedCluster cluster, Dictionary<string, ConcurrentDictionary<GroupId, bool>> standing) =>
        cluster.Network.Lose(envelope =>
        {
            if (envelope.Message is not Prepare)
                return false;
            standing[envelope.From.Id.ToString()].TryAdd(envelope.Group, true);
            return true;
        });

    private static Task AllLedAsync(SimulatedCluster cluster, IEnumerable<string> groups) => Eventually.HoldsAsync(
        () => cluster.Up.All(node => cluster[node].Status is { State: NodeState.Running } status && status.Groups
            .Where(group => groups.Contains(group.Group))
            .All(group => group.Leader is { } leader && cluster.Up.Contains(leader.ToString()))),
        () => string.Join("; ", cluster.Up.Select(node => $"{node}: {string.Join(", ", cluster[node].Status.Groups.Select(group => $"{group.Group} {group.Leader}"))}")));

    private static string Told(Dictionary<string, ConcurrentDictionary<GroupId, bool>> standing) =>
        string.Join("; ", standing.Select(node => $"{node.Key} stands in {string.Join(", ", node.Value.Keys)}"));
}
