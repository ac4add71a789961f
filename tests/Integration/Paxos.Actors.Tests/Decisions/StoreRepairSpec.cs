using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Offline;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Runtime;

namespace Paxos.Actors.Tests;

/// <summary>A node repairs its store of decisions while it serves, and never votes on a guess.</summary>
public sealed class StoreRepairSpec
{
    // Most of the names reach the buckets.
    private const string SmallIndex = "paxos.decisions.max-loaded-bytes = 1000\n";
    private const string NoScrub = "paxos.scrub.bytes-per-second = 0\n";
    private const string ShortPause = "paxos.scrub.pause = 2s\n";

    [Theory]
    [InlineData("UPDATE chosen SET value = x'41' WHERE position = 3", 1)]
    [InlineData("UPDATE chosen SET name = x'41' WHERE position = 3", 1)]
    [InlineData("DELETE FROM chosen WHERE position = 3", 1)]
    [InlineData("DELETE FROM buckets", 0)]
    [InlineData("UPDATE buckets SET content = substr(content, 1, 2)", 0)]
    [Trait("Tier", "ci")]
    public Task A_node_is_silent_about_what_it_has_lost_until_it_is_told(string damage, int lost) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(SmallIndex + NoScrub);
        var ignorant = cluster.KeepIgnorant("c");
        var names = await cluster.DecideManyAsync(40);
        await cluster.StoresHaveAsync(40, "a", "b");
        await Task.WhenAll(cluster.StopAsync("a"), cluster.StopAsync("b"));
        cluster.AlterStore("b", damage);

        // b and c are a quorum, and c knows nothing.
        var promises = cluster.Network.Watch<Promise>(from: "b");
        cluster.Network.Lose<FetchRows>();
        ignorant.Stop();
        await cluster.Start("b").ReadyAsync();
        var calls = names.ConvertAll(name => cluster["c"].DecideAsync(name, "other"));
        await Record.ExceptionAsync(() => Task.WhenAll(calls));
        Assert.Equal((lost, 0, NodeState.Running), (calls.Count(call => call.IsFaulted), promises.Fired, cluster["b"].Status.State));
        Assert.Equal("blue", await cluster["c"].DecideAsync("color", "blue"));

        cluster.Start("a");
        await cluster.RepairedAsync("b");
        await Task.WhenAll(cluster.CrashAsync("a"), cluster.CrashAsync("c"));
        await cluster.AssertDecidedAsync("b", names);
    });

    [Theory]
    [InlineData("UPDATE chosen SET value = x'41' WHERE position % 7 = 0")]
    [InlineData("UPDATE chosen SET checksum = 1 WHERE position % 7 = 0")]
    [InlineData("DELETE FROM chosen")]
    [InlineData("DELETE FROM buckets")]
    [InlineData("UPDATE names SET checksum = 1")]
    [InlineData("UPDATE state SET checksum = 1")]
    [Trait("Tier", "ci")]
    public Task The_scrub_finds_damage_that_no_reader_meets(string damage) => VirtualTime.RunAsync(async () =>
    {
        using var folder = new TemporaryDirectory();
        await using var cluster = await Simulated.StartAsync($"paxos.decisions.max-loaded-bytes = 20000\n{ShortPause}");
        await cluster.DecideManyAsync(150);
        await cluster.StoresHaveAsync(150, "a", "b", "c");
        // Until the cursors have caught up, commits would overwrite the state.
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        cluster.AlterStore("b", damage);
        await cluster.RepairedAsync("b");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));

        await cluster.StopAsync("b");
        using var offline = OfflineNode.Open(cluster.DirectoryOf("b"), folder.Path);
        Assert.Equal((150, 0), (offline.Decisions!.Count, offline.Problems.Count));
    });

    [Fact]
    public Task Two_nodes_with_different_holes_give_a_new_voter_all_decisions() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(NoScrub);
        var names = await cluster.DecideManyAsync(20);
        await cluster.StoresHaveAsync(20, "a", "b", "c");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        cluster.Rot("a", names[1]);
        cluster.Rot("b", names[2]);
        await cluster.CrashAsync("c");
        cluster.Wipe("c");
        cluster.Start("c", Simulated.Joins);
        await cluster.UntilAsync(
            async () => await Record.ExceptionAsync(() => cluster["a"].Members.ReplaceAsync("c")) is null, "c is replaced");

        await cluster.StoresHaveAsync(20, "c");
        Assert.True(cluster.CountLines("a", "is repaired") + cluster.CountLines("b", "is repaired") > 0);
        await cluster.AssertDecidedAsync("c", names);
    });

    [Fact]
    public Task A_value_that_the_others_have_only_accepted_is_finished_by_a_read() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartWithOnlyRowOnAAsync();
        await cluster.NoticedAsync("a", "'color'");
        await cluster.Start("c").ReadyAsync();
        await cluster.RepairedAsync("a");
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "red"));
    });

    [Fact]
    public Task A_change_that_needs_a_lost_row_does_not_begin() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartWithOnlyRowOnAAsync();
        await cluster.NoticedAsync("a", "'color'");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));

        var refused = await Assert.ThrowsAsync<MembershipRefusedException>(() => cluster["b"].Members.RemoveAsync("c"));
        Assert.Contains("the decision 'color'", refused.Message, StringComparison.Ordinal);
        Assert.Contains("paxos recover --partial", refused.Message, StringComparison.Ordinal);
        var failed = await Assert.ThrowsAsync<NotAppliedException>(() => cluster["a"].ReadDecisionAsync("color"));
        Assert.Contains("has lost the value of 'color'", failed.Message, StringComparison.Ordinal);
        Assert.Equal("round", await cluster["b"].DecideAsync("shape", "round"));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_backup_that_needs_a_lost_row_fails_before_its_first_byte() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartWithOnlyRowOnAAsync();
        await cluster.NoticedAsync("a", "'color'");
        for (var i = 0; i <= DecisionPage.ReadsAtOnce; i++)
            await cluster["b"].DecideAsync($"before/{i}", "v");
        using var backup = new MemoryStream();

        var failed = await Assert.ThrowsAsync<NotAppliedException>(() => cluster["a"].BackupAsync(backup));

        Assert.Contains("has lost the value of 'color'", failed.Message, StringComparison.Ordinal);
        Assert.Equal(0, backup.Length);
    });

    [Fact]
    public Task A_rewrite_waits_for_room_and_the_others_decide() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(SmallIndex + ShortPause);
        var names = await cluster.DecideManyAsync(40);
        await cluster.StoresHaveAsync(40, "a", "b", "c");
        await cluster.SetFreeSpaceAsync("c", mebibytes: 512);
        cluster.AlterStore("c", "DELETE FROM buckets");
        await cluster.NoticedAsync("c", "Free some space. You can also replace the node, but only while a majority serves");
        await cluster.AssertDecidedAsync("c", names);
        Assert.Equal("blue", await cluster["c"].DecideAsync("color", "blue"));

        await cluster.SetFreeSpaceAsync("c", mebibytes: 10_000);
        await cluster.RepairedAsync("c");
        await cluster.StoresHaveAsync(41, "c");
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_power_loss_at_any_sync_of_a_rewrite_loses_nothing() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.decisions.max-loaded-bytes = 20000", nodes: 1);
        var names = await cluster.DecideManyAsync(100);
        await cluster.StoresHaveAsync(100, "a");
        var (disk, losses) = (VirtualDisk.Of(cluster.DirectoryOf("a"))!, 0);
        for (var isCut = true; isCut; losses++)
        {
            await cluster.StopAsync("a");
            cluster.AlterStore("a", "UPDATE buckets SET checksum = 1");
            var (left, repairs, loss) = (losses, cluster.CountLines("a", "is repaired"), (Task?)null);
            disk.BeforeSync = () => loss ??= File.Exists($"{cluster.StoreOf("a")}.new") && left-- == 0 ? cluster.LosePowerAsync("a") : null;
            cluster.Start("a");
            await cluster.UntilAsync(() => loss is not null || cluster.CountLines("a", "is repaired") > repairs, "the rewrite ends");
            (disk.BeforeSync, isCut) = (null, loss is not null);
            await (loss ?? cluster.LosePowerAsync("a"));
            await cluster.Start("a").ReadyAsync();
            await cluster.AssertDecidedAsync("a", names);
        }
        Assert.InRange(losses, 10, 100);
    });

    // a and b have chosen blue. b has only accepted it, c is down, and the row of a is damaged.
    private static async Task<SimulatedCluster> StartWithOnlyRowOnAAsync()
    {
        var cluster = await Simulated.StartAsync($"{ShortPause}paxos.decisions.idle-after = 1h");
        await cluster.CrashAsync("c");
        var unheard = cluster.Network.Lose(envelope => envelope.To.Id == new Protocol.NodeId("b") && envelope.Message is Chosen or Rows);
        await cluster["a"].DecideAsync("color", "blue");
        await cluster.StoresHaveAsync(1, "a");
        await cluster.StopAsync("a");
        cluster.Rot("a", "color");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        unheard.Stop();
        await cluster.Start("a").ReadyAsync();
        return cluster;
    }
}
