using System.Collections.Concurrent;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Registers;
using Paxos.Actors.Roles;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;
using Paxos.Protocol.MultiPaxos;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

[Trait("Tier", "ci")]
public sealed class ManyGroupsSpec
{
    private const int Many = 50;

    private static readonly string[] Nodes = ["a", "b", "c"];

    [Fact]
    [Trait("Protocol", "paxos")]
    public Task The_nodes_come_to_lead_about_as_many_groups_each() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await LedAsync(9);
        await Eventually.HoldsAsync(() => Spread(cluster).SequenceEqual([3, 3, 3]), () => $"the leads are {string.Join(", ", Spread(cluster))}");
        // A node that was away leads no groups at first, and then gets its share again.
        await cluster.CrashAsync("c");
        await Eventually.HoldsAsync(() => Spread(cluster, "a", "b") is [4 or 5, 4 or 5], () => $"the leads are {string.Join(", ", Spread(cluster, "a", "b"))}");
        var handed = cluster.Network.Watch<TakeOver>(to: "c");
        // If c heard a quorum before it hears of the new leaders, it would campaign for its old groups, and need no handover.
        var deaf = cluster.Network.Lose<Pong>(to: "c");
        var announced = new ConcurrentDictionary<GroupId, bool>();
        cluster.Start("c");
        cluster.Network.Watch(envelope => envelope is { Message: Chosen } && envelope.To.Id == new NodeId("c") && announced.TryAdd(envelope.Group, true));
        await Eventually.HoldsAsync(() => announced.Count == 9, () => $"c has heard of {announced.Count} leaders");
        deaf.Stop();
        await Eventually.HoldsAsync(() => Spread(cluster).SequenceEqual([3, 3, 3]), () => $"the leads are {string.Join(", ", Spread(cluster))}");
        await handed.FiredAsync();
        await WriteAllAsync(cluster, "c");
    });

    [Fact]
    [Trait("Protocol", "paxos")]
    public Task Leaders_stay_where_they_are_when_that_is_asked_for() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await LedAsync(4, "paxos.election.spread-leaders = off");
        foreach (var group in cluster["a"].Status.Groups)
            await HandAsync(cluster, group.Group, "a");
        await Eventually.HoldsAsync(() => Spread(cluster).SequenceEqual([4, 0, 0]), () => $"the leads are {string.Join(", ", Spread(cluster))}");
        var handed = cluster.Network.Watch<TakeOver>();
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(20));
        Assert.Equal(0, handed.Fired);
    });

    [Fact]
    public Task Idle_groups_send_nothing_however_many_they_are() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await LedAsync(Many);
        await WriteAllAsync(cluster, "b");
        // When nothing changes, nodes exchange only heartbeats.
        var ofGroups = cluster.Network.Watch(envelope => envelope.Message is not (Ping or Pong) && !IsHeartbeat(envelope));
        var seen = new HashSet<(NodeId From, NodeId To, string Kind, ulong Round)>();
        var repeated = cluster.Network.Watch(envelope => envelope.Message switch
        {
            Ping ping => !seen.Add((envelope.From.Id, envelope.To.Id, nameof(Ping), ping.Round)),
            Pong pong => !seen.Add((envelope.From.Id, envelope.To.Id, nameof(Pong), pong.Round)),
            _ => false,
        });
        var told = 0;
        await Eventually.HoldsAsync(
            async () =>
            {
                var before = ofGroups.Fired;
                await cluster.Network.Watch<Ping>(from: "a", to: "b").FiredAsync(20);
                told = ofGroups.Fired - before;
                return told == 0;
            },
            () => $"{told} messages of groups within twenty rounds");
        // In each round, a node sends one Ping and one Pong to each other node, however many groups there are.
        Assert.Equal(0, repeated.Fired);
    });

    [Fact]
    public Task A_group_goes_on_when_another_one_can_not() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await LedAsync(3, "paxos.election.spread-leaders = off");
        var lost = cluster.Network.Lose(envelope => envelope.Group == new GroupId("registers-1"));
        var registers = cluster["a"].Registers;
        await Assert.ThrowsAnyAsync<PaxosException>(() => registers.WriteAsync(KeyOf(1, 3), new byte[] { 1 }));
        await registers.WriteAsync(KeyOf(0, 3), new byte[] { 1 });
        await registers.WriteAsync(KeyOf(2, 3), new byte[] { 1 });
        Assert.True(lost.Fired > 0);
        lost.Stop();
        await registers.WriteAsync(KeyOf(1, 3), new byte[] { 1 });
    });

    [Fact]
    public Task Keys_are_where_they_were_after_a_restart_and_a_range_has_them_all_in_order() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await LedAsync(3);
        var keys = Enumerable.Range(0, 40).Select(i => $"key/{i:00}").ToList();
        foreach (var key in keys)
            Assert.True((await cluster["a"].Registers.WriteAsync(key, new byte[] { 1 }, new Registers.Condition(0))).Created);
        Assert.All(cluster["a"].Status.Groups, group => Assert.True(group.Applied > 1));
        await Task.WhenAll(Nodes.Select(cluster.CrashAsync));
        foreach (var node in Nodes)
            cluster.Start(node);
        await cluster.ReadyAsync();
        var read = new List<string>();
        string? next = null;
        do
        {
            var page = await cluster["b"].Registers.RangeAsync("key/", next, limit: 7);
            Assert.InRange(page.Items.Count, 1, 7);
            read.AddRange(page.Items.Select(item => item.Key));
            next = page.Next;
        }
        while (next is not null);
        Assert.Equal(keys, read);
        Assert.Equal(3, (await cluster["c"].Registers.RangeAsync("key/1", "key/16")).Items.Count);
    });

    [Fact]
    public Task A_key_is_watched_in_its_group_and_a_prefix_is_not() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await LedAsync(3);
        var key = KeyOf(2, 3);
        var written = await cluster["a"].Register<string>(key).WriteAsync("blue");
        await using var changes = cluster["b"].Registers.WatchAsync(key, isPrefix: false, after: WatchPosition.EndOf(written.Version - 1))
            .GetAsyncEnumerator();
        Assert.True(await changes.MoveNextAsync());
        Assert.Equal((key, written.Version), (changes.Current.Key, changes.Current.Version));
        var refused = Assert.Throws<ArgumentException>(() => cluster["b"].Registers.WatchAsync("key/", isPrefix: true));
        Assert.Contains("paxos.registers.groups", refused.Message, StringComparison.Ordinal);
    });

    [Fact]
    public Task A_start_with_another_number_of_groups_is_refused() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await LedAsync(3);
        await cluster.CrashAsync("c");
        foreach (var other in (int[])[1, 2])
        {
            var refused = Assert.Throws<PaxosConfigurationException>(() => cluster.Start("c", $"paxos.registers.groups = {other}"));
            Assert.Contains("made with 3", refused.Message, StringComparison.Ordinal);
        }
        cluster.Start("c");
        await cluster.ReadyAsync();
    });

    [Fact]
    public Task Nodes_with_different_numbers_of_groups_do_not_find_each_other() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create("paxos.registers.groups = 2");
        cluster.Start("a");
        cluster.Start("b");
        cluster.Start("c", "paxos.registers.groups = 4");
        foreach (var (node, words) in ((string, string)[])[("a", "Node c spreads the registers over 4 groups"), ("c", "Node a spreads the registers over 2 groups")])
        {
            await Eventually.HoldsAsync(
                () => cluster[node].Status is { State: NodeState.Forming, Reason: { } reason } && reason.Contains(words, StringComparison.Ordinal),
                () => $"{node}: {cluster[node].Status.State} {cluster[node].Status.Reason}");
        }
    });

    [Theory]
    [InlineData(2)]
    [InlineData(30)]
    public Task Every_group_serves_when_one_of_two_nodes_was_removed(int groups) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await LedAsync(groups, nodes: 2);
        await WriteAllAsync(cluster, "a");
        var now = await cluster["a"].Members.RemoveAsync("b");
        Assert.Equal((2u, 1), (now.Epoch, now.Voters.Count));
        // The call ends only when all groups have changed.
        Assert.All(cluster["a"].Status.Groups, group => Assert.Equal(2u, group.Epoch));
        await WriteAllAsync(cluster, "a");
        await Eventually.HoldsAsync(() => cluster["b"].Status.State == NodeState.Refused, () => cluster["b"].Status.ToString());
    });

    [Fact]
    public Task Every_group_serves_when_one_of_four_nodes_is_down_and_another_one_is_removed() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await LedAsync(3, nodes: 4);
        await cluster.CrashAsync("d");
        await Eventually.HoldsAsync(
            () => cluster["a"].Status.Peers.Single(peer => peer.Id == new NodeId("d")).HeardAgo > cluster["a"].Settings.SilentAfter, () => "a still hears d");
        await WriteAllAsync(cluster, "a");
        await cluster["a"].Members.RemoveAsync("c");
        await WriteAllAsync(cluster, "a");
    });

    [Fact]
    [Trait("Protocol", "paxos")]
    public Task A_removed_node_changes_the_groups_that_it_leads_before_it_stops() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await LedAsync(3, "paxos.election.spread-leaders = off");
        await HandAsync(cluster, "default", "a");
        await HandAsync(cluster, "registers-1", "c");
        await HandAsync(cluster, "registers-2", "c");
        // In the first group, c does not learn that it is removed.
        var lost = cluster.Network.Lose(envelope => envelope.To.Id == new NodeId("c") && envelope.Group == GroupId.Default && envelope.Message is Chosen);
        await cluster["a"].Members.RemoveAsync("c");
        await lost.FiredAsync();
        await WriteAllAsync(cluster, "b");
        await Eventually.HoldsAsync(() => cluster["c"].Status.State == NodeState.Refused, () => cluster["c"].Status.ToString());
    });

    [Fact]
    public Task A_change_that_not_all_groups_have_followed_is_not_reported_as_done_and_delays_the_next_one() =>
        VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await LedAsync(3);
        var lost = cluster.Network.Lose(envelope => envelope.Group == new GroupId("registers-1"));
        var members = cluster["a"].Members;
        var failure = await Assert.ThrowsAsync<OutcomeUnknownException>(() => members.RemoveAsync("c"));
        Assert.Contains("1 of 3 groups", failure.Message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<MembershipRefusedException>(() => members.RemoveAsync("b"));
        Assert.Equal(NodeState.Running, cluster["c"].Status.State);

        // All nodes stop in the middle of the change. The group completes it after the restart.
        await Task.WhenAll(Nodes.Select(cluster.CrashAsync));
        lost.Stop();
        foreach (var node in Nodes)
            cluster.Start(node);
        await Eventually.HoldsAsync(
            () => ((string[])["a", "b"]).All(node => cluster[node].Status.Groups.All(group => group.Epoch == 2)), () => cluster["a"].Status.ToString());
        await WriteAllAsync(cluster, "a");
        await Eventually.HoldsAsync(() => cluster["c"].Status.State == NodeState.Refused, () => cluster["c"].Status.ToString());
    });

    private static async Task HandAsync(SimulatedCluster cluster, string group, string to) => await Eventually.HoldsAsync(
        () =>
        {
            var leader = cluster["a"].Status.Groups.Single(each => each.Group == group).Leader;
            if (leader is { } from && from.ToString() != to)
                cluster.System(from.ToString()).ActorSelection($"/user/paxos/log-{group}").Tell(new Delivery(from, "", new Transfer(0, new NodeId(to))));
            return leader?.ToString() == to;
        },
        () => $"{to} does not lead {group}");

    private static bool IsHeartbeat(NodeEnvelope envelope) => envelope.Message.GetType().Name == "Heartbeat";

    private static int[] Spread(SimulatedCluster cluster, params string[] nodes) =>
    [
        .. (nodes.Length > 0 ? nodes : Nodes).Select(node => cluster[node].Status.Groups.Count(group => group.Leader?.ToString() == node)),
    ];

    private static string KeyOf(int group, int groups) =>
        Enumerable.Range(0, int.MaxValue).Select(i => $"key/{i}").First(key => Registers.RegisterGroups.IndexOf(key, groups) == group);

    private static async Task WriteAllAsync(SimulatedCluster cluster, string node)
    {
        var groups = cluster[node].Status.Groups.Count;
        await Task.WhenAll(Enumerable.Range(0, groups).Select(group => cluster[node].Registers.WriteAsync(KeyOf(group, groups), new byte[] { 1 })));
    }

    private static Task<SimulatedCluster> LedAsync(int groups, string settings = "", int nodes = 3) =>
        Simulated.StartAsync($"paxos.registers.groups = {groups}\n{settings}", nodes);
}
