using Microsoft.Data.Sqlite;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Offline;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Runtime;

namespace Paxos.Actors.Tests;

/// <summary>A store that is beyond repair counts as a lost journal. A disk that fails or fills up loses nothing.</summary>
public sealed class StoreFaultSpec
{
    [Theory]
    [InlineData("missing", "missing or empty")]
    [InlineData("older", "was durable up to row 40")]
    [InlineData("foreign", "belongs to incarnation")]
    [InlineData("UPDATE state SET checksum = 0", "its state")]
    [InlineData("DELETE FROM buckets; DELETE FROM names; DELETE FROM chosen WHERE position = 3", "row 3")]
    [Trait("Tier", "ci")]
    public Task A_node_with_a_damaged_store_does_not_vote(string damage, string reason) => VirtualTime.RunAsync(async () =>
    {
        using var folder = new TemporaryDirectory();
        await using var cluster = await Simulated.StartAsync("paxos.decisions.max-loaded-bytes = 1000");
        await cluster.StopAsync("b");
        File.Copy(cluster.StoreOf("b"), folder["older"]);
        await cluster.Start("b").ReadyAsync();
        var ignorant = cluster.KeepIgnorant("c");
        var names = await cluster.DecideManyAsync(40);
        await cluster.StoresHaveAsync(40, "a", "b");
        await Task.WhenAll(cluster.StopAsync("a"), cluster.StopAsync("b"));
        File.Copy(cluster.StoreOf("a"), folder["foreign"]);
        var intact = ((string[])[cluster.StoreOf("b"), $"{cluster.StoreOf("b")}-wal"]).Where(File.Exists)
            .ToDictionary(file => file, File.ReadAllBytes);
        if (damage is "missing")
            File.Delete(cluster.StoreOf("b"));
        else if (damage is "older" or "foreign")
            File.Copy(folder[damage], cluster.StoreOf("b"), overwrite: true);
        else
            NodeJournals.Alter(new SqliteConnection($"Data Source={cluster.StoreOf("b")};Pooling=False"), damage);
        using (var offline = OfflineNode.Open(cluster.DirectoryOf("b"), folder.Path))
        {
            Assert.Contains(reason, Assert.Single(offline.Problems).What, StringComparison.Ordinal);
            if (damage is not ("missing" or "older" or "foreign"))
                Assert.InRange(offline.Decisions!.Count, 39, 40);
        }

        // b and c are a quorum, and c knows nothing.
        var promises = cluster.Network.Watch<Promise>(from: "b");
        cluster.Network.Lose<FetchRows>();
        ignorant.Stop();
        cluster.Start("b");
        await Assert.ThrowsAsync<NotAppliedException>(() => cluster.AssertDecidedAsync("c", names));
        Assert.Equal((NodeState.Failed, 0), (cluster["b"].Status.State, promises.Fired));
        Assert.Contains($"{cluster.StoreOf("b")} is damaged", cluster["b"].Status.Reason, StringComparison.Ordinal);
        Assert.Contains(reason, cluster["b"].Status.Reason, StringComparison.Ordinal);
        Assert.Contains("exactly as it was when the node last ran", cluster["b"].Status.Reason, StringComparison.Ordinal);
        await cluster.Start("a").ReadyAsync();
        await cluster.AssertDecidedAsync("c", names);

        // With the restored file, b has all values, and is half of a quorum again.
        await Task.WhenAll(cluster.Up.Select(cluster.StopAsync));
        foreach (var (file, bytes) in intact)
            File.WriteAllBytes(file, bytes);
        using (var offline = OfflineNode.Open(cluster.DirectoryOf("b"), Directory.CreateDirectory(folder["scratch"]).FullName))
            Assert.Equal(names, offline.Decisions!.Read().Select(decision => decision.Value).Order(StringComparer.Ordinal));
        cluster.Start("b");
        cluster.Start("c");
        await cluster.ReadyAsync();
        await cluster.AssertDecidedAsync("b", names);
        Assert.Equal("blue", await cluster["b"].DecideAsync("color", "blue"));
    });

    [Theory]
    [InlineData("UPDATE journal SET message = @bytes")]
    [InlineData("DELETE FROM journal")]
    public Task A_damaged_record_of_the_acceptor_stops_the_node(string damage) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(SpecJournal.Sqlite, nodes: 1);
        await cluster.DecideManyAsync(1);
        await cluster.CrashAsync("a");
        cluster.Alter("a", $"{damage} WHERE persistence_id LIKE '%/acceptor' AND sequence_number = 1");
        cluster.Start("a");
        await cluster.UntilAsync(() => cluster["a"].Status.State == NodeState.Failed, "the node has failed");
        Assert.Contains($"{cluster.JournalFileOf("a")} is damaged", cluster["a"].Status.Reason, StringComparison.Ordinal);
    });

    [Fact]
    public Task Recovery_finds_the_rows_after_the_last_mark_without_the_state() => VirtualTime.RunAsync(async () =>
    {
        using var folder = new TemporaryDirectory();
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        var names = await cluster.DecideManyAsync(5);
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(10));
        var known = cluster["a"].DecisionBoard.Known!;
        await cluster.StopAsync("a");
        Assert.Equal(0UL, known.Marked);
        NodeJournals.Alter(new SqliteConnection($"Data Source={cluster.StoreOf("a")};Pooling=False"), "UPDATE state SET checksum = 0");
        using var offline = OfflineNode.Open(cluster.DirectoryOf("a"), folder.Path);
        Assert.Equal(names, offline.Decisions!.Read().Select(decision => decision.Name).Order());
    });

    [Fact]
    public Task The_acceptor_keeps_what_the_store_cannot_sync() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.decisions.max-loaded-bytes = 1000", nodes: 1);
        cluster.DiskOf("a").FailSyncs(file: "decisions.db");
        var names = await cluster.DecideManyAsync(60);
        await cluster.UntilAsync(() => cluster.DiskOf("a").Failures >= 3, "three syncs have failed");
        Assert.Contains("decisions.db cannot be used", cluster["a"].Status.Missing, StringComparison.Ordinal);
        await cluster.LosePowerAsync("a");
        cluster.DiskOf("a").Heal();
        await cluster.Start("a").ReadyAsync();
        await cluster.AssertDecidedAsync("a", names);
        await cluster.StoresHaveAsync(60, "a");
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_node_whose_store_fails_takes_only_its_share_of_new_names_and_catches_up_later() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.memory-bytes = 128MiB");
        cluster.DiskOf("c").FailSyncs(file: "decisions.db");
        for (var i = 0; i < 40; i++)
            await cluster["a"].DecideAsync($"large/{i}", new string('v', 60_000));
        var share = cluster["c"].Settings.Buffers.DecisionsOpen;
        Assert.InRange(cluster["c"].DecisionBoard.OpenBytes, share, 1.5 * share);
        cluster.DiskOf("c").Heal();
        await cluster.StoresHaveAsync(40, "c");
        Assert.True(cluster["c"].Status.IsReady);
    });

    [Fact]
    public Task A_member_without_a_vote_stops_storing_at_its_reserve() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.members.b.roles = [learner]", nodes: 2);
        await cluster.SetFreeSpaceAsync("b", mebibytes: 1000);
        await cluster.AssertDecidedAsync("b", await cluster.DecideManyAsync(3));
        await cluster.Network.Watch<Rows>(to: "b").FiredAsync(2);
        Assert.Equal(0UL, cluster["b"].DecisionBoard.Known!.Marked);
        await cluster.SetFreeSpaceAsync("b", mebibytes: 10_000);
        await cluster.StoresHaveAsync(3, "b");
    });

    [Fact]
    public Task A_member_without_a_vote_is_ready_when_it_gives_up_what_it_could_not_store() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.members.b.roles = [learner]", nodes: 2);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        cluster.DiskOf("b").Fill();
        await cluster.DecideManyAsync(3);
        await cluster.UntilAsync(() => HasStoreFailed(cluster["b"].Status), "the store has failed");
        await cluster.SetFreeSpaceAsync("b", mebibytes: 1000);
        cluster.DiskOf("b").Heal();
        await cluster.UntilAsync(() => cluster["b"].Status.IsReady, "b is ready");
    });

    [Fact]
    public Task A_change_that_needs_a_store_which_has_failed_does_not_begin() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await cluster.DecideManyAsync(1);
        await cluster.StoresHaveAsync(1, "a", "b", "c");
        var follower = cluster.Up.First(node => cluster["a"].Status.Groups[0].Leader.ToString() != node);
        var (caller, leaving) = (cluster.Up.First(node => node != follower), cluster.Up.Last(node => node != follower));
        cluster.DiskOf(follower).Fill();
        await cluster[caller].DecideAsync("color", "blue");
        await cluster.UntilAsync(() => HasStoreFailed(cluster[follower].Status), "the store has failed");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));

        var refused = await Assert.ThrowsAsync<MembershipRefusedException>(() => cluster[caller].Members.RemoveAsync(leaving));
        Assert.Contains($"needs the decisions of node {follower}", refused.Message, StringComparison.Ordinal);
        Assert.Equal("round", await cluster[caller].DecideAsync("shape", "round"));
    });

    [Theory]
    [InlineData("c")]
    [InlineData("d")]
    [Trait("Tier", "ci")]
    public Task A_returning_or_new_voter_keeps_half_of_its_reserve(string late) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(StoredDecisions.SmallReserve);
        await cluster.CrashAsync("c");
        await cluster.DecideManyAsync(100, new string('n', 400));
        var lost = cluster.Network.Lose<Rows>(to: "c");
        await cluster.Start("c").ReadyAsync();
        if (late == "d")
            cluster.Join("d");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        var disk = VirtualDisk.Of(cluster.DirectoryOf(late))!;
        disk.Space = new(500 << 10, TotalBytes: 1L << 40);
        lost.Stop();
        if (late == "d")
            await cluster["a"].Members.AddAsync("d", "d:1");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));
        // Even a few rows at each start would fill the disk of a node that restarts again and again.
        Assert.Equal(0UL, cluster[late].DecisionBoard.Known!.Marked);
        Assert.Contains("its disk has no room", Assert.Single(cluster[late].Status.Notices), StringComparison.Ordinal);
        Assert.Equal(1, cluster.CountLines(late, "its disk has no room"));

        disk.Space = new(600 << 10, TotalBytes: 1L << 40);
        await cluster.StoresHaveAsync(100, late);
        await cluster.UntilAsync(() => cluster[late].Status.HasSettled, "the node has its vote");
        Assert.Null(cluster[late].DecisionBoard.Store.CopyWait);
        Assert.DoesNotContain(cluster[late].Status.Notices, notice => notice.Contains("its disk has no room", StringComparison.Ordinal));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_late_page_of_names_does_not_end_the_wait_for_room() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(StoredDecisions.SmallReserve);
        await cluster.CrashAsync("c");
        await cluster.DecideManyAsync(100, new string('n', 400));
        var lost = cluster.Network.Lose<Rows>(from: "a", to: "c");
        var late = cluster.Network.Delay<Rows>(TimeSpan.FromSeconds(4), rows => rows.Names.Count > 0, from: "b", to: "c");
        await cluster.Start("c").ReadyAsync();
        await late.FiredAsync();
        VirtualDisk.Of(cluster.DirectoryOf("c"))!.Space = new(500 << 10, TotalBytes: 1L << 40);
        lost.Stop();

        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(7));

        Assert.Equal(1, cluster.CountLines("c", "its disk has no room"));
    });

    [Fact]
    public Task The_members_change_although_all_disks_are_nearly_full() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var ignorant = cluster.KeepIgnorant("b");
        await cluster.DecideManyAsync(3);
        foreach (var node in cluster.Names)
            await cluster.SetFreeSpaceAsync(node, mebibytes: 100);
        ignorant.Stop();
        await cluster["a"].Members.RemoveAsync("c");
        await cluster.StoresHaveAsync(3, "b");
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task Without_a_quorum_with_room_only_new_decisions_are_refused() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await cluster.SetFreeSpaceAsync("c", mebibytes: 1500);
        Assert.Equal(1, cluster.CountLines("c", "is near its reserve"));
        var rows = cluster.Network.Lose<Rows>(to: "b");
        var ignorant = cluster.KeepIgnorant("b");
        var names = await cluster.DecideManyAsync(3);
        await cluster.SetFreeSpaceAsync("c", mebibytes: 1000);
        ignorant.Stop();
        Assert.Equal("round", await cluster["c"].DecideAsync("shape", "round"));
        await cluster.SetFreeSpaceAsync("a", mebibytes: 1000);

        var refused = await Assert.ThrowsAsync<NotAppliedException>(() => cluster.StartApp().DecideAsync("color", "blue"));
        Assert.Equal(NotAppliedReason.QuotaExceeded, refused.Reason);
        Assert.Contains("the disk of node a has reached its reserve", refused.Message, StringComparison.Ordinal);
        await cluster.AssertDecidedAsync("b", names);
        await cluster["c"].Register<string>("lamp").WriteAsync("on");
        await cluster["c"].BackupAsync(Stream.Null);

        rows.Stop();
        await cluster["a"].Members.RemoveAsync("c");
        await cluster.SetFreeSpaceAsync("a", mebibytes: 10_000);
        Assert.Equal("red", await cluster["a"].DecideAsync("color", "red"));
    });

    private static bool HasStoreFailed(NodeStatus status) =>
        status.Notices.Any(notice => notice.Contains("decisions.db cannot be used", StringComparison.Ordinal));
}
