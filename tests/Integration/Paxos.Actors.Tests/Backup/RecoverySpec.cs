using Paxos.Actors.Exceptions;
using Paxos.Actors.Offline;
using Paxos.Actors.Registers;
using Paxos.Protocol;
using Paxos.Protocol.MultiPaxos;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A new cluster begins with the data of one node (<see cref="ClusterRecovery"/>).</summary>
[Trait("Tier", "ci")]
public sealed class RecoverySpec
{
    // The newest snapshot lacks some of the entries.
    private const string Snapshots = """
        paxos.leases = on
        paxos.log { snapshot-every-slots = 20, retain-slots = 5 }
        """;

    private static readonly PaxosSetup Setup = PaxosSetup.Empty.WithMachine("sum", () => new Sum());

    [Theory]
    [InlineData($"paxos.protocol = paxos\n{Simulated.OnSqlJournal}", 3)]
    [InlineData("paxos.protocol = raft", 5)]
    public Task One_node_is_enough_for_a_new_cluster_with_everything_that_it_had(string protocol, int nodes) => VirtualTime.RunAsync(async () =>
    {
        var settings = $"{protocol}\n{Snapshots}";
        await using var old = await Simulated.StartAsync(settings, nodes, Setup);
        var ids = old.Names;
        var survivor = old.Others(await old.LeaderAsync())[0];
        for (var i = 0; i < 50; i++)
        {
            await Task.WhenAll(
                old[ids[i % nodes]].Register<int>($"number/{i % 17}").WriteAsync(i),
                old[ids[i % nodes]].StateMachine<int, int>("sum").ApplyAsync(1));
        }
        for (var i = 0; i < 5; i++)
            await old["a"].DecideAsync($"decision/{i}", $"{i}");
        var before = await old["a"].Registers.RangeAsync("");
        await UntilReceivedAsync(old, survivor, decisions: 5);
        await Task.WhenAll(ids.Select(old.CrashAsync));

        await using var recovered = Simulated.Create(settings, nodes, Setup);
        var had = await recovered.RecoverAndReportAsync(old.DirectoryOf(survivor), survivor);
        Assert.Equal(["default", "paxos-leases", "sum"], had.Logs.Select(log => log.Group.ToString()));
        Assert.Equal((5, 0), (had.Decisions!.Count, had.Problems.Count));
        Assert.True(had.HasAllDecisions);
        recovered.Start(survivor);
        await recovered[survivor].ReadyAsync();

        // The versions are those that clients have seen, and no client sees one again.
        var after = await recovered[survivor].Registers.RangeAsync("");
        Assert.Equal(before.Items.Select(Describe), after.Items.Select(Describe));
        var written = await recovered[survivor].Register<int>("number/0").WriteAsync(0);
        Assert.True(written.Version > Succession.Gap);
        Assert.Equal(51, await recovered[survivor].StateMachine<int, int>("sum").ApplyAsync(1));
        for (var i = 0; i < 5; i++)
            Assert.Equal($"{i}", await recovered[survivor].DecideAsync($"decision/{i}", "other"));

        // The new cluster can grow, and then lose its first node.
        var added = recovered.Others(survivor)[..2];
        foreach (var node in added)
        {
            recovered.Start(node, Simulated.Joins);
            await AddAsync(recovered, survivor, node);
        }
        await Eventually.HoldsAsync(
            () => recovered.Up.All(node => recovered[node].Status.Groups.All(group => group.Voters.Count == 3)), () => recovered[added[1]].Status.ToString());
        await recovered.ReadyAsync();
        await recovered.CrashAsync(survivor);
        await Eventually.HoldsAsync(() => recovered[added[0]].Status.IsReady, () => recovered[added[0]].Status.ToString());
        Assert.Equal(52, await recovered[added[0]].StateMachine<int, int>("sum").ApplyAsync(1, "once"));
        Assert.Equal("4", await recovered[added[1]].DecideAsync("decision/4", "other"));
    });

    [Fact]
    [Trait("Protocol", "paxos")]
    public Task A_write_that_was_acknowledged_is_there_although_the_node_did_not_hear_that_it_was_chosen() => VirtualTime.RunAsync(async () =>
    {
        await using var old = await Simulated.StartAsync();
        var leader = await old.LeaderAsync();
        var (survivor, away) = (old.Others(leader)[0], old.Others(leader)[1]);
        await old[leader].Register<string>("color").WriteAsync("red");
        await UntilReceivedAsync(old, survivor, decisions: 0);
        old.Network.Isolate(away);
        var unheard = old.Network.Lose<Chosen>(from: leader, to: survivor);
        await old[leader].Register<string>("color").WriteAsync("blue");
        await unheard.FiredAsync();
        await Task.WhenAll(old.Up.Select(old.CrashAsync));

        await using var recovered = Simulated.Create();
        await recovered.RecoverAsync(old.DirectoryOf(survivor), "a");
        recovered.Start("a");
        await recovered["a"].ReadyAsync();
        Assert.Equal("blue", (await recovered["a"].Register<string>("color").ReadAsync())!.Value);
    });

    [Fact]
    public Task The_directory_of_a_running_node_is_refused_and_so_is_a_new_directory_with_data() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        await using var next = Simulated.Create(nodes: 2);
        var inUse = await Assert.ThrowsAsync<PaxosConfigurationException>(() => next.RecoverAsync(cluster.DirectoryOf("a"), "a"));
        Assert.Contains("in use", inUse.Message, StringComparison.Ordinal);
        await cluster.CrashAsync("a");
        var inside = await Assert.ThrowsAsync<IOException>(
            () => ClusterRecovery.RunAsync(cluster.DirectoryOf("a"), Path.Combine(cluster.DirectoryOf("a"), "new"), cluster: "trial"));
        Assert.Contains("must stay as it is", inside.Message, StringComparison.Ordinal);
        Directory.CreateDirectory(next.DirectoryOf("b"));
        File.WriteAllText(Path.Combine(next.DirectoryOf("b"), "notes"), "");
        var used = await Assert.ThrowsAsync<IOException>(() => next.RecoverAsync(cluster.DirectoryOf("a"), "b"));
        Assert.Contains("is not empty", used.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(next.DirectoryOf("a")));
    });

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    public Task A_group_without_any_entry_is_recovered_too(string protocol) => VirtualTime.RunAsync(async () =>
    {
        var settings = $"{protocol}\npaxos.registers.groups = 2";
        await using var old = Simulated.Create(settings);
        old.Network.Lose(envelope => envelope.Group.ToString() == "registers-1");
        foreach (var node in old.Names)
            old.Start(node);
        await old.LeaderAsync();
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        Assert.Equal(0UL, old["b"].Status.Groups[1].Chosen);
        await Task.WhenAll(old.Up.Select(old.CrashAsync));

        await using var recovered = Simulated.Create(settings);
        await recovered.RecoverAsync(old.DirectoryOf("b"), "a");
        await recovered.Start("a").ReadyAsync();

        Assert.Empty((await recovered["a"].Registers.RangeAsync("")).Items);
    });

    [Fact]
    public Task A_value_that_the_node_has_only_accepted_counts_as_decided() => VirtualTime.RunAsync(async () =>
    {
        await using var old = await Simulated.StartAsync();
        var names = await old.DecideManyAsync(3, "learned");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        old.Network.Lose(envelope => envelope.Message is Protocol.SingleDecree.Chosen or Protocol.SingleDecree.Rows);
        names.AddRange(await old.DecideManyAsync(2, "accepted"));
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        await Task.WhenAll(old.Up.Select(old.CrashAsync));

        await using var recovered = Simulated.Create();
        var had = await recovered.RecoverAndReportAsync(old.DirectoryOf("b"), "a");
        Assert.Equal((5, 2), (had.Decisions!.Count, had.Decisions.Open.Count));
        await recovered.Start("a").ReadyAsync();
        await recovered.AssertDecidedAsync("a", names);
    });

    [Theory]
    [InlineData(3, false, "accepted/0")]
    [InlineData(3, true, null)]
    [InlineData(1, true, "accepted/0")]
    public Task Unsure_decisions_are_named_and_can_stay_undecided(
        int nodes, bool leavesUndecided, string? value) => VirtualTime.RunAsync(async () =>
    {
        await using var old = await Simulated.StartAsync(nodes: nodes);
        await old.DecideManyAsync(1, "learned");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        await old.DecideManyAsync(1, "accepted");
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(10));
        await Task.WhenAll(old.Up.Select(old.CrashAsync));

        await using var recovered = Simulated.Create();
        var had = await recovered.RecoverAndReportAsync(old.DirectoryOf("a"), "a", leavesUndecided: leavesUndecided);
        Assert.Equal(nodes == 1 ? [] : ["accepted/0"], had.UnsureDecisions);
        await recovered.Start("a").ReadyAsync();
        Assert.Equal("learned/0", await recovered["a"].ReadDecisionAsync("learned/0"));
        Assert.Equal(value, await recovered["a"].ReadDecisionAsync("accepted/0"));
    });

    [Fact]
    public Task The_store_is_read_in_place_and_its_holes_are_named() => VirtualTime.RunAsync(async () =>
    {
        using var scratch = new TemporaryDirectory();
        await using var old = await Simulated.StartAsync(nodes: 1);
        await old.DecideManyAsync(5);
        await old.StoresHaveAsync(5, "a");
        old.Rot("a", "order/1");
        old.AlterStore("a", "UPDATE chosen SET name = x'41' WHERE name = CAST('order/3' AS BLOB)");
        await old.CrashAsync("a");
        var before = Contents();

        using (var offline = Offline.OfflineNode.Open(old.DirectoryOf("a"), scratch.Path))
            Assert.Equal(["order/1", "order/3"], offline.Decisions!.Lost);

        Assert.Empty(Directory.GetFiles(scratch.Path, "decisions.db*"));
        Assert.Equal(before, Contents());

        Dictionary<string, byte[]> Contents() => Directory.GetFiles(old.DirectoryOf("a")).ToDictionary(file => file, File.ReadAllBytes);
    });

    [Fact]
    public Task A_partial_recovery_lacks_only_the_decision_whose_value_is_lost() => VirtualTime.RunAsync(async () =>
    {
        await using var old = await Simulated.StartAsync(nodes: 1);
        var names = await old.DecideManyAsync(5);
        await old.StoresHaveAsync(5, "a");
        old.Rot("a", "order/1");
        await old.NoticedAsync("a", "without that decision, with 'paxos recover --partial'");
        await old.NoticedAsync("a", "restore a backup, but that loses all writes and decisions since the backup");
        names.AddRange(await old.DecideManyAsync(2, "later"));
        await old["a"].Register<string>("lamp").WriteAsync("on");
        await old.StopAsync("a");

        await using var recovered = Simulated.Create();
        var refused = await Assert.ThrowsAsync<InvalidDataException>(() => recovered.RecoverAsync(old.DirectoryOf("a"), "a"));
        Assert.Contains("add --partial", refused.Message, StringComparison.Ordinal);
        await recovered.RecoverAndReportAsync(old.DirectoryOf("a"), "a", isPartial: true);
        await recovered.Start("a").ReadyAsync();

        Assert.Null(await recovered["a"].ReadDecisionAsync("order/1"));
        await recovered.AssertDecidedAsync("a", [.. names.Except(["order/1"])]);
        Assert.Equal("on", (await recovered["a"].Register<string>("lamp").ReadAsync())?.Value);
        await recovered["a"].BackupAsync(Stream.Null);
    });

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    [Trait("Tier", "ci")]
    public Task A_recovery_keeps_the_protocol_of_a_log_that_is_lost(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var old = await Simulated.StartAsync($"{protocol}\n{SpecJournal.Sqlite}", nodes: 1);
        await old.CrashAsync("a");
        foreach (var file in Directory.GetFiles(old.DirectoryOf("a"), "journal.db*"))
            File.Delete(file);
        await using var recovered = Simulated.Create(protocol, nodes: 1);

        Assert.Empty((await recovered.RecoverAndReportAsync(old.DirectoryOf("a"), "a", isPartial: true)).Logs);

        await recovered.Start("a").ReadyAsync();
        await recovered["a"].Register<string>("lamp").WriteAsync("on");
        Assert.Equal("on", (await recovered["a"].Register<string>("lamp").ReadAsync())?.Value);
    });

    private static string Describe(RegisterItem item) => $"{item.Key} {item.Version} {Convert.ToHexString(item.Value.Span)}";

    // The node has received all writes and decisions.
    private static async Task UntilReceivedAsync(SimulatedCluster cluster, string node, int decisions)
    {
        await cluster.AllAppliedAsync();
        await Eventually.HoldsAsync(() => DecisionsOf(cluster, node) == decisions, () => $"{node} has {DecisionsOf(cluster, node)} decisions");
    }

    private static long DecisionsOf(SimulatedCluster cluster, string node) => (long)cluster[node].DecisionBoard.Known!.Marked;

    // The first node must have heard of the new one.
    private static Task AddAsync(SimulatedCluster cluster, string first, string node) => Eventually.HoldsAsync(
        async () =>
        {
            try
            {
                await cluster[first].Members.AddAsync(node);
            }
            catch (MembershipRefusedException)
            {
                return false;
            }
            return true;
        },
        () => $"{node} is not a member");
}
