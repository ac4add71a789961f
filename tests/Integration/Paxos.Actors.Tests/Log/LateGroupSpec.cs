using Paxos.Actors.Exceptions;
using Paxos.Actors.Leases;
using Paxos.Actors.Monitoring;
using Paxos.Protocol;
using Paxos.Protocol.Leases;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A group that is added after the members have changed. The leases stand for any such group.</summary>
[Trait("Tier", "ci")]
public sealed class LateGroupSpec
{
    private const string Leases = "paxos.leases = on\n";
    private const string OneVoter = "paxos.members.b.roles = [learner]\npaxos.members.c.roles = [learner]\n";

    [Theory]
    [InlineData("paxos", 12)]
    [InlineData("raft", 12)]
    [InlineData("paxos", 4)]
    public Task A_group_begins_although_most_founders_were_replaced(string protocol, ulong rules) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create($"paxos.protocol = {protocol}");
        await cluster.FormWithRulesAsync(rules);
        foreach (var node in (string[])["b", "c"])
        {
            await cluster.CrashAsync(node);
            cluster.Wipe(node);
            cluster.Start(node, Simulated.Joins);
            await ChangeAsync(cluster, () => cluster["a"].Members.ReplaceAsync(node));
        }
        // With the old rules, the group cannot begin. It must recover when the nodes get the new ones.
        if (rules == 4)
            await RestartAsync(cluster, Leases, "a", "b", "c");
        await cluster.UpgradeAllAsync(more: Leases);
        await ServesAsync(cluster, "a", "b", "c");
        await cluster["b"].BackupAsync(Stream.Null);
    });

    [Fact]
    public Task In_a_cluster_that_grew_from_one_node_a_group_needs_a_majority_and_not_the_founder() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        foreach (var node in (string[])["a", "b", "c"])
            cluster.Start(node, OneVoter);
        await cluster["a"].ReadyAsync();
        foreach (var node in (string[])["b", "c"])
            await ChangeAsync(cluster, () => cluster["a"].Members.PromoteAsync(node));
        await RestartAsync(cluster, Leases, "a");
        await cluster["a"].ReadyAsync();
        Assert.Null(LeasesAt(cluster, "a").Leader);
        Assert.Equal(3, LeasesAt(cluster, "a").Voters.Count);

        await RestartAsync(cluster, Leases, "b", "c");
        await cluster.CrashAsync("a");
        await ServesAsync(cluster, "b", "c");
        cluster.Start("a", Leases);
        await ServesAsync(cluster, "a", "b", "c");
    });

    [Fact]
    public Task A_group_that_only_the_founder_has_takes_no_writes_until_the_others_have_copied_it() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        foreach (var node in (string[])["a", "b", "c"])
            cluster.Start(node, node == "a" ? OneVoter + Leases : OneVoter);
        await Eventually.SucceedsAsync(() => AcquireAsync("first"));
        // Node b does not know the group, so it does not wait for the group to follow.
        foreach (var node in (string[])["b", "c"])
            await ChangeAsync(cluster, () => cluster["b"].Members.PromoteAsync(node), at: "b");
        await Eventually.HoldsAsync(() => LeasesAt(cluster, "a").Reason is not null, () => "a serves alone");
        await Assert.ThrowsAsync<NotAppliedException>(() => AcquireAsync("second"));

        await RestartAsync(cluster, Leases, "b", "c");
        await ServesAsync(cluster, "a", "b", "c");
        await cluster.CrashAsync("a");
        var held = await Eventually.SucceedsAsync(() => ((ILeaseSource)cluster["b"]).Leases!.QueryAsync(LeaseMachine.Question("first"), isLocal: false, default));
        Assert.Equal("me", LeaseState.Decode(held).Owner);

        Task<Value> AcquireAsync(string name) => ((ILeaseSource)cluster["a"]).Leases!.ApplyAsync(
            new LeaseCommand.Acquire(name, "me", 1, LeaseCommand.MaxTimeoutMs, Waits: false, "").Encode(), null, default);
    });

    private static async Task ChangeAsync(SimulatedCluster cluster, Func<Task> change, string at = "a")
    {
        await Eventually.HoldsAsync(
            async () => await Record.ExceptionAsync(change) switch
            {
                null => true,
                MembershipRefusedException or NotAppliedException => false,
                var other => throw other,
            },
            () => "the change is refused");
        await Eventually.HoldsAsync(() => cluster[at].Status.HasSettled, () => cluster[at].Status.ToString());
    }

    private static async Task RestartAsync(SimulatedCluster cluster, string settings, params string[] nodes)
    {
        foreach (var node in nodes)
        {
            await cluster.CrashAsync(node);
            cluster.Start(node, settings);
            await Eventually.SucceedsAsync(() => cluster[node].Registers.ReadAsync("any"));
        }
    }

    private static GroupStatus LeasesAt(SimulatedCluster cluster, string node) =>
        cluster[node].Status.Groups.Single(group => group.Group == "paxos-leases");

    private static Task ServesAsync(SimulatedCluster cluster, params string[] nodes) => Eventually.HoldsAsync(
        () => nodes.All(node => LeasesAt(cluster, node) is { Leader: not null, Applied: > 0 } leases
            && leases.Voters.Select(voter => voter.Incarnation).SequenceEqual(cluster[node].Status.Groups[0].Voters.Select(voter => voter.Incarnation))),
        () => string.Join('\n', nodes.Select(node => LeasesAt(cluster, node))));
}
