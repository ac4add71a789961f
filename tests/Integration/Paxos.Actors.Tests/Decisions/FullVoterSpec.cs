using Paxos.Actors.Exceptions;
using Paxos.Actors.Tests.Healing;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>One voter's full disk stops no decision, and neither does a change of the members.</summary>
public sealed class FullVoterSpec
{
    [Fact]
    public Task A_full_voter_stores_no_more_than_a_small_rest_and_still_answers_reads() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(StoredDecisions.SmallReserve);
        await cluster.SetFreeSpaceAsync("c", mebibytes: 0);
        var names = await cluster.DecideManyAsync(100, new string('n', 400));
        await cluster.UntilAsync(() => cluster["c"].DecisionBoard.Store.IsFull, "c is full");
        var votes = cluster.Network.Watch<Promise>(from: "c");
        names.AddRange(await cluster.DecideManyAsync(20));
        Assert.Equal(0, votes.Fired);
        Assert.InRange(cluster["c"].DecisionBoard.Known!.Marked, 1UL, 100UL);

        await cluster.CrashAsync("a");
        await cluster.AssertDecidedAsync("c", names);
        Assert.Null(await cluster["b"].ReadDecisionAsync("color"));
        await cluster.SetFreeSpaceAsync("c", mebibytes: 1000);
        await cluster.StoresHaveAsync(120, "c");
        Assert.Equal("blue", await cluster["c"].DecideAsync("color", "blue"));
    });

    [Fact]
    public Task A_node_that_cannot_store_a_ballot_passes_its_calls_on() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await cluster.SetFreeSpaceAsync("c", mebibytes: 0);
        cluster.DiskOf("c").Fill();
        Assert.Null(await cluster["c"].ReadDecisionAsync("shape"));
        Assert.Equal("round", await cluster["c"].DecideAsync("shape", "round"));
        Assert.NotEqual(0, cluster.DiskOf("c").Failures);
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task No_change_makes_the_quorum_need_a_full_voter() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await cluster.SetFreeSpaceAsync("c", mebibytes: 1000);
        var refused = await Assert.ThrowsAsync<MembershipRefusedException>(() => cluster["a"].Members.RemoveAsync("b"));
        Assert.Contains("these disks are full: c", refused.Message, StringComparison.Ordinal);

        cluster.Join("d");
        await cluster.SetFreeSpaceAsync("d", mebibytes: 1000);
        await cluster["a"].Members.AddAsync("d");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(10));
        Assert.Equal("abc/d", HealingCluster.MembersIn(cluster["a"].Status));
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        await cluster.SetFreeSpaceAsync("d", mebibytes: 10_000);
        await cluster.UntilAsync(() => HealingCluster.MembersIn(cluster["a"].Status) == "abcd/", "d votes while c is full");
        await cluster.SetFreeSpaceAsync("c", mebibytes: 10_000);
        await cluster.HasAsync("abcd/");
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task Self_healing_replaces_a_voter_that_stays_full() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(HealingCluster.Heals);
        cluster.Join("d");
        await cluster.HasAsync("abc/d");
        await cluster.SetFreeSpaceAsync("c", mebibytes: 0);
        var count = 0;
        await cluster.UntilAsync(
            async () => await cluster["a"].DecideAsync($"order/{count++}", "x") == "x"
                && HealingCluster.MembersIn(cluster["a"].Status).StartsWith("abd/", StringComparison.Ordinal),
            "d has taken the place of c");
    });
}
