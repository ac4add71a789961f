using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Offline;
using Paxos.Actors.Tests.Healing;
using Paxos.Actors.Wire;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>Each name has its one value or is retired, on every node, whatever else happens.</summary>
public sealed class RetirementSpec
{
    private const string Prefix = "order/";
    private const string Bound = "order/20";

    private static readonly string[] Names = [.. Enumerable.Range(0, 40).Select(number => $"order/{number:00}")];

    [Theory]
    [InlineData("a")]
    public Task Every_node_refuses_a_retired_name_as_soon_as_the_call_returns(string at) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync();
        var app = cluster.StartApp();
        IPaxos caller = at is "app" ? app : cluster[at];
        var expected = new Decision.Retirement(Prefix, Bound, Count: 20, Newest: "order/19", Refusal: null);
        Assert.Equal(expected, await caller.RetireDecisionsAsync(Prefix, Bound, dryRun: true));
        await cluster.AssertDecidedAsync("b", Names);

        Assert.Equal(expected, await caller.RetireDecisionsAsync(Prefix, Bound));

        await AssertRetiredAsync(cluster["c"], cluster["b"], cluster["a"], app);
        await Assert.ThrowsAsync<DecisionRetiredException>(() => app.DecideAsync("order/07/paid", "yes"));
        foreach (var open in (string[])["order/1", "order/100"])
            Assert.Equal("new", await app.DecideAsync(open, "new"));
        Assert.Equal(expected with { Count = 0, Newest = null }, await caller.RetireDecisionsAsync(Prefix, Bound));
        await SweptAsync(cluster, rows: 22);
        Assert.Equal(at is "app" ? 2 : 0, cluster.Names.Sum(node => cluster.CountLines(node, "A client at")));
    });

    [Theory]
    [InlineData("app")]
    [Trait("Tier", "ci")]
    public Task Every_node_refuses_a_retired_name_as_soon_as_the_call_returns_in_more_cases(string at) =>
        Every_node_refuses_a_retired_name_as_soon_as_the_call_returns(at);

    [Theory]
    [InlineData("order/", "order/99", "is among the newest 20")]
    [InlineData("order/", "order/36", "is among the newest 5")]
    [InlineData("order/", "order/020", "No decision has the prefix")]
    [InlineData("orders/", "orders/20", "No decision has the prefix")]
    [InlineData("order/", null, "Without a bound")]
    [InlineData("random/", "random/8000", "may not grow with time")]
    [Trait("Tier", "ci")]
    public Task A_slip_is_refused_unless_it_is_forced(string prefix, string? below, string words) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync();
        var (app, random) = (cluster.StartApp(), new Random(1));
        for (var count = 0; count < 30; count++)
            await cluster["a"].DecideAsync($"random/{random.Next(0x10000):x4}", "x");
        var ranges = cluster.Network.Watch<StoreRange>();

        var refused = await Assert.ThrowsAsync<RetirementRefusedException>(() => app.RetireDecisionsAsync(prefix, below));

        Assert.Contains(words, refused.Message, StringComparison.Ordinal);
        Assert.Contains(words, (await app.RetireDecisionsAsync(prefix, below, dryRun: true)).Refusal, StringComparison.Ordinal);
        Assert.Equal(0, ranges.Fired);
        await app.RetireDecisionsAsync(prefix, below, force: true);
        Assert.NotEqual(0, ranges.Fired);
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task The_ranges_have_a_limit_and_a_larger_range_makes_room() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        var (owner, prefix) = (cluster["a"].Status.Incarnation!.Value, $"old/{new string('x', 500)}");
        await cluster.StopAsync("a");
        using (var store = new Actors.Storage.ChosenStore(cluster.StoreOf("a"), owner))
        {
            var ranges = Enumerable.Range(1, RetiredRanges.MaxBytes / 450).Select(number => new RetiredRange($"{prefix}{number}/", null));
            store.Open(mayCreate: false);
            store.Append([], store.State.Retire(RetiredRanges.Of(ranges)));
        }
        await cluster.Start("a").ReadyAsync();

        await Assert.ThrowsAsync<RetirementRefusedException>(() => cluster["a"].RetireDecisionsAsync($"{prefix}0/", null, force: true));
        await cluster.NoticedAsync("a", "further ranges are refused");
        await cluster["a"].RetireDecisionsAsync("old/", below: null, force: true);
        Assert.Single(cluster["a"].DecisionBoard.Known!.State.Retired.Items);
    });

    [Fact]
    public Task Actors_retire_with_messages() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync();
        var probe = cluster.CreateTestProbe("a");
        cluster["a"].Decisions.Tell(new Decision.Retire(Prefix, "order/99"), probe.Ref);
        Assert.Equal(Decision.Failure.RetirementRefused, (await probe.ExpectMsgAsync<Decision.Failed>()).Failure);
        cluster["a"].Decisions.Tell(new Decision.Retire(Prefix, "20"), probe.Ref);
        Assert.Equal(Decision.Failure.Invalid, (await probe.ExpectMsgAsync<Decision.Failed>()).Failure);
        cluster["a"].Decisions.Tell(new Decision.Retire(Prefix, Bound), probe.Ref);
        Assert.Equal(20, (await probe.ExpectMsgAsync<Decision.Retirement>()).Count);
        cluster["a"].Decisions.Tell(new Decision.Read(Names[0]), probe.Ref);
        Assert.Equal(Decision.Failure.Retired, (await probe.ExpectMsgAsync<Decision.Failed>()).Failure);
    });

    [Fact]
    public Task A_majority_suffices_and_a_member_that_was_down_opens_no_name() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await cluster.CrashAsync("c");
        await DecideAsync(cluster);
        await cluster["a"].RetireDecisionsAsync(Prefix, Bound);
        await SweptAsync(cluster, rows: 20);
        await cluster.CrashAsync("a");
        var rows = cluster.Network.Lose<Rows>();
        await cluster.Start("c").ReadyAsync();
        await AssertRetiredAsync(cluster["c"]);
        await rows.FiredAsync();
        rows.Stop();
        await SweptAsync(cluster, rows: 20);
    });

    [Fact]
    public Task Without_a_quorum_the_outcome_is_unknown_and_the_range_spreads_later() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync();
        cluster.Network.Isolate("a");
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => cluster["a"].RetireDecisionsAsync(Prefix, Bound));
        cluster.Network.Heal();
        await SweptAsync(cluster, rows: 20);
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_voter_that_has_sealed_its_epoch_does_not_count() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync();
        var pages = cluster.Network.Lose<Copies>();
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => cluster["a"].Members.RemoveAsync("c"));
        await pages.FiredAsync(2);
        var answers = cluster.Network.Watch(envelope => envelope.Message is RangeStored { VotingEpoch: 0 });
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => cluster["a"].RetireDecisionsAsync(Prefix, Bound));
        Assert.NotEqual(0, answers.Fired);
    });

    [Fact]
    public Task A_call_that_races_with_the_retirement_leaves_no_instance() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.decisions.idle-after = 2s");
        var accepted = cluster.Network.Lose<Accepted>();
        var call = cluster["a"].DecideAsync(Names[0], "late");
        await accepted.FiredAsync(2);
        await cluster["b"].RetireDecisionsAsync(Prefix, Bound, force: true);
        await Assert.ThrowsAsync<DecisionRetiredException>(() => call);
        await cluster.UntilAsync(() => cluster.Up.All(node => cluster[node].DecisionBoard.OpenBytes == 0), "no instance is open");
    });

    [Theory]
    [InlineData("paxos")]
    [InlineData("raft")]
    [Trait("Tier", "ci")]
    public Task New_voters_get_the_ranges_and_only_the_kept_rows(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartAsync($"paxos.protocol = {protocol}");
        await cluster["a"].RetireDecisionsAsync(Prefix, Bound);
        var needless = cluster.Network.Watch(envelope => envelope.Message is Rows page && page.Items.Any(row => row.Name == Names[0]));
        cluster.Join("d");
        await cluster.Network.Watch<Heartbeat>(from: "d").FiredAsync(9);
        await cluster["a"].Members.AddAsync("d");
        await cluster.HasAsync("abcd/");
        await cluster.ReadyAsync();
        await SweptAsync(cluster, rows: 20);
        await Task.WhenAll(cluster.CrashAsync("a"), cluster.CrashAsync("b"), cluster.CrashAsync("c"));
        await Assert.ThrowsAsync<DecisionRetiredException>(() => cluster["d"].ReadDecisionAsync(Names[0]));
        Assert.Equal(0, needless.Fired);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "ci")]
    public Task A_new_cluster_from_a_backup_or_a_disk_keeps_the_names_retired(bool recovers) => VirtualTime.RunAsync(async () =>
    {
        using var folder = new TemporaryDirectory();
        await using var old = await StartAsync();
        // The backup's node has all values, and never gets the range.
        var ignorant = old.Network.Lose(envelope => envelope.To.Id == new Protocol.NodeId("c") && envelope.Message is StoreRange or Rows);
        await old["a"].RetireDecisionsAsync(Prefix, Bound);
        await using (var file = File.Create(folder["backup"]))
            await old["c"].BackupAsync(file);
        Assert.NotEqual(0, ignorant.Fired);
        await Task.WhenAll(old.Names.Select(old.CrashAsync));
        Assert.Equal(20, PaxosBackup.Check(folder["backup"]).Decisions);
        using (var offline = OfflineNode.Open(old.DirectoryOf("a"), folder.Path))
            Assert.Equal((20, 0), (offline.Decisions!.Count, offline.Problems.Count));

        await using var next = Simulated.Create();
        await (recovers ? next.RecoverAsync(old.DirectoryOf("a"), "a") : next.RestoreAsync(folder["backup"], "a"));
        await next.Start("a").ReadyAsync();
        await AssertRetiredAsync(next["a"]);
    });

    [Fact]
    public Task A_value_that_all_nodes_have_lost_blocks_nothing_once_its_name_is_retired() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        await DecideAsync(cluster);
        cluster.AlterStore("a", "UPDATE chosen SET name = x'41' WHERE position = 3");
        await cluster.NoticedAsync("a", "paxos retire NAME --force");
        await cluster["a"].RetireDecisionsAsync(Names[2], below: null, force: true);
        await cluster.RepairedAsync("a");
        await cluster["a"].BackupAsync(Stream.Null);
        await SweptAsync(cluster, rows: 39);
        await cluster.AssertDecidedAsync("a", [.. Names.Except([Names[2]])]);
        await Assert.ThrowsAsync<DecisionRetiredException>(() => cluster["a"].ReadDecisionAsync(Names[2]));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task The_end_of_a_sweep_is_logged_although_a_rewrite_cuts_it_off_after_its_last_row() => VirtualTime.RunAsync(async () =>
    {
        const string Ended = "The sweep of retired decisions has ended";
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        await DecideAsync(cluster);
        await cluster["a"].RetireDecisionsAsync(Prefix, Bound);
        while (cluster["a"].DecisionBoard.Known!.State.Count > 20)
            await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(1));

        cluster.AlterStore("a", "DELETE FROM chosen WHERE position = 30");
        var backup = cluster["a"].BackupAsync(Stream.Null);
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(10));

        Assert.Equal((1, 0), (cluster.CountLines("a", "is rewriting"), cluster.CountLines("a", Ended)));
        await cluster.UntilAsync(() => cluster.CountLines("a", Ended) == 1, "the end is logged");
        await Assert.ThrowsAnyAsync<PaxosException>(() => backup);
    });

    [Fact]
    public Task The_advice_for_a_lost_value_warns_of_the_names_below_it() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        await DecideAsync(cluster);
        await cluster["a"].DecideAsync("order/02/paid", "yes");
        cluster.Rot("a", "order/02");
        await cluster.NoticedAsync("a", "also deletes all names that begin with 'NAME/', so try it with --dry-run first");

        var preview = await cluster["a"].RetireDecisionsAsync("order/02", below: null, force: true, dryRun: true);

        Assert.Equal((2, "order/02/paid"), (preview.Count, preview.Newest));
        Assert.Equal("yes", await cluster["a"].ReadDecisionAsync("order/02/paid"));
    });

    [Fact]
    public Task A_cluster_at_its_reserve_accepts_a_retirement_and_then_decides_again() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.decisions.disk-reserve-bytes = 1MiB");
        foreach (var name in Names)
            await cluster["a"].DecideAsync(name, new string('x', 10_000));
        await SweptAsync(cluster, rows: 40);
        foreach (var node in cluster.Names)
            await cluster.SetFreeSpaceAsync(node, mebibytes: 1);
        var full = await Assert.ThrowsAsync<NotAppliedException>(() => cluster["a"].DecideAsync("color", "blue"));
        Assert.Equal(NotAppliedReason.QuotaExceeded, full.Reason);

        await cluster["a"].RetireDecisionsAsync(Prefix, Bound);
        await SweptAsync(cluster, rows: 20);
        await cluster.Network.Watch<Heartbeat>().FiredAsync(18);

        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task The_guard_of_a_node_that_is_far_behind_knows_the_newest_names() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        cluster.Network.Lose(it => $"{it.To.Id}" == "c" && (it.Name is not "" || it.Message is Rows));
        foreach (var some in Enumerable.Range(1000, 1200).Chunk(100))
            await Task.WhenAll(some.Select(number => cluster["a"].DecideAsync($"{Prefix}{number}", "x")));
        await cluster.UntilAsync(() => cluster["c"].DecisionBoard.Store.IsFarBehind, "c is far behind");

        await Assert.ThrowsAsync<RetirementRefusedException>(() => cluster["c"].RetireDecisionsAsync(Prefix, $"{Prefix}3000"));
        await cluster["c"].RetireDecisionsAsync(Prefix, $"{Prefix}2000");

        await Assert.ThrowsAsync<DecisionRetiredException>(() => cluster["a"].ReadDecisionAsync($"{Prefix}1999"));
    });

    private static async Task<SimulatedCluster> StartAsync(string settings = "")
    {
        var cluster = await Simulated.StartAsync(settings);
        await DecideAsync(cluster);
        return cluster;
    }

    private static async Task DecideAsync(SimulatedCluster cluster)
    {
        foreach (var name in Names)
            await cluster["a"].DecideAsync(name, name);
        await SweptAsync(cluster, Names.Length);
    }

    private static Task SweptAsync(SimulatedCluster cluster, int rows) => cluster.UntilAsync(
        () => cluster.Up.All(node => cluster[node].DecisionBoard.Known?.State.Count == (ulong)rows), $"all stores have {rows} rows");

    private static async Task AssertRetiredAsync(params IPaxos[] callers)
    {
        foreach (var paxos in callers)
        {
            foreach (var name in Names[..20])
            {
                await Assert.ThrowsAsync<DecisionRetiredException>(() => paxos.ReadDecisionAsync(name));
                await Assert.ThrowsAsync<DecisionRetiredException>(() => paxos.DecideAsync(name, "other"));
            }
            Assert.Equal(Names[20..], (await paxos.ListDecisionsAsync(Prefix)).Items.Select(item => item.Value));
        }
    }
}
