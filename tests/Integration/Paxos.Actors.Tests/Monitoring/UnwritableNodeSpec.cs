using Paxos.Actors.Monitoring;
using Paxos.Actors.Wire;
using Paxos.TestKit.Clusters;
using Paxos.TestKit.Runtime;

namespace Paxos.Actors.Tests;

/// <summary>Whenever all nodes are ready, and a node could have known of the fault of its storage, any one node can stop.</summary>
public sealed class UnwritableNodeSpec
{
    private const string JournalFails = "until the journal can be written again";

    private static readonly Dictionary<string, string> Journals = new()
    {
        ["segments"] = SpecJournal.Segments,
        ["sqlite"] = SpecJournal.Sqlite,
        ["sql"] = SpecJournal.Sql,
    };

    private static readonly Dictionary<string, Action<SimulatedCluster>> Faults = new()
    {
        ["all syncs"] = cluster => cluster.DiskOf("b").FailSyncs(),
        ["syncs of journal.db"] = cluster => cluster.DiskOf("b").FailSyncs(file: "journal.db"),
        ["syncs of the store"] = cluster => cluster.DiskOf("b").FailSyncs(file: "decisions.db"),
        ["files cannot grow"] = cluster => cluster.DiskOf("b").Fill(),
        ["no free space"] = cluster =>
        {
            cluster.DiskOf("b").Fill();
            SetFreeBytes(cluster, 0);
        },
    };

    public static TheoryData<string, string, Workload> Table => Rows();

    [Fact]
    public Task A_voter_that_only_makes_decisions_is_not_ready_while_its_writes_fail() =>
        A_node_is_ready_only_if_it_can_vote("segments", "all syncs", Workload.Decisions);

    [Theory]
    [MemberData(nameof(Table))]
    [Trait("Tier", "nightly")]
    public Task A_node_is_ready_only_if_it_can_vote(string journal, string fault, Workload workload) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Journals[journal]);
        await cluster.DecideManyAsync(1, "first");
        await cluster.StoresHaveAsync(1, "a", "b", "c");
        Faults[fault](cluster);
        for (var step = 0; step < 30; step++)
        {
            await workload.RunAsync(cluster["c"], step);
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(0.5));
            if (cluster.DiskOf("b").Failures > 0)
                Assert.True(cluster["b"].Status is { IsReady: false, HasSettled: false, Notices: [_, ..] }, $"step {step}");
        }
        Assert.True(cluster.DiskOf("b").Failures > 0 || !MustMeet(journal, fault, workload), "the fault has not happened");

        cluster.DiskOf("b").Heal();
        SetFreeBytes(cluster, 1L << 39);
        await Eventually.HoldsAsync(
            () => cluster.Names.All(node => cluster[node].Status is { Notices: [] } status && status.IsReadyAndSettled()),
            () => cluster["b"].Status.ToString());
        // The node must read its test writes back.
        await cluster.RestartAsync("b");
        await cluster.ReadyAsync();
        await cluster.StopAsync("a");
        await StorageFaults.DecidesAndWritesAsync(cluster["c"]);
    });

    [Theory]
    [InlineData("/acceptor")]
    [InlineData("/learner")]
    [InlineData("/proposer")]
    [Trait("Tier", "ci")]
    public Task The_writes_of_other_roles_do_not_hide_a_role_that_cannot_write(string role) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(FailingWrites.OnTestJournal);
        var failing = await FailingWrites.BeginAsync(cluster, "b", of: role);
        await Workload.Decisions.RunAsync(cluster["b"], step: 0);
        await failing.FiredAsync();
        for (var step = 0; step < 20; step++)
        {
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
            await cluster["a"].Register<int>("size").WriteAsync(step);
            Assert.False(cluster["b"].Status.IsReady);
        }
        var heartbeats = new List<bool>();
        var watch = cluster.Network.Lose(envelope =>
        {
            if (envelope is { Message: Heartbeat heartbeat } && envelope.From.Id.ToString() == "b")
                heartbeats.Add(heartbeat.IsUnready);
            return false;
        });
        await cluster.UntilAsync(() => heartbeats.Count > 0, "b sends a heartbeat");
        Assert.All(heartbeats, Assert.True);
        watch.Stop();

        await failing.StopAsync();
        await cluster.ReadyAsync();
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Tier", "ci")]
    public Task A_failing_journal_and_a_failing_store_each_have_their_notice(bool storeHealsFirst) => VirtualTime.RunAsync(async () =>
    {
        const string StoreFails = "decisions.db cannot be used", Cured = "no longer keeps it from voting";
        await using var cluster = await Simulated.StartAsync(FailingWrites.OnTestJournal);
        cluster.DiskOf("b").FailSyncs(file: "decisions.db");
        await cluster.DecideManyAsync(1);
        await cluster.NoticedAsync("b", StoreFails);
        // The store counts as cured when the learner has written its mark, so only the acceptor's writes fail.
        var journal = await FailingWrites.BeginAsync(cluster, "b", of: "/acceptor");
        await cluster["a"].DecideAsync("color", "blue");
        await cluster.UntilAsync(() => Troubles().Count == 2, "b reports both");
        Assert.All(Troubles(), trouble => Assert.Contains(cluster.LogOf("b"), line => $"{line.Message}" == trouble));

        await HealAsync(store: storeHealsFirst);
        await cluster.UntilAsync(() => Troubles().Count == 1, "b reports the other one");
        Assert.Contains(storeHealsFirst ? JournalFails : StoreFails, Troubles()[0], StringComparison.Ordinal);
        Assert.Equal(0, cluster.CountLines("b", Cured));

        await HealAsync(store: !storeHealsFirst);
        await cluster.UntilAsync(() => cluster["b"].Status.IsReady, "b is ready");
        Assert.Equal((0, 1), (Troubles().Count, cluster.CountLines("b", Cured)));

        IReadOnlyList<string> Troubles() => Notices.Of(cluster.System("b")).InStatus(NoticeTopic.Storage);

        async Task HealAsync(bool store)
        {
            if (store)
                cluster.DiskOf("b").Heal();
            else
                await journal.StopAsync();
        }
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_failing_journal_does_not_hide_a_full_disk() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(FailingWrites.OnTestJournal);
        await FailingWrites.BeginAsync(cluster, "b");
        await cluster["a"].Register<int>("size").WriteAsync(1);
        await cluster.NoticedAsync("b", JournalFails);

        Faults["no free space"](cluster);

        await cluster.NoticedAsync("b", "is full, so this node's votes may fail");
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task An_idle_node_without_free_space_is_ready_only_while_a_large_write_succeeds() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        // Without a quorum of voters with room, the reserve does not affect readiness.
        await cluster.SetFreeSpaceAsync("c", mebibytes: 1000);
        SetFreeBytes(cluster, 70_000);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));
        // The file system takes writes, whatever it reports.
        Assert.True(cluster["b"].Status.IsReady);

        cluster.DiskOf("b").Fill();
        await cluster.UntilAsync(() => cluster["b"].Status.Missing?.Contains("is full", StringComparison.Ordinal) == true, "b knows");
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_node_without_room_for_decisions_is_ready_again_while_others_keep_deciding() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.members.b.roles = [learner]", nodes: 2);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        cluster.DiskOf("b").Fill();
        await cluster.DecideManyAsync(3);
        await cluster.UntilAsync(() => !cluster["b"].Status.IsReady, "the store has failed");
        await cluster.SetFreeSpaceAsync("b", mebibytes: 1000);
        cluster.DiskOf("b").Heal();
        for (var step = 0; !cluster["b"].Status.IsReady; step++)
        {
            Assert.True(step < 500, cluster["b"].Status.Missing);
            await cluster["a"].DecideAsync($"more/{step}", "value");
            await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(20));
        }
    });

    // A node knows of a fault only if it uses the file. A disk without free space also causes a test write.
    private static bool MustMeet(string journal, string fault, Workload workload) => fault switch
    {
        "no free space" => true,
        "syncs of the store" => workload == Workload.Decisions,
        "syncs of journal.db" when journal == "segments" => false,
        _ => workload != Workload.None,
    };

    private static void SetFreeBytes(SimulatedCluster cluster, long bytes) =>
        VirtualDisk.Of(cluster.DirectoryOf("b"))!.Space = new(bytes, TotalBytes: 1L << 40);

    private static TheoryData<string, string, Workload> Rows()
    {
        var rows = new TheoryData<string, string, Workload>();
        foreach (var journal in Journals.Keys)
        {
            foreach (var fault in Faults.Keys)
                Array.ForEach(Enum.GetValues<Workload>(), workload => rows.Add(journal, fault, workload));
        }
        return rows;
    }
}
