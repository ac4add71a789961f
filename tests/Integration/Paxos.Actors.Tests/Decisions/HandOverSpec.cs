using Paxos.Actors.Exceptions;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>The acceptor keeps only open instances, and the learner keeps and replicates the chosen values.</summary>
public sealed class HandOverSpec
{
    [Fact]
    public Task A_decision_that_the_node_knows_needs_no_message() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await cluster["a"].DecideAsync("color", "blue");
        var asked = cluster.Network.Watch(envelope => envelope.Message is Prepare or Query or Learn);
        Assert.Equal("blue", await cluster["a"].ReadDecisionAsync("color"));
        await cluster.StoresHaveAsync(1, "a", "b", "c");
        await cluster.RestartTogetherAsync();
        Assert.Equal("blue", await cluster["b"].DecideAsync("color", "red"));
        Assert.Equal(0, asked.Fired);
    });

    [Fact]
    public Task The_store_answers_for_an_instance_that_the_acceptor_has_dropped() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var ignorant = cluster.KeepIgnorant("c");
        var names = await cluster.DecideManyAsync(5);
        await cluster.StoresHaveAsync(5, "a", "b");
        await cluster.Network.Lose<FetchRows>(from: "c").FiredAsync();
        ignorant.Stop();
        await cluster.CrashAsync("a");
        var answers = cluster.Network.Watch<Chosen>(from: "b", to: "c");
        await cluster.AssertDecidedAsync("c", names);
        Assert.Equal(5, answers.Fired);
    });

    [Fact]
    public Task Replication_repairs_lost_messages_and_is_silent_afterwards() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.log.page-bytes = 500");
        var lost = cluster.Network.Lose<Chosen>(to: "c");
        await cluster.DecideManyAsync(50);
        await lost.FiredAsync(50);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        var fetched = cluster.Network.Watch<FetchRows>();
        Assert.Equal((50UL, 0), (cluster["c"].DecisionBoard.Known!.Marked, cluster["c"].DecisionBoard.OpenBytes));
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        Assert.Equal(0, fetched.Fired);
    });

    [Fact]
    public Task Replication_sends_values_only_to_a_node_that_lacks_them() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.log.page-bytes = 500");
        var names = cluster.Network.Watch(envelope => envelope.Message is Rows { Names.Count: > 0 });
        var values = cluster.Network.Watch(envelope => envelope.Message is Rows { Items.Count: > 0 });
        await cluster.DecideManyAsync(30, "heard");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        Assert.Equal((true, 0), (names.Fired >= 6, values.Fired));

        var lost = cluster.Network.Lose<Chosen>(to: "c");
        await cluster.DecideManyAsync(30, "missed");
        await lost.FiredAsync(30);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        Assert.Equal((60UL, true), (cluster["c"].DecisionBoard.Known!.Marked, values.Fired > 0));

        lost.Stop();
        var repairs = values.Fired;
        await cluster.DecideManyAsync(30, "heard-again");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        Assert.Equal((90UL, repairs), (cluster["c"].DecisionBoard.Known!.Marked, values.Fired));
    });

    [Fact]
    public Task Instances_that_no_proposer_finishes_are_closed() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.operation-timeout = 1s\npaxos.decisions.idle-after = 4s");
        var lost = cluster.Network.Lose(envelope => envelope is { Message: Accepted } or { Message: Promise, Name: "promised" });
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => cluster["a"].DecideAsync("accepted", "blue"));
        await Assert.ThrowsAsync<NotAppliedException>(() => cluster["a"].DecideAsync("promised", "blue"));
        lost.Stop();
        await cluster.StoresHaveAsync(1, "a", "b", "c");
        Assert.Equal("blue", await cluster["b"].DecideAsync("accepted", "red"));
        Assert.Equal("red", await cluster["b"].DecideAsync("promised", "red"));
    });

    [Theory]
    [MemberData(nameof(Simulated.SqlJournals), MemberType = typeof(Simulated))]
    [Trait("Tier", "ci")]
    public Task Compaction_keeps_the_open_instances(string journal) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(
            $"{journal}\npaxos.operation-timeout = 1s\npaxos.decisions {{ max-loaded-bytes = 20000, rounds-a-block = 1 }}", nodes: 1);
        var lost = cluster.Network.Lose(envelope => envelope is { Message: Accepted, Name: "open" });
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => cluster["a"].DecideAsync("open", "blue"));
        var names = await cluster.DecideManyAsync(400);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        await cluster.LosePowerAsync("a");
        foreach (var role in (string[])["acceptor", "proposer"])
        {
            var first = cluster.RunSql("a", $"SELECT MIN(sequence_number) FROM journal WHERE persistence_id LIKE '%/{role}'");
            Assert.InRange((long)first!, 5, 400);
        }

        lost.Stop();
        await cluster.Start("a").ReadyAsync();
        Assert.Equal("blue", await cluster["a"].DecideAsync("open", "red"));
        await cluster.AssertDecidedAsync("a", names);
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task The_journal_is_compacted_while_a_write_is_always_in_progress() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(SpecJournal.Sqlite);
        cluster.DiskOf("c").Slow(TimeSpan.FromMilliseconds(300));
        // Five values fill a record, so c begins each write before the previous one has ended.
        for (var i = 0; i < 500; i++)
        {
            await cluster["a"].DecideAsync($"large/{i}", new string('v', 60_000));
            await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(8));
        }
        await cluster.CrashAsync("c");
        var first = cluster.RunSql("c", "SELECT MIN(sequence_number) FROM journal WHERE persistence_id LIKE '%/acceptor'");
        Assert.InRange((long)first!, 10, 500);
    });

    [Fact]
    public Task A_list_has_stored_and_open_decisions_that_this_node_lacks() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        cluster.Network.Lose<Rows>();
        var ignorant = cluster.KeepIgnorant("c");
        var names = await cluster.DecideManyAsync(3, "early");
        await cluster.StoresHaveAsync(3, "b");
        var untold = cluster.Network.Lose<Chosen>(from: "a");
        names.AddRange(await cluster.DecideManyAsync(3, "late"));
        await untold.FiredAsync(3);
        await cluster.CrashAsync("a");
        ignorant.Stop();
        Assert.Equal(names, (await cluster["c"].ListDecisionsAsync()).Items.Select(item => item.Value));
    });

    [Theory]
    [InlineData("paxos.protocol = paxos")]
    public Task A_new_member_copies_the_decisions_before_it_gets_a_vote(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"{protocol}\npaxos.log.page-bytes = 500");
        var names = await cluster.DecideManyAsync(200);
        cluster.Join("d");
        var lost = cluster.Network.Lose<Rows>(to: "d");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        await cluster["a"].Members.AddAsync("d", "d:1");
        await lost.FiredAsync(12);
        Assert.Equal(3, cluster["a"].Status.Groups[0].Voters.Count);

        var (toNew, fromNew) = (cluster.Network.Watch<Rows>(to: "d"), cluster.Network.Watch<Rows>(from: "d"));
        lost.Stop();
        await cluster.UntilAsync(() => cluster["d"].Status.HasSettled, "d has its vote");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        // One store has 34 pages. The new node reads only one store, and the others skip its copy.
        Assert.InRange(toNew.Fired, 30, 45);
        Assert.InRange(fromNew.Fired, 1, 6);
        cluster.Network.Isolate("d");
        await cluster.AssertDecidedAsync("d", names);
    });

    [Theory]
    [InlineData("paxos.protocol = raft")]
    [Trait("Tier", "ci")]
    public Task A_new_member_copies_the_decisions_before_it_gets_a_vote_in_more_cases(string protocol) =>
        A_new_member_copies_the_decisions_before_it_gets_a_vote(protocol);

    [Fact]
    public Task A_request_for_an_epoch_that_is_not_open_yet_is_answered_without_a_retry() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.decisions { retry-base = 1m, retry-max = 1m }");
        var pages = cluster.Network.Hold<Copies>();
        var removal = cluster["a"].Members.RemoveAsync("c");
        await pages.FiredAsync(4);
        var decided = cluster["a"].DecideAsync("color", "blue");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(0.5));
        Assert.False(decided.IsCompleted);
        pages.Stop();
        cluster.Network.Release(pages);
        Assert.Equal("blue", await decided);
        await removal;
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_backup_of_several_pages_is_restored_into_the_store() => VirtualTime.RunAsync(async () =>
    {
        using var folder = new TemporaryDirectory();
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        var names = await cluster.DecideManyAsync(2003);
        using (var file = File.Create(folder["backup"]))
            await cluster["a"].BackupAsync(file);
        await cluster.CrashAsync("a");
        cluster.Wipe("a");
        Assert.Equal(names.Count, (await cluster.RestoreAsync(folder["backup"], "a")).Decisions);
        await cluster.Start("a").ReadyAsync();
        Assert.Equal((ulong)names.Count, cluster["a"].DecisionBoard.Known!.Marked);
        await cluster.AssertDecidedAsync("a", names);
    });
}
