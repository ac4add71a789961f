using System.Text;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Node;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Network;
using Paxos.TestKit.Runtime;
using Paxos.Verification.Campaign;

namespace Paxos.Actors.Tests;

/// <summary>A node imports the decisions that have a journal for each name, and votes only afterwards, in a new epoch.</summary>
public sealed class MigrationSpec
{
    private const string SmallPages = "paxos.decisions.page-names = 4";
    private const string NoRoom = "The migration of the decisions waits";

    // Such names are hashed in the ids of their journals.
    private static readonly string Long = new('n', 400);

    [Theory]
    [MemberData(nameof(Simulated.SqlJournals), MemberType = typeof(Simulated))]
    [Trait("Tier", "ci")]
    public Task Old_data_opens_whole_on_all_nodes_and_is_imported_once(string journal) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create($"{SmallPages}\n{journal}");
        var names = cluster.InstallOld(count: 12, Long);
        var oldVotes = Votes(cluster, epoch: 1);
        await cluster.StartAllAsync();
        foreach (var node in cluster.Names)
        {
            await cluster.AssertDecidedAsync(node, names);
            Assert.Equal(OldData.Lamp, Encoding.UTF8.GetString((await cluster[node].Registers.ReadAsync("lamp"))!.Value.Span));
            Assert.True(IdentityFile.HasStore(File.ReadAllBytes(Path.Combine(cluster.DirectoryOf(node), "identity"))));
        }
        names.AddRange(await cluster.DecideManyAsync(1, "after"));
        await cluster.StoresHaveAsync(names.Count, "a", "b", "c");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));

        await cluster.RestartTogetherAsync();
        await cluster.AssertDecidedAsync("b", names);
        Assert.All(cluster.Names, node => Assert.Equal((1, false), (Imports(cluster, node), HasEndedWayBack(cluster, node))));
        Assert.Equal(0, oldVotes.Fired);
    });

    [Fact]
    public Task A_decision_that_no_acceptor_has_learned_is_imported() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(SmallPages);
        var names = cluster.InstallOld(count: 12);
        cluster.Start("a");
        cluster.Start("b");
        await cluster.ReadyAsync(except: "c");
        await cluster.AssertDecidedAsync("b", names);
    });

    [Fact]
    public Task Nobody_votes_in_the_old_epoch_after_the_import() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var names = cluster.InstallOld(count: 2);
        var (noLeader, oldVotes) = (cluster.Network.Lose(it => LogTraffic.Includes(it.Message)), Votes(cluster, epoch: 1));
        cluster.Names.ToList().ForEach(node => cluster.Start(node));
        await cluster.UntilAsync(() => cluster.Names.All(node => Imports(cluster, node) == 1), "all have imported");
        var prepares = cluster.Network.Watch<Prepare>();
        await Assert.ThrowsAsync<NotAppliedException>(() => cluster["a"].DecideAsync("color", "blue"));
        Assert.True(prepares.Fired > 0 && oldVotes.Fired == 0, $"{prepares.Fired} requests got {oldVotes.Fired} votes");
        Assert.Contains("a majority of the voters has imported", cluster["a"].DecisionBoard.WhyNotReady, StringComparison.Ordinal);

        // Release 0.4.0 would vote in this epoch, so a restart must not skip the import.
        await cluster.RestartAsync("a");
        await cluster.UntilAsync(() => Imports(cluster, "a") == 2, "a has imported again");
        noLeader.Stop();
        await cluster.ReadyAsync();
        await cluster.AssertDecidedAsync("a", names);
    });

    [Fact]
    public Task A_voter_that_imports_late_sends_no_vote_and_no_page_before() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create($"{SmallPages}\n{StoredDecisions.SmallReserve}");
        var names = await StartWithFullNodeAsync(cluster, "c");
        var answers = cluster.Network.Watch(it => $"{it.From.Id}" == "c" && it.Message is (Promise or Accepted or Report or Copies));
        await cluster.ReadyAsync(except: "c");
        var later = await cluster.DecideManyAsync(3, "later");
        Assert.Contains("is importing", cluster["c"].Status.Missing, StringComparison.Ordinal);
        Assert.Equal(0U, cluster["c"].DecisionBoard.OpenEpoch);

        await cluster.CrashAsync("b");
        await Assert.ThrowsAsync<NotAppliedException>(() => cluster["a"].DecideAsync("color", "blue"));
        Assert.Equal(0, answers.Fired);

        await cluster.SetFreeSpaceAsync("c", mebibytes: 10_000);
        await cluster.ReadyAsync(except: "b");
        await cluster.AssertDecidedAsync("c", [.. names, .. later]);
        Assert.Empty(cluster["c"].Status.Notices);
    });

    [Fact]
    public Task A_voter_that_has_opened_the_new_epoch_does_not_vote_before_its_import_has_ended() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(SmallPages);
        var names = cluster.InstallOld(count: 200);
        cluster.Start("a");
        cluster.Start("b");
        await cluster.ReadyAsync(except: "c");
        cluster.DiskOf("c").Slow(TimeSpan.FromMilliseconds(100));
        var votes = Votes(cluster, epoch: 2, from: "c");
        cluster.Start("c", "paxos.decisions.page-names = 1");
        await cluster.UntilAsync(() => cluster.CountLines("c", "votes in epoch 2") > 0, "c has opened the epoch");
        await cluster.DecideManyAsync(3, "later");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        Assert.Equal((0, 0, 0U), (Imports(cluster, "c"), votes.Fired, cluster["c"].DecisionBoard.OpenEpoch));

        cluster.DiskOf("c").Heal();
        await cluster.CrashAsync("a");
        await cluster.ReadyAsync(except: "a");
        await cluster.AssertDecidedAsync("c", names);
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_voter_that_returns_after_further_changes_revives_nothing() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(SmallPages);
        var old = new OldCluster(OldData.Protocol, groups: 1);
        old.Accept("color", "outvoted", round: 9, ["c"]);
        var names = cluster.InstallOld(count: 9, old: old);
        cluster.Start("a");
        cluster.Start("b");
        await cluster.ReadyAsync(except: "c");
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        await cluster["a"].RetireDecisionsAsync("order/", below: names[4], force: true);
        cluster.Join("d");
        await cluster["a"].Members.AddAsync("d");
        await cluster.UntilAsync(() => cluster["a"].Status is { HasSettled: true, Groups: [{ Voters.Count: 4 }] }, "d votes");

        await cluster.Start("c").ReadyAsync();
        await cluster.CrashAsync("a");
        Assert.Equal("blue", await cluster["c"].DecideAsync("color", "red"));
        await cluster.AssertDecidedAsync("c", names[4..]);
        foreach (var retired in names[..4])
            await Assert.ThrowsAsync<DecisionRetiredException>(() => cluster["c"].DecideAsync(retired, "again"));
    });

    [Theory]
    [InlineData("promote")]
    [InlineData("remove")]
    [Trait("Tier", "ci")]
    public Task An_unfinished_change_of_the_voters_is_finished(string change) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(SmallPages, nodes: 4);
        var names = cluster.InstallOld(count: 12, old: new OldCluster(OldData.Protocol, groups: 1)
        {
            Learners = ["d"],
            Change = first => change is "promote" ? first.Promote(new("d")) : first.Remove(new("a")),
        });
        var oldVotes = Votes(cluster, epoch: 2);
        var unguarded = cluster.Network.Watch(it =>
            it.Message is Copy { Epoch: 2 } or Copies { Epoch: 2 } && !HasEndedWayBack(cluster, $"{it.From.Id}"));
        cluster.Others("a").ToList().ForEach(node => cluster.Start(node));
        await cluster.ReadyAsync(except: "a");
        await cluster.AssertDecidedAsync("d", names);
        Assert.Equal((3U, 0, 0), (cluster["b"].DecisionBoard.OpenEpoch, oldVotes.Fired, unguarded.Fired));
        Assert.True(HasEndedWayBack(cluster, "b"));
    });

    [Theory]
    [InlineData(1)]
    [InlineData(3)]
    [Trait("Tier", "ci")]
    public async Task A_power_loss_at_any_sync_of_the_migration_loses_nothing(int nodes)
    {
        var (syncs, isCut) = (0, true);
        while (isCut)
        {
            var left = ++syncs;
            await VirtualTime.RunAsync(async () =>
            {
                await using var cluster = Simulated.Create(SmallPages, nodes);
                var names = cluster.InstallOld(count: 6);
                // Only a majority runs, so each decision needs what the nodes have imported.
                var up = cluster.Names.Take(2).ToList();
                up.ForEach(node => cluster.Start(node));
                VirtualDisk.Of(cluster.DirectoryOf("a"))!.FailsSync = _ => --left <= 0;
                var end = VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));
                await cluster.UntilAsync(() => left <= 0 || end.IsCompleted, "the disk fails, or the migration is long over");
                isCut = left <= 0;
                Assert.True(isCut || cluster["a"].DecisionBoard.OpenEpoch == 2);
                await Task.WhenAll(up.Select(cluster.LosePowerAsync));
                cluster.DiskOf("a").Heal();
                up.ForEach(node => cluster.Start(node));
                await cluster.ReadyAsync(except: nodes > 1 ? "c" : null);
                await cluster.AssertDecidedAsync("a", names);
            });
        }
        Assert.InRange(syncs, 15, 100);
    }

    [Fact]
    public Task A_small_import_may_use_the_reserve() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(SmallPages, nodes: 1);
        var names = cluster.InstallOld(count: 12);
        VirtualDisk.Of(cluster.DirectoryOf("a"))!.Space = new(100L << 20, TotalBytes: 1L << 40);
        await cluster.StartAllAsync();
        Assert.Equal(1, cluster.CountLines("a", "has reached its reserve"));
        await cluster.AssertDecidedAsync("a", names);
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task The_new_epoch_waits_for_the_import_of_a_majority_while_the_registers_serve() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create($"{SmallPages}\n{StoredDecisions.SmallReserve}", nodes: 1);
        var names = await StartWithFullNodeAsync(cluster, "a");
        await cluster["a"].Register<int>("count").WriteAsync(1);
        // Otherwise, each start would take another part of the reserve.
        Assert.Equal(0UL, cluster["a"].DecisionBoard.Known!.Marked);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));
        Assert.Equal((Configuration.FirstEpoch, 1), (cluster["a"].Status.Groups[0].Epoch, cluster.CountLines("a", "cannot begin yet")));
        await Assert.ThrowsAsync<NotAppliedException>(() => cluster["a"].ReadDecisionAsync(names[^1]));
        await Assert.ThrowsAsync<NotAppliedException>(() => cluster["a"].RetireDecisionsAsync("order/", below: null, force: true));
        await Assert.ThrowsAsync<NotAppliedException>(() => cluster["a"].BackupAsync(Stream.Null));

        VirtualDisk.Of(cluster.DirectoryOf("a"))!.Space = new(10_000L << 20, TotalBytes: 1L << 40);
        await cluster.ReadyAsync();
        await cluster.AssertDecidedAsync("a", names);
    });

    [Theory]
    [InlineData("UPDATE journal SET message = @bytes", "acceptor/order/5", 1)]
    [InlineData("UPDATE journal SET manifest = 'event/other'", "acceptor/order/5", 2)]
    [InlineData("UPDATE journal SET message = (SELECT message FROM journal WHERE persistence_id LIKE '%/order/2')", "acceptor/order/5", 1)]
    [InlineData("DELETE FROM journal", "acceptor/order/5", 1)]
    [InlineData("DELETE FROM journal", "acceptor/order/5", 2)]
    [InlineData("UPDATE journal SET message = @bytes", "names", 6)]
    [InlineData("DELETE FROM journal", "names", 1)]
    [InlineData("DELETE FROM journal", "names", 4)]
    [InlineData("DELETE FROM journal", "names", 5)]
    [InlineData("DELETE FROM journal", "names", 6)]
    [Trait("Tier", "ci")]
    public Task A_damaged_old_record_stops_only_its_node(string damage, string of, int record) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create($"{SmallPages}\n{SpecJournal.Sqlite}");
        var names = cluster.InstallOld(count: 9);
        cluster.Alter("c", $"{damage} WHERE persistence_id LIKE '%/{of}' AND sequence_number = {record}");
        var votes = Votes(cluster, epoch: 2, from: "c");
        cluster.Start("c");
        await cluster.UntilAsync(() => cluster["c"].Status.State == NodeState.Failed, "c has failed");
        Assert.Contains(of, cluster["c"].Status.Reason, StringComparison.Ordinal);
        Assert.Contains(cluster.JournalFileOf("c"), cluster["c"].Status.Reason, StringComparison.Ordinal);

        cluster.Start("a");
        cluster.Start("b");
        await cluster.ReadyAsync(except: "c");
        await cluster.AssertDecidedAsync("a", names);
        Assert.Equal(0, votes.Fired);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_recovery_reads_the_old_records_before_the_import_or_without_the_store(bool isImported) => VirtualTime.RunAsync(async () =>
    {
        using var scratch = new TemporaryDirectory();
        await using var cluster = Simulated.Create(nodes: 1);
        var old = new OldCluster(OldData.Protocol, groups: 1);
        old.Learn("color", "blue", ["a"]);
        cluster.InstallOld(count: 0, old: old);
        if (isImported)
        {
            await cluster.StartAllAsync();
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
            await cluster.StopAsync("a");
            File.Delete(cluster.StoreOf("a"));
        }
        using var node = Offline.OfflineNode.Open(cluster.DirectoryOf("a"), scratch.Path);
        Assert.Equal(isImported ? 1 : 0, node.Problems.Count(problem => problem.Loses is not null));
        Assert.Equal([("color", "blue")], node.Decisions!.Read());
    });

    private static async Task<List<string>> StartWithFullNodeAsync(SimulatedCluster cluster, string full)
    {
        var old = new OldCluster(OldData.Protocol, groups: 1);
        List<string> large = [.. Enumerable.Range(100, 60).Select(i => $"{Long}/{i}")];
        large.ForEach(name => old.Learn(name, name, cluster.Names));
        var names = cluster.InstallOld(count: 12, old: old);
        VirtualDisk.Of(cluster.DirectoryOf(full))!.Space = new(400 << 10, TotalBytes: 1L << 40);
        cluster.Names.ToList().ForEach(node => cluster.Start(node));
        await cluster.NoticedAsync(full, NoRoom);
        return [.. large, .. names];
    }

    private static Fault Votes(SimulatedCluster cluster, uint epoch, string? from = null) => cluster.Network.Watch(it =>
        (from is null || $"{it.From.Id}" == from)
        && ((it.Message as Promise)?.Ballot ?? (it.Message as Accepted)?.Ballot ?? (it.Message as Report)?.Ballot) is { } at
        && Epoch.Of(at) == epoch);

    private static bool HasEndedWayBack(SimulatedCluster cluster, string node) =>
        cluster.RunSql(node, "SELECT 1 FROM journal WHERE manifest = 'event/old-move-joined'") is not null;

    private static int Imports(SimulatedCluster cluster, string node) => cluster.CountLines(node, "the migration has ended");
}
