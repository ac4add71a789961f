using Paxos.Actors.Backups;
using Paxos.Actors.Exceptions;
using Paxos.Actors.State;
using Paxos.Actors.Wire;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>Ranges that fit into no message reach every member and every backup.</summary>
public sealed class ManyRangesSpec
{
    private static readonly string[] Tenants = [.. Enumerable.Range(0, 60).Select(number => $"{number}/{new string('t', 400)}/")];

    [Fact]
    public Task A_member_that_was_down_copies_them_in_parts_and_only_once() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await RetireWithoutCAsync();
        var parts = cluster.Network.Watch(it => it.Message is Rows { HasMoreRanges: true });
        var large = cluster.Network.Watch(it => it.Message is Rows { State.Retired.Bytes: > RetiredRanges.PartBytes + 1024 });

        cluster.Start("c");
        await cluster.UntilAsync(() => cluster["c"].DecisionBoard.Known?.State.Count == (ulong)Tenants.Length, "c has the kept rows");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        var repeated = cluster.Network.Watch(
            it => it.Message is Rows { State.Retired.IsEmpty: false } or NamesListed { Retired.IsEmpty: false });
        await cluster.RestartAsync("c");
        await cluster.ReadyAsync();
        await cluster["a"].DecideAsync("later", "x");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));

        Assert.Equal(Tenants.Length + 1, (await cluster["c"].ListDecisionsAsync()).Items.Count);
        Assert.Equal((true, 0, 0), (parts.Fired > 0, large.Fired, repeated.Fired));
        cluster.Network.Isolate("c");
        foreach (var tenant in Tenants)
            await Assert.ThrowsAsync<DecisionRetiredException>(() => cluster["c"].ReadDecisionAsync($"{tenant}1"));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_member_that_lacks_the_ranges_backs_up_all_of_them() => VirtualTime.RunAsync(async () =>
    {
        using var folder = new TemporaryDirectory();
        await using var cluster = await RetireWithoutCAsync();
        cluster.Network.Lose(it => it.Message is Rows);
        cluster.Start("c");
        await cluster.ReadyAsync();

        await using (var file = File.Create(folder["backup"]))
            await cluster["c"].BackupAsync(file);

        Assert.True(cluster["c"].DecisionBoard.Known!.State.Retired.IsEmpty);
        using var archive = File.OpenRead(folder["backup"]);
        using var backup = BackupFile.Open(archive);
        Assert.Equal((Tenants.Length, Tenants.Length), (backup.Retired.Items.Count, backup.Contents.Decisions));
    });

    [Theory]
    [InlineData(7_000, false, false, false)]
    [InlineData(9_000, true, false, false)]
    [InlineData(17_000, true, true, false)]
    [InlineData(18_000, true, true, true)]
    [Trait("Tier", "ci")]
    public void The_status_warns_long_before_the_limit(int count, bool warns, bool refuses, bool refusesForce)
    {
        var all = RetiredRanges.Of(Enumerable.Range(1, count).Select(number => Range(number, 1)));

        Assert.Equal(warns, RangeLimit.Notice(all) is not null);
        Assert.Equal(refuses, RangeLimit.Refuse(all, Range(0, 1), isForced: false) is not null);
        Assert.Equal(refusesForce, RangeLimit.Refuse(all, Range(0, 1), isForced: true) is not null);
        Assert.Null(RangeLimit.Refuse(all, Range(1, 2), isForced: false));

        static RetiredRange Range(int tenant, int below) => new($"{tenant:D499}/", $"{tenant:D499}/{below}");
    }

    private static async Task<SimulatedCluster> RetireWithoutCAsync()
    {
        var cluster = await Simulated.StartAsync();
        await cluster.StopAsync("c");
        foreach (var tenant in Tenants)
        {
            await cluster["a"].DecideAsync($"{tenant}1", "old");
            await cluster["a"].DecideAsync($"{tenant}2", "kept");
            await cluster["a"].RetireDecisionsAsync(tenant, below: $"{tenant}2");
        }
        return cluster;
    }
}
