using Paxos.Actors.Storage;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Runtime;

namespace Paxos.Actors.Tests;

/// <summary>Decisions move from a journal for each name to the store when all members support log rules 8.</summary>
public sealed class MigrationSpec
{
    private const string Old = Simulated.OldFormat + "\npaxos.decisions.page-names = 4";
    private const string Upgraded = "paxos.log.newest-rules = 8";

    [Theory]
    [MemberData(nameof(Simulated.Journals), MemberType = typeof(Simulated))]
    [Trait("Tier", "ci")]
    public Task No_node_changes_its_format_before_all_are_upgraded(string journal) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"{Old}\n{journal}");
        var names = await cluster.DecideManyAsync(10, new string('n', 400));
        await UpgradeAsync(cluster, "a", "b");
        names.AddRange(await cluster.DecideManyAsync(10));
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(3));
        Assert.DoesNotContain(cluster.Names, node => IsMarked(cluster, node) || File.Exists(cluster.StoreOf(node)));

        await UpgradeAsync(cluster, "c");
        while (!cluster.Names.All(node => HasMigrated(cluster, node)))
        {
            names.AddRange(await cluster.DecideManyAsync(1, $"during/{names.Count}"));
            await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(30));
        }
        await cluster.StoresHaveAsync(names.Count, "a", "b", "c");
        Assert.All(cluster.Names, node => Assert.True(IsMarked(cluster, node)));
        await cluster.RestartTogetherAsync();
        await cluster.AssertDecidedAsync("b", [.. names, .. await cluster.DecideManyAsync(1, "after")]);
    });

    [Fact]
    public Task A_decision_that_no_acceptor_has_learned_is_imported_after_the_seal() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Old);
        var (names, untold) = (await cluster.DecideManyAsync(10, "before"), cluster.Network.Lose<Chosen>());
        names.AddRange(await cluster.DecideManyAsync(30));
        await untold.FiredAsync(90);
        untold.Stop();
        names.AddRange(await cluster.DecideManyAsync(10, "then"));
        var sealing = cluster.Network.Watch(envelope => envelope.Message is Copy { HasStore: true });
        foreach (var node in cluster.Names)
            cluster.DiskOf(node).Slow(TimeSpan.FromMilliseconds(5));
        await UpgradeAsync(cluster, "a", "b", "c");
        await sealing.FiredAsync();
        await cluster.AssertDecidedAsync("b", names);
    });

    [Fact]
    public Task A_single_voter_does_not_vote_before_its_import_has_ended() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Old, nodes: 1);
        var names = await DecideHalfUnlearnedAsync(cluster);
        await UpgradeAsync(cluster, "a");
        cluster.DiskOf("a").Slow(TimeSpan.FromMilliseconds(100));
        await cluster.UntilAsync(() => cluster["a"].DecisionBoard.HasStore, "the new epoch has begun");
        Assert.False(HasMigrated(cluster, "a"));
        var calls = cluster.AssertDecidedAsync("a", names);

        // The slow disk lets the calls arrive during the import. If it stayed slow, the import could outlast their timeout.
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        cluster.DiskOf("a").Heal();
        await calls;
    });

    [Fact]
    public Task The_switch_is_not_settled_before_the_import_has_ended() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Old, nodes: 1);
        await DecideHalfUnlearnedAsync(cluster);
        await UpgradeAsync(cluster, "a");
        cluster.DiskOf("a").Slow(TimeSpan.FromMilliseconds(100));
        await cluster.UntilAsync(() => cluster["a"].DecisionBoard.IsVoteDelayed, "the new epoch waits for the import");
        await cluster.UntilAsync(() => cluster["a"].Status.HasSettled, "the switch has settled");
        Assert.True(HasMigrated(cluster, "a"));
    });

    [Fact]
    public Task After_the_seal_the_last_decisions_may_use_the_reserve() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Old, nodes: 1);
        var names = await DecideHalfUnlearnedAsync(cluster);
        await UpgradeAsync(cluster, "a");
        cluster.DiskOf("a").Slow(TimeSpan.FromMilliseconds(100));
        await cluster.UntilAsync(() => cluster["a"].DecisionBoard.HasStore, "the new epoch has begun");
        VirtualDisk.Of(cluster.DirectoryOf("a"))!.Space = new(1000L << 20, TotalBytes: 1L << 40);
        await cluster.UntilAsync(() => HasMigrated(cluster, "a"), "the migration ends");
        Assert.Equal(1, cluster.CountLines("a", "has reached its reserve"));
        await cluster.AssertDecidedAsync("a", names);
    });

    [Fact]
    [Trait("Tier", "ci")]
    public async Task A_power_loss_at_any_sync_of_the_migration_loses_nothing()
    {
        var (syncs, isCut) = (0, true);
        while (isCut)
        {
            var left = ++syncs;
            await VirtualTime.RunAsync(async () =>
            {
                await using var cluster = await Simulated.StartAsync(Old, nodes: 1);
                var names = await DecideHalfUnlearnedAsync(cluster);
                await cluster.RestartAsync("a", more: Upgraded);
                VirtualDisk.Of(cluster.DirectoryOf("a"))!.FailsSync = _ => --left <= 0;
                await cluster.UntilAsync(() => left <= 0 || HasMigrated(cluster, "a"), "the disk fails, or the migration ends");
                isCut = !HasMigrated(cluster, "a");
                await cluster.LosePowerAsync("a");
                cluster.DiskOf("a").Heal();
                await cluster.Start("a", Upgraded).ReadyAsync();
                await cluster.UntilAsync(() => cluster["a"].DecisionBoard is { HasStore: true, IsImporting: false }, "the migration ends");
                await cluster.AssertDecidedAsync("a", names);
            });
        }
        Assert.InRange(syncs, 20, 100);
    }

    [Fact]
    public Task A_migration_without_room_waits_and_says_so() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Old);
        var names = await cluster.DecideManyAsync(10);
        await cluster.SetFreeSpaceAsync("c", mebibytes: 1200);
        await UpgradeAsync(cluster, "a", "b", "c");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));
        Assert.Contains("migration of the decisions waits", Assert.Single(cluster["c"].Status.Notices), StringComparison.Ordinal);
        Assert.Equal((false, 0UL), (cluster["a"].DecisionBoard.HasStore, cluster["c"].DecisionBoard.Known!.Marked));
        await cluster.AssertDecidedAsync("c", [.. names, .. await cluster.DecideManyAsync(1, "meanwhile")]);

        await cluster.SetFreeSpaceAsync("c", mebibytes: 10_000);
        await cluster.UntilAsync(() => HasMigrated(cluster, "c"), "the migration ends");
        await cluster.StoresHaveAsync(11, "c");
        Assert.Empty(cluster["c"].Status.Notices);
    });

    [Fact]
    public Task A_voter_without_room_says_so_even_if_it_has_nothing_to_import() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Old);
        var ignorant = cluster.KeepIgnorant("c");
        await cluster.DecideManyAsync(10);
        // Node a delays the switch, after which c would take so few rows.
        await cluster.SetFreeSpaceAsync("a", mebibytes: 1200);
        await cluster.SetFreeSpaceAsync("c", mebibytes: 1200);
        ignorant.Stop();
        await UpgradeAsync(cluster, "a", "b", "c");
        await cluster.Network.Watch<Rows>(to: "c").FiredAsync(6);
        Assert.Contains("migration of the decisions waits", Assert.Single(cluster["c"].Status.Notices), StringComparison.Ordinal);
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_voter_that_has_missed_the_switch_waits_for_room_too() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"{Old}\n{StoredDecisions.SmallReserve}");
        var names = await cluster.DecideManyAsync(150, new string('n', 400));
        VirtualDisk.Of(cluster.DirectoryOf("c"))!.Space = new(1200 << 10, TotalBytes: 1L << 40);
        await UpgradeAsync(cluster, "a", "b", "c");
        await cluster.NoticedAsync("c", "migration of the decisions waits");
        await cluster.CrashAsync("c");
        await cluster.UntilAsync(() => HasMigrated(cluster, "a") && HasMigrated(cluster, "b"), "a and b have switched");
        await cluster.Start("c", Upgraded).ReadyAsync();
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));
        Assert.InRange(cluster["c"].DecisionBoard.Known!.Marked, 0UL, 100UL);
        Assert.Contains("migration of the decisions waits", Assert.Single(cluster["c"].Status.Notices), StringComparison.Ordinal);

        await cluster.SetFreeSpaceAsync("c", mebibytes: 10_000);
        await cluster.UntilAsync(() => HasMigrated(cluster, "c"), "the migration ends");
        await cluster.StoresHaveAsync(names.Count, "c");
    });

    [Fact]
    public Task A_partial_recovery_uses_the_old_records_if_the_store_is_lost() => VirtualTime.RunAsync(async () =>
    {
        using var scratch = new TemporaryDirectory();
        await using var cluster = await Simulated.StartAsync(Old, nodes: 1);
        var names = await cluster.DecideManyAsync(5);
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(50));
        await UpgradeAsync(cluster, "a");
        await cluster.UntilAsync(() => HasMigrated(cluster, "a"), "the migration ends");
        await cluster.StopAsync("a");
        File.Delete(cluster.StoreOf("a"));
        using var node = Offline.OfflineNode.Open(cluster.DirectoryOf("a"), scratch.Path);
        Assert.NotNull(Assert.Single(node.Problems).Loses);
        Assert.Equal(names, node.Decisions!.Read().Select(decision => decision.Value).Order());
    });

    private static async Task<List<string>> DecideHalfUnlearnedAsync(SimulatedCluster cluster)
    {
        var untold = cluster.Network.Lose<Chosen>(times: 6);
        var names = await cluster.DecideManyAsync(12);
        await untold.FiredAsync(6);
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(50));
        return names;
    }

    private static async Task UpgradeAsync(SimulatedCluster cluster, params string[] nodes)
    {
        foreach (var node in nodes)
            await (await cluster.RestartAsync(node, more: Upgraded)).ReadyAsync();
    }

    private static bool HasMigrated(SimulatedCluster cluster, string node) => cluster.CountLines(node, "the migration has ended") > 0;

    private static bool IsMarked(SimulatedCluster cluster, string node) =>
        IdentityFile.HasStore(File.ReadAllBytes(Path.Combine(cluster.DirectoryOf(node), "identity")));
}
