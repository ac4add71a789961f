using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Protocol.SingleDecree;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

public sealed class JournalFailureSpec
{
    private const string FirstVote = "persistence_id LIKE '%/acceptor' AND sequence_number = 1";
    private const string Damaged = $"UPDATE journal SET message = @bytes WHERE {FirstVote}";
    private const string Missing = $"DELETE FROM journal WHERE {FirstVote}";
    private const string Foreign = $"""
        UPDATE journal SET (message, manifest) = (SELECT message, manifest FROM journal WHERE persistence_id LIKE '%/epochs')
        WHERE {FirstVote}
        """;

    [Theory]
    [InlineData("fail")]
    [InlineData("reject")]
    public Task An_acceptor_whose_write_fails_says_nothing_and_comes_back(string how) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(FailingWrites.OnTestJournal);
        var promises = cluster.Network.Watch<Promise>(from: "c");
        var failing = await (how == "fail" ? FailingWrites.BeginAsync(cluster, "c") : FailingWrites.RejectAsync(cluster, "c"));
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        Assert.Equal("large", await cluster["b"].DecideAsync("size", "large"));
        Assert.Equal(0, promises.Fired);
        await failing.StopAsync();
        // Now c is needed.
        await cluster.CrashAsync("a");
        Assert.Equal("blue", await cluster["b"].DecideAsync("color", "red"));
        Assert.Equal("cotton", await cluster["b"].DecideAsync("material", "cotton"));
        Assert.True(promises.Fired > 0);
    });

    [Fact]
    public Task Others_lead_if_the_disk_of_a_Raft_leader_fails() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"{FailingWrites.OnTestJournal}\npaxos.protocol = raft");
        var leader = await cluster.LeaderAsync();
        var other = cluster[cluster.Others(leader)[0]].Register<int>("size");
        await other.WriteAsync(1);
        // The leader's role stops, and cannot start again.
        await FailingWrites.FailReplaysAsync(cluster, leader);
        var unwritten = await FailingWrites.BeginAsync(cluster, leader, "entry-written");
        await other.WriteAsync(2);
        await unwritten.FiredAsync();
        await other.WriteAsync(3);
        Assert.Equal(3, (await other.ReadAsync())?.Value);
    });

    [Fact]
    public Task A_node_that_was_cut_off_does_not_wait_for_a_Raft_leader_whose_disk_failed_meanwhile() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"{FailingWrites.OnTestJournal}\npaxos.protocol = raft");
        var leader = await cluster.LeaderAsync();
        var (away, other) = (cluster.Others(leader)[0], cluster.Others(leader)[1]);
        cluster.Network.Isolate(away);
        await Eventually.HoldsAsync(() => cluster[away].Status.Groups[0].Leader is null, () => "the node does not notice that it is cut off");
        await FailingWrites.FailReplaysAsync(cluster, leader);
        var unwritten = await FailingWrites.BeginAsync(cluster, leader, "entry-written");
        var write = cluster[other].Register<int>("size").WriteAsync(1);
        await unwritten.FiredAsync();
        await Eventually.HoldsAsync(() => cluster[other].Status.Groups[0].Leader is null, () => "the other node does not notice that the leader failed");
        cluster.Network.Heal();
        await cluster[away].Register<int>("color").WriteAsync(2);
        await Record.ExceptionAsync(() => write);
    });

    [Fact]
    public Task A_proposer_that_cannot_reserve_rounds_proposes_nothing() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(FailingWrites.OnTestJournal);
        var prepares = cluster.Network.Watch<Prepare>(from: "a");
        var failing = await FailingWrites.BeginAsync(cluster, "a");
        await Assert.ThrowsAnyAsync<PaxosException>(() => cluster["a"].DecideAsync("color", "blue"));
        Assert.Equal(0, prepares.Fired);
        await failing.StopAsync();
        Assert.Equal("red", await cluster["a"].DecideAsync("color", "red"));
    });

    [Fact]
    public Task A_node_whose_journal_fails_while_the_cluster_forms_takes_part_when_it_can_write_again() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(FailingWrites.OnTestJournal);
        cluster.Start("a");
        cluster.Start("b");
        await Eventually.HoldsAsync(() => cluster["a"].Status.Reason?.StartsWith("Waiting for c", StringComparison.Ordinal) == true, () => cluster["a"].Status.ToString());
        var unwritten = await FailingWrites.BeginAsync(cluster, "a", "genesis-agreed");
        cluster.Start("c");
        await unwritten.FiredAsync();
        // The status of c may lag behind its first heartbeat.
        await Eventually.HoldsAsync(() => cluster["c"].Status.State != NodeState.Recovering, () => cluster["c"].Status.ToString());
        Assert.Equal(NodeState.Forming, cluster["c"].Status.State);
        await unwritten.StopAsync();
        await cluster.ReadyAsync();
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_node_that_cannot_write_a_change_of_the_members_says_why_it_is_silent() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(FailingWrites.OnTestJournal);
        var unwritten = await FailingWrites.BeginAsync(cluster, "b", "configuration-known");
        cluster.Join("d");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
        await cluster["a"].Members.AddAsync("d", "d:1");
        await unwritten.FiredAsync();
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(10));
        await cluster.UntilAsync(() => !cluster["b"].Status.IsReady, "b is not ready");
        Assert.Contains("Node b cannot write the members to the journal", cluster["b"].Status.Missing, StringComparison.Ordinal);

        await unwritten.StopAsync();
        await cluster.ReadyAsync();
        await cluster.UntilAsync(() => cluster["b"].Status.Notices.Count == 1, "b has only the notice of the test journal");
        Assert.Contains("is in memory", cluster["b"].Status.Notices[0], StringComparison.Ordinal);
    });

    [Fact]
    public Task A_node_that_has_not_written_down_its_epoch_does_not_vote_and_is_not_said_to() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(FailingWrites.OnTestJournal);
        cluster.Start("a");
        cluster.Start("b");
        await Eventually.HoldsAsync(() => cluster["b"].Status.State == NodeState.Forming, () => cluster["b"].Status.ToString());
        var unwritten = await FailingWrites.BeginAsync(cluster, "b", "store-epoch-opened");
        var promises = cluster.Network.Watch<Promise>(from: "b");
        cluster.Start("c");
        await unwritten.FiredAsync();
        await Eventually.HoldsAsync(() => cluster["a"].Status.State == NodeState.Running, () => cluster["a"].Status.ToString());
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        await Eventually.HoldsAsync(() => cluster["b"].Status.State == NodeState.Running, () => cluster["b"].Status.ToString());
        Assert.Equal((false, 0), (cluster["b"].AnswersProposers, promises.Fired));
        await unwritten.StopAsync();
        await cluster.ReadyAsync();
        Assert.Equal("large", await cluster["a"].DecideAsync("size", "large"));
        await promises.FiredAsync();
    });

    [Fact]
    public Task A_damaged_record_stops_the_node_and_names_the_file() => IsFailedAfterAsync(SpecJournal.Sqlite, Damaged);

    [Theory]
    [InlineData(SpecJournal.Sql, Damaged)]
    [InlineData(SpecJournal.Sqlite, Missing)]
    [InlineData(SpecJournal.Sql, Missing)]
    [InlineData(SpecJournal.Sqlite, Foreign)]
    [InlineData(SpecJournal.Sql, Foreign)]
    [Trait("Tier", "ci")]
    public Task A_damaged_missing_or_foreign_record_stops_the_node(string journal, string damage) => IsFailedAfterAsync(journal, damage);

    [Fact]
    [Trait("Protocol", "paxos")]
    public Task Records_that_only_one_replay_misses_do_not_stop_the_node() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(HidingJournal.Settings, nodes: 1);
        for (var i = 0; i < 5; i++)
            await cluster["a"].Register<int>("size").WriteAsync(i);
        var hidden = HidingJournal.HideOnceAsync(cluster.System("a"), "/log-acceptor", 2, 4);
        cluster.System("a").ActorSelection("/user/paxos/log-default/acceptor-*").Tell(PoisonPill.Instance);
        await hidden;
        await cluster["a"].Register<int>("size").WriteAsync(5);
        Assert.Equal(5, (await cluster["a"].Register<int>("size").ReadAsync())?.Value);
    });

    [Theory]
    [MemberData(nameof(Simulated.Journals), MemberType = typeof(Simulated))]
    [Trait("Tier", "ci")]
    public Task A_formed_node_without_its_journal_does_not_start(string journal) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(journal);
        await cluster.CrashAsync("c");
        File.Delete(cluster.JournalFileOf("c"));
        var refused = Assert.Throws<PaxosConfigurationException>(() => cluster.Start("c"));
        Assert.Contains("journal.db is missing", refused.Message, StringComparison.Ordinal);
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
    });

    // The quorum of a and b does not wait for c, but the journal of c must have the value.
    private static async Task DecidedAsync(SimulatedCluster cluster, string name, string value)
    {
        var accepted = cluster.Network.Watch<Accepted>(from: "c");
        Assert.Equal(value, await cluster["a"].DecideAsync(name, value));
        await accepted.FiredAsync();
        accepted.Stop();
    }

    // c must take no part, and a and b must go on.
    private static Task IsFailedAfterAsync(string journal, string damage) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(journal);
        await DecidedAsync(cluster, "color", "blue");
        await DecidedAsync(cluster, "size", "large");
        await cluster.CrashAsync("c");
        cluster.Alter("c", damage);
        var accepteds = cluster.Network.Watch<Accepted>(from: "c");
        cluster.Start("c");
        await Eventually.HoldsAsync(() => cluster["c"].Status.State == NodeState.Failed, () => cluster["c"].Status.ToString());
        Assert.Contains("/acceptor", cluster["c"].Status.Reason, StringComparison.Ordinal);
        Assert.Contains(cluster.JournalFileOf("c"), cluster["c"].Status.Reason, StringComparison.Ordinal);
        Assert.Equal("cotton", await cluster["a"].DecideAsync("material", "cotton"));
        Assert.Equal("blue", await cluster["b"].ReadDecisionAsync("color"));
        Assert.Equal(0, accepteds.Fired);
        var failed = await Assert.ThrowsAsync<NotAppliedException>(() => cluster["c"].DecideAsync("fit", "slim"));
        Assert.Equal(NotAppliedReason.NotMember, failed.Reason);
    });
}
