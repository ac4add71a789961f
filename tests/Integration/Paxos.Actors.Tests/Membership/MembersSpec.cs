using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;
using Paxos.Protocol.MultiPaxos;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

[Trait("Tier", "ci")]
public sealed class MembersSpec
{
    private static readonly NodeId C = new("c");
    private static readonly NodeId D = new("d");

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    public Task A_node_that_joins_takes_no_part_until_it_is_added_and_votes_when_it_has_caught_up(string protocol) =>
        VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"{protocol}\npaxos.log.snapshot-every-slots = 5\npaxos.log.retain-slots = 2");
        for (var i = 0; i < 20; i++)
            await cluster["a"].Register<int>($"key/{i}").WriteAsync(i);
        cluster.Join("d");
        await Eventually.HoldsAsync(
            () => cluster["d"].Status is { State: NodeState.Forming, Reason: { } reason } && reason.Contains("members add d", StringComparison.Ordinal),
            () => cluster["d"].Status.ToString());
        await cluster["b"].Members.AddAsync("d", "d:1");
        await VotersAsync(cluster, "a, b, c, d");
        await cluster.ReadyAsync();
        Assert.Equal(19, (await cluster["d"].Register<int>("key/19").ReadAsync())!.Value);

        // Without d, a and b would not be a quorum of four.
        await cluster.CrashAsync("c");
        await cluster["a"].Register<string>("color").WriteAsync("blue");
        await LeadsAsync(cluster, "d");
        Assert.Equal("blue", (await cluster["d"].Register<string>("color").ReadAsync())!.Value);
        Assert.Equal(0, RefusingSerializer.Refused);
    });

    [Theory]
    [InlineData("d", "a")]
    [InlineData("d", "b")]
    [InlineData("c", "a")]
    [InlineData("c", "b")]
    public Task A_change_waits_for_the_first_heartbeat_of_a_node_that_asks_for_it(string name, string at) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await LeadsAsync(cluster, "a");
        var (members, id) = (cluster[at].Members, new NodeId(name));
        if (id == C)
        {
            await cluster.CrashAsync("c");
            cluster.Wipe("c");
            cluster.Start("c", Simulated.Joins);
        }
        else
        {
            cluster.Join("d");
        }

        await ChangeBeforeFirstHeartbeatAsync(cluster, name, at, () => id == C ? members.ReplaceAsync($"{id}") : members.AddAsync($"{id}"));

        await VotersAsync(cluster, id == C ? "a, b, c" : "a, b, c, d");
    });

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    public Task A_member_that_has_joined_is_not_taken_for_its_own_successor(string at) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await LeadsAsync(cluster, "a");
        var members = cluster[at].Members;
        cluster.Join("d");
        await members.AddAsync("d");
        await VotersAsync(cluster, "a, b, c, d");
        await RefusedAsync(() => members.ReplaceAsync("d"), "there is nothing to replace");

        await cluster.CrashAsync("d");
        cluster.Wipe("d");
        cluster.Start("d", Simulated.Joins);

        await ChangeBeforeFirstHeartbeatAsync(cluster, "d", at, () => members.ReplaceAsync("d"));

        await cluster.UntilAsync(
            () => cluster[at].Status.Groups[0].Voters.Any(voter => voter.Incarnation == cluster["d"].Status.Incarnation),
            "the new d votes");
    });

    [Fact]
    public Task A_node_that_wants_to_join_and_hears_nobody_says_whom_it_asks() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        cluster.Join("d");
        cluster.Network.Isolate("d");
        await Eventually.HoldsAsync(
            () => cluster["d"].Status is { State: NodeState.Forming, Reason: { } reason }
                && reason.Contains("Nobody answers: a at a:1: no answer, b at b:1: no answer, c at c:1: no answer.", StringComparison.Ordinal),
            () => cluster["d"].Status.ToString());
        cluster.Network.Heal();
        await Eventually.HoldsAsync(
            () => cluster["d"].Status.Reason?.Contains("members add d", StringComparison.Ordinal) == true, () => cluster["d"].Status.ToString());
    });

    [Fact]
    public Task A_node_that_joined_starts_again_without_being_told_to_join() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        cluster.Join("d");
        await cluster["a"].Members.AddAsync("d");
        await VotersAsync(cluster, "a, b, c, d");
        await cluster.CrashAsync("d");
        await cluster["a"].Register<string>("color").WriteAsync("blue");
        cluster.Start("d", "paxos.bootstrap = off");
        await cluster.ReadyAsync();
        Assert.Equal("blue", (await cluster["d"].Register<string>("color").ReadAsync())!.Value);
        Assert.Equal("a, b, c, d", Voters(cluster, "d"));
    });

    [Fact]
    public Task A_node_that_was_removed_is_told_and_does_not_disturb() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await LeadsAsync(cluster, "a");
        var before = cluster["a"].Status.Groups[0].Ballot;
        var now = await cluster["b"].Members.RemoveAsync("c");
        Assert.Equal((2u, 2), (now.Epoch, now.Voters.Count));
        await Eventually.HoldsAsync(
            () => cluster["a"].Status.Groups[0].Lags.Keys.SequenceEqual([new NodeId("b")]), () => cluster["a"].Status.Groups[0].Lags.Count.ToString());
        await Eventually.HoldsAsync(() => cluster["c"].Status.State == NodeState.Refused, () => cluster["c"].Status.ToString());
        Assert.Contains("was removed", cluster["c"].Status.Reason, StringComparison.Ordinal);
        await cluster["b"].Register<string>("color").WriteAsync("blue");
        Assert.Equal(before, cluster["a"].Status.Groups[0].Ballot);
        var failed = await Assert.ThrowsAsync<NotAppliedException>(() => cluster["c"].Register<string>("color").ReadAsync());
        Assert.Equal(NotAppliedReason.NotMember, failed.Reason);

        await cluster.CrashAsync("c");
        cluster.Start("c");
        await Eventually.HoldsAsync(() => cluster["c"].Status.State == NodeState.Refused, () => cluster["c"].Status.ToString());
        Assert.Equal(before, cluster["a"].Status.Groups[0].Ballot);
    });

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    public Task The_leader_removes_itself_and_another_one_leads(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(protocol);
        await LeadsAsync(cluster, "c");
        Assert.Equal(2, (await cluster["c"].Members.RemoveAsync("c")).Voters.Count);
        await cluster["a"].Register<string>("color").WriteAsync("blue");
        Assert.Equal("blue", (await cluster["b"].Register<string>("color").ReadAsync())!.Value);
        await Eventually.HoldsAsync(() => cluster["c"].Status.State == NodeState.Refused, () => cluster["c"].Status.ToString());
    });

    [Fact]
    public Task If_a_majority_of_the_disks_is_lost_replace_says_that_it_cannot_help() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        // A leader does not notice at once that its majority is gone.
        await LeadsAsync(cluster, "a");
        await cluster.CrashAsync("b");
        await cluster.CrashAsync("c");
        await Eventually.HoldsAsync(
            () => cluster["a"].Status.Groups[0] is { QuorumConnected: false, Leader: null }, () => cluster["a"].Status.ToString());

        var failed = await Assert.ThrowsAsync<NotAppliedException>(() => cluster["a"].Members.ReplaceAsync("c"));

        Assert.Contains("needs a majority of the voters, and b and c cannot be heard", failed.Message, StringComparison.Ordinal);
        Assert.Contains("If the disks of a majority are lost, the cluster cannot be repaired", failed.Message, StringComparison.Ordinal);
    });

    [Fact]
    [Trait("Protocol", "paxos")]
    public Task A_wiped_node_does_not_vote_until_it_is_put_in_its_own_place_and_has_caught_up() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await LeadsAsync(cluster, "a");
        await cluster["a"].Register<string>("color").WriteAsync("blue");
        await cluster.CrashAsync("c");
        cluster.Wipe("c");
        var votes = cluster.Network.Watch<Accepted>(from: "c");
        cluster.Start("c", Simulated.Joins);
        await Eventually.HoldsAsync(() => cluster["c"].Status.Reason?.Contains("replace c", StringComparison.Ordinal) == true, () => cluster["c"].Status.ToString());
        await cluster["a"].Register<string>("size").WriteAsync("large");
        Assert.Equal(0, votes.Fired);

        await cluster["b"].Members.ReplaceAsync("c");
        await VotersAsync(cluster, "a, b, c");
        await cluster.ReadyAsync();
        Assert.Equal("large", (await cluster["c"].Register<string>("size").ReadAsync())!.Value);
        // b is down, so every quorum needs c.
        await cluster.CrashAsync("b");
        await LeadsAsync(cluster, "a");
        await cluster["c"].Register<string>("size").WriteAsync("small");
        Assert.True(votes.Fired > 0);
        Assert.Equal("blue", (await cluster["a"].Register<string>("color").ReadAsync())!.Value);
    });

    [Fact]
    [Trait("Protocol", "paxos")]
    public Task An_empty_node_in_the_place_of_a_voter_does_not_pass_for_it_where_the_change_has_not_come_to_yet() =>
        VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await LeadsAsync(cluster, "b");
        await cluster["b"].Register<string>("color").WriteAsync("blue");
        await cluster.CrashAsync("c");
        cluster.Wipe("c");
        cluster.Start("c", Simulated.Joins);
        await Eventually.HoldsAsync(() => cluster["c"].Status.Reason?.Contains("replace c", StringComparison.Ordinal) == true, () => cluster["c"].Status.ToString());

        // c hears nothing of the log. a accepts the change, but never hears that it was chosen. Until then a must answer, because b waits
        // for its progress before the change.
        var proposed = cluster.Network.Watch(envelope => envelope is { From.Id: var from, To.Id: var to, Message: Accept { Entry.Kind: EntryKind.Configuration } }
            && from == new NodeId("b") && to == new NodeId("a"));
        var unheard = cluster.Network.Lose(envelope => envelope.From.Id == new NodeId("b")
            && (envelope.To.Id == C || (envelope.To.Id == new NodeId("a") && proposed.Fired > 0))
            && envelope.Message is not (Ping or Pong or Heartbeat or Accept { Entry.Kind: EntryKind.Configuration }));
        Task<ConfigurationStatus>? change = null;
        await Eventually.HoldsAsync(
            () =>
            {
                change = change is null or { IsFaulted: true } ? cluster["b"].Members.ReplaceAsync("c") : change;
                return cluster["b"].Status.Groups[0].Epoch == 2;
            },
            () => "c was not replaced");
        await cluster.Network.Watch<Heartbeat>(from: "b", to: "a").FiredAsync(3);
        Assert.Equal((1u, 2u), (cluster["a"].Status.Groups[0].Epoch, cluster["b"].Status.Groups[0].Epoch));
        Assert.True(unheard.Fired > 0);

        var promises = cluster.Network.Watch<Promise>(from: "c", to: "a");
        var accepts = cluster.Network.Watch<Accept>(from: "a");
        await cluster.CrashAsync("b");
        // Only b knows that the change is in force, so it is not done.
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => change!);
        unheard.Stop();
        // One promise of c that counts would be enough.
        await Eventually.HoldsAsync(() => promises.Fired >= 3 || accepts.Fired > 0, () => $"c was asked {promises.Fired} times");
        Assert.Equal(0, accepts.Fired);
        cluster.Start("b");
        await cluster.ReadyAsync();
        await VotersAsync(cluster, "a, b, c");
        Assert.Equal("blue", (await cluster["a"].Register<string>("color").ReadAsync())!.Value);
    });

    // Node c is a founder, and its late heartbeat has a genesis. Node d sent its late heartbeat before it was added, so that has none.
    [Theory]
    [InlineData("c")]
    [InlineData("d")]
    public Task A_repeated_replace_does_not_bring_back_the_old_node_whose_heartbeat_is_late(string name) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await LeadsAsync(cluster, "a");
        var (members, id) = (cluster["a"].Members, new NodeId(name));
        if (id == D)
            cluster.Join("d");
        var late = cluster.Network.Hold<Heartbeat>(from: name, to: "a", times: 1);
        if (id == D)
            await BecomesVoterAsync(() => members.AddAsync("d"));
        await cluster.UntilAsync(() => late.Fired == 1, "a heartbeat is held");
        await cluster.CrashAsync(name);
        cluster.Wipe(name);
        cluster.Start(name, Simulated.Joins);
        await BecomesVoterAsync(() => members.ReplaceAsync($"{id}"));

        cluster.Network.Release(late);
        // Long enough for the late heartbeat to arrive, and shorter than the interval between heartbeats.
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(50));

        await RefusedAsync(() => members.ReplaceAsync($"{id}"), "has been a member, so it cannot replace one");
        Assert.True(Votes());

        bool Votes() => cluster["a"].Status is { HasSettled: true } status
            && status.Groups[0].Voters.Any(voter => voter.Incarnation == cluster[name].Status.Incarnation);

        async Task BecomesVoterAsync(Func<Task<ConfigurationStatus>> change)
        {
            // Wait for a second heartbeat, because the network may hold the first one.
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
            await change();
            await cluster.UntilAsync(Votes, $"{name} votes");
            // Let the decisions move to the new voters, or the next change would be refused.
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        }
    });

    [Fact]
    public Task What_would_cost_the_quorum_or_makes_no_sense_is_refused() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var members = cluster["a"].Members;
        await RefusedAsync(() => members.AddAsync("d"), "has not heard from node d. Start it with an empty data directory");
        await RefusedAsync(() => members.AddAsync("c"), "is a member already");
        await RefusedAsync(() => members.RemoveAsync("d"), "is not a member");
        await RefusedAsync(() => members.PromoteAsync("c"), "votes already");
        await RefusedAsync(() => members.ReplaceAsync("c"), "No other node of the name c");
        await RefusedAsync(() => members.TransferLeadershipAsync("d"), "has no vote");
        await Assert.ThrowsAsync<ArgumentException>(() => members.AddAsync("d", "nowhere"));
        cluster.Join("d");
        await RefusedAsync(() => members.AddAsync("d", "e:5"), "its address is d:1");
        await LeadsAsync(cluster, "a");
        await cluster.CrashAsync("c");
        await Eventually.HoldsAsync(
            () => cluster["a"].Status.Peers.Single(peer => peer.Id == C).HeardAgo > cluster["a"].Settings.SilentAfter, () => "a still hears c");
        await RefusedAsync(() => members.RemoveAsync("b"), "hears no quorum");
        Assert.Equal("a, b, c", Voters(cluster, "a"));
        await cluster["b"].Register<string>("color").WriteAsync("blue");
    });

    [Fact]
    public Task The_last_voter_is_not_removed() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        await RefusedAsync(() => cluster["a"].Members.RemoveAsync("a"), "the last voter");
    });

    [Fact]
    [Trait("Protocol", "paxos")]
    public Task While_a_change_is_under_way_another_one_is_refused() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await LeadsAsync(cluster, "a");
        var proposed = cluster.Network.Watch(envelope => envelope.Message is Accept { Entry.Kind: EntryKind.Configuration });
        var held = cluster.Network.Hold<Accepted>(to: "a");
        var first = cluster["b"].Members.RemoveAsync("c");
        await proposed.FiredAsync();
        await RefusedAsync(() => cluster["a"].Members.RemoveAsync("b"), "under way");
        held.Stop();
        cluster.Network.Release(held);
        Assert.Equal(2, (await first).Voters.Count);
        Assert.Equal("a, b", Voters(cluster, "b"));
    });

    [Fact]
    public Task A_lost_request_is_made_again_and_changes_once() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await LeadsAsync(cluster, "a");
        var lost = cluster.Network.Lose<Reconfigure>(from: "b", times: 1);
        Assert.Equal(2u, (await cluster["b"].Members.RemoveAsync("c")).Epoch);
        Assert.Equal(1, lost.Fired);
        await cluster["b"].Register<string>("color").WriteAsync("blue");
        Assert.Equal(2u, cluster["b"].Status.Groups[0].Epoch);
    });

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    public Task Another_voter_leads_when_it_is_told_to(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(protocol);
        foreach (var node in (string[])["a", "b", "c", "a"])
        {
            await LeadsAsync(cluster, node);
            await cluster["b"].Register<string>("color").WriteAsync(node);
        }
        Assert.Equal("a", (await cluster["c"].Register<string>("color").ReadAsync())!.Value);
    });

    // Makes the node the leader, and waits until all nodes agree. Also waits for their progress reports, because a change of the members
    // may need them.
    private static Task LeadsAsync(SimulatedCluster cluster, string node) => Eventually.HoldsAsync(
        async () =>
        {
            try
            {
                await cluster["a"].Members.TransferLeadershipAsync(node);
            }
            catch (MembershipRefusedException)
            {
                // The leader does not hear the node yet.
                return false;
            }
            var lags = cluster[node].Status.Groups[0].Lags;
            return cluster.Up.Select(other => cluster[other].Status)
                .All(status => status.State != NodeState.Running
                    || (status.Groups[0].Leader?.ToString() == node && (status.Node.ToString() == node || lags.ContainsKey(status.Node))));
        },
        () => $"{node} does not lead");

    // Makes the change as soon as the joining node asks for it, while its heartbeats to the other node are still being lost.
    private static async Task ChangeBeforeFirstHeartbeatAsync(SimulatedCluster cluster, string joining, string at, Func<Task> change)
    {
        var lost = cluster.Network.Lose<Heartbeat>(from: joining, to: at, times: 3);
        await cluster.UntilAsync(
            () => cluster[joining].Status.Reason?.Contains("Waiting to be made a member", StringComparison.Ordinal) == true,
            "the node asks");
        Assert.InRange(lost.Fired, 0, 2);
        await change();
        Assert.Equal(3, lost.Fired);
    }

    private static async Task RefusedAsync(Func<Task> change, string why) =>
        Assert.Contains(why, (await Assert.ThrowsAsync<MembershipRefusedException>(change)).Message, StringComparison.Ordinal);

    // The node joins as a learner in configuration 2, and votes in number 3. A replacement does not change the names, so the number is
    // checked too.
    private static Task VotersAsync(SimulatedCluster cluster, string voters) => Eventually.HoldsAsync(
        () => cluster.Up.All(node => cluster[node].Status.Groups[0].Epoch == 3 && Voters(cluster, node) == voters),
        () => string.Join("; ", cluster.Up.Select(node => $"{node}: {Voters(cluster, node)}")) + $", not {voters}");

    private static string Voters(SimulatedCluster cluster, string node) =>
        string.Join(", ", cluster[node].Status.Groups[0].Voters.Select(voter => voter.Id));
}
