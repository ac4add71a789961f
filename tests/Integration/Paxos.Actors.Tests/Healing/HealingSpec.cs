using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Wire;
using Paxos.TestKit.Clusters;
using static Paxos.Actors.Tests.Healing.HealingCluster;

namespace Paxos.Actors.Tests.Healing;

[Trait("Tier", "ci")]
public sealed class HealingSpec
{
    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    public Task Each_node_in_turn_loses_its_disk_and_the_data_stay(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"{Heals}{protocol}\npaxos.registers.groups = 3");
        await cluster["a"].Register<string>("lamp").WriteAsync("on");
        await cluster["a"].DecideAsync("color", "blue");
        foreach (var node in cluster.Names)
        {
            await cluster.WipeAsync(node);
            await cluster.HasAsync("abc/");
        }
        Assert.Equal("on", (await cluster["c"].Register<string>("lamp").ReadAsync())!.Value);
        Assert.Equal("blue", await cluster["c"].DecideAsync("color", "red"));
        Assert.Equal([2u, 4u, 6u], cluster["a"].Status.Healing!.Changes.Select(change => change.Epoch));
        Assert.Contains(cluster.LogOf("a"), line => $"{line.Message}".Contains("The empty node c at c:", StringComparison.Ordinal));
    });

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    public Task An_evicted_voter_returns_with_its_data_and_votes_again(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Heals + protocol);
        cluster.Join("d");
        await cluster.HasAsync("abc/d");
        await cluster.CrashAsync("c");
        await cluster.HasAsync("abd/");
        await cluster["a"].DecideAsync("color", "blue");
        cluster.Start("c");
        await cluster.SaysAsync("c", "has evicted this node");
        await cluster.HasAsync("abd/c");
        await cluster.CrashAsync("a");
        await cluster.HasAsync("bcd/");
        await cluster.CrashAsync("b");
        Assert.Equal("blue", await cluster["c"].DecideAsync("color", "red"));
    });

    [Fact]
    public Task A_pause_survives_a_restart_of_all_nodes() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Heals);
        await cluster["b"].Members.PauseHealingAsync();
        await Task.WhenAll(cluster.RestartAsync("a"), cluster.RestartAsync("b"), cluster.WipeAsync("c"));
        await OutwaitAsync();
        Assert.Contains("Self-healing is paused", cluster["c"].Status.Missing);
        Assert.True(cluster["a"].Status.Healing!.IsPaused);
        await cluster["a"].Members.ResumeHealingAsync();
        await cluster.HasAsync("abc/");
    });

    [Fact]
    public Task Two_wiped_nodes_of_three_found_no_cluster_and_join_the_recovered_one() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Heals);
        await cluster["c"].Register<string>("lamp").WriteAsync("on");
        cluster.Network.Isolate("c");
        await cluster.WipeAsync("a", "b");
        await OutwaitAsync();
        Assert.Contains("Waiting for c", cluster["a"].Status.Missing);
        Assert.Contains("do not empty them", cluster["b"].Status.Missing);

        cluster.Network.Heal();
        await OutwaitAsync();
        Assert.All(cluster.Names, node => Assert.Contains("run 'paxos recover'", cluster[node].Status.Missing));

        await cluster.StopAsync("c");
        var old = cluster.DirectoryOf("c") + "-old";
        Directory.Move(cluster.DirectoryOf("c"), old);
        await cluster.RecoverAsync(old, "c");
        cluster.Start("c");
        await cluster.HasAsync("abc/");
        Assert.Equal("on", (await cluster["a"].Register<string>("lamp").ReadAsync())!.Value);
    });

    [Fact]
    public Task Two_nodes_that_have_started_empty_serve_all_data_with_their_old_directories() => VirtualTime.RunAsync(async () =>
    {
        string[] unmounted = ["a", "b"];
        await using var cluster = await Simulated.StartAsync(Heals);
        await cluster.StopAsync("c");
        await cluster["a"].Register<string>("lamp").WriteAsync("on");
        var names = await cluster.DecideManyAsync(3);
        await Task.WhenAll(unmounted.Select(cluster.CrashAsync));
        foreach (var node in unmounted)
            Directory.Move(cluster.DirectoryOf(node), $"{cluster.DirectoryOf(node)}-old");
        foreach (var node in cluster.Names)
            cluster.Start(node);
        await OutwaitAsync();
        Assert.All(cluster.Names, node => Assert.Contains("Put the old directories back", cluster[node].Status.Missing));
        Assert.Contains("restore a backup, but that loses all writes", cluster["c"].Status.Missing);

        foreach (var node in unmounted)
        {
            await cluster.StopAsync(node);
            cluster.Wipe(node);
            Directory.Move($"{cluster.DirectoryOf(node)}-old", cluster.DirectoryOf(node));
        }
        foreach (var node in unmounted)
            cluster.Start(node);

        await cluster.HasAsync("abc/");
        Assert.Equal("on", (await cluster["c"].Register<string>("lamp").ReadAsync())?.Value);
        await cluster.AssertDecidedAsync("c", names);
    });

    [Theory]
    [InlineData("", "move all their data directories aside, start them again and run 'paxos init'")]
    [InlineData(Heals, "move their data directories aside, start them again, and run 'paxos init'")]
    public Task Founders_that_were_never_ready_can_begin_again(string mode, string advice) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(mode);
        // Only a and b hold the genesis, which names the first directory of c.
        var agreement = cluster.Network.Lose(it => $"{it.To.Id}" == "c" && it.Message is Heartbeat { Hello.Genesis: not null });
        foreach (var node in cluster.Names)
            cluster.Start(node);
        await OutwaitAsync();
        Assert.NotEqual(0, agreement.Fired);
        await cluster.WipeAsync("c");
        agreement.Stop();
        await cluster.SaysAsync("c", advice);
        // The old directories hold nothing that was acknowledged.
        foreach (var node in cluster.Names)
            await Assert.ThrowsAsync<NotAppliedException>(() => cluster[node].DecideAsync("color", "red"));

        await Task.WhenAll(cluster.Names.Select(cluster.StopAsync));
        foreach (var node in cluster.Names)
        {
            Directory.Move(cluster.DirectoryOf(node), $"{cluster.DirectoryOf(node)}-old");
            cluster.Start(node);
        }

        await cluster.HasAsync("abc/");
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        Assert.Equal("blue", await cluster["c"].DecideAsync("color", "red"));
    });

    [Fact]
    public Task Founders_that_were_all_evicted_come_back_empty_and_join_members_that_they_do_not_know() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"{Heals}paxos.healing.max-learners = 3");
        foreach (var (leaves, comes, before, after) in new[] { ("a", "d", "abc/d", "bcd/"), ("b", "e", "bcd/e", "cde/"), ("c", "f", "cde/f", "def/") })
        {
            cluster.Join(comes);
            await cluster.HasAsync(before);
            await cluster.CrashAsync(leaves);
            cluster.Wipe(leaves);
            await cluster.HasAsync(after);
        }
        foreach (var founder in cluster.Names.Take(3))
            cluster.Start(founder);
        await cluster.HasAsync("def/abc");
    });

    [Fact]
    public Task A_node_with_join_alone_and_a_node_that_an_operator_has_removed_stay_out() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Heals);
        cluster.Join("d", "paxos.auto-join = off");
        cluster.Join("e");
        await cluster.HasAsync("abc/e");
        await cluster["a"].Members.RemoveAsync("e");
        await OutwaitAsync();
        Assert.Equal(("abc/", NodeState.Forming, NodeState.Refused), (MembersIn(cluster["a"].Status), cluster["d"].Status.State, cluster["e"].Status.State));
    });

    [Fact]
    public Task A_cluster_with_earlier_rules_heals_after_its_upgrade() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(Heals);
        await cluster.FormWithRulesAsync(4, more: "paxos.auto-join = off");
        await cluster.UpgradeAllAsync();
        cluster.Join("d");
        await cluster.HasAsync("abc/d");
    });

    [Fact]
    public Task Without_self_healing_a_wiped_node_waits_for_the_command() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.auto-join = on");
        await cluster.WipeAsync("a");
        await OutwaitAsync();
        Assert.Contains("paxos members replace a", cluster["a"].Status.Missing);
        await cluster["b"].Members.ReplaceAsync("a");
        await cluster.HasAsync("abc/");
    });

    [Fact]
    public Task A_learner_that_lacks_a_group_gets_no_vote() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"{Heals}paxos.leases = on");
        cluster.Join("d", "paxos.leases = off");
        await cluster.HasAsync("abc/d");
        await cluster.CrashAsync("c");
        await OutwaitAsync();
        Assert.Contains("Learner d cannot get a vote, because it does not host group paxos-leases.", cluster["a"].Status.Healing!.Waits);
        await cluster.RestartAsync("d");
        await cluster.HasAsync("abd/");
    });

    [Fact]
    public Task Founders_that_have_seen_the_cluster_found_none_after_a_restart() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Heals);
        cluster.Join("d");
        await cluster.HasAsync("abc/d");
        await cluster.WipeAsync("a", "b", "c");
        await cluster.SaysAsync("a", "with the directory of a learner");
        await Task.WhenAll(cluster.Names.Select(cluster.LosePowerAsync));
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        foreach (var founder in cluster.Others("d"))
            cluster.Start(founder);
        await OutwaitAsync();
        Assert.Contains("it has seen that cluster before", cluster["a"].Status.Missing);
        Assert.Contains(cluster.LogOf("a"), line => $"{line.Message}".Contains("it has seen that cluster before", StringComparison.Ordinal));
    });
}
