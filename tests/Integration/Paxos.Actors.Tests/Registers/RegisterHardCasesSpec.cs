using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Registers;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;
using Paxos.Protocol.MultiPaxos;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

[Trait("Tier", "ci")]
public sealed class RegisterHardCasesSpec
{
    private const string Trimming = "paxos.log.snapshot-every-slots = 5\npaxos.log.retain-slots = 2";

    private static readonly string[] Nodes = ["a", "b", "c"];

    [Fact]
    [Trait("Protocol", "paxos")]
    public Task A_command_that_a_dead_leader_left_behind_and_the_client_sends_again_happens_once() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var leader = await cluster.LeaderAsync();
        var other = cluster.Others(leader)[0];
        // The next leader must adopt the command, because the others have accepted it.
        var lost = cluster.Network.Lose<Accepted>(to: leader);
        var write = cluster[other].Register<string>("color").TryReplaceAsync(0, "blue");
        await Eventually.HoldsAsync(() => lost.Fired >= 2, () => "no Accepted was lost");
        await cluster.CrashAsync(leader);
        var blue = await write;
        Assert.NotNull(blue);
        Assert.Equal(blue, await cluster[cluster.Others(leader)[1]].Register<string>("color").ReadAsync());
        // If the command had been applied twice, the second copy would have lost.
        Assert.NotNull(await cluster[other].Register<string>("color").TryReplaceAsync(blue.Version, "red"));
    });

    [Fact]
    public Task A_write_with_a_set_of_versions_is_applied_once_also_if_it_is_repeated_at_another_node() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var (blue, exists) = ("blue"u8.ToArray(), Condition.NoneOf([0]));
        var first = await cluster["a"].Registers.WriteAsync("color", blue);
        await Eventually.HoldsAsync(async () => await IsTakenAsync("a") && await IsTakenAsync("b"), () => "the log has older rules");

        var written = await cluster["a"].Registers.WriteAsync("color", blue, exists, idempotencyKey: "once");
        Assert.True(written.Happened);
        Assert.False((await cluster["a"].Registers.DeleteAsync("color", Condition.OneOf([0, first.Version]))).Happened);
        Assert.True((await cluster["a"].Registers.DeleteAsync("color", Condition.OneOf([first.Version, written.Version]))).Happened);

        Assert.Equal(written, await cluster["b"].Registers.WriteAsync("color", blue, exists, idempotencyKey: "once"));
        Assert.Null(await cluster["c"].Registers.ReadAsync("color"));

        async Task<bool> IsTakenAsync(string node) =>
            await Record.ExceptionAsync(() => cluster[node].Registers.WriteAsync("absent", blue, exists)) is null;
    });

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    public Task A_new_cluster_has_its_rules_although_its_leader_never_hears_one_founder(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(protocol);
        cluster.Network.Lose<Ping>(from: "c");
        var unheard = cluster.Network.Lose<Pong>(from: "c");
        foreach (var node in cluster.Names)
            cluster.Start(node);
        var registers = cluster[await cluster.LeaderAsync(except: "c")].Registers;
        await registers.WriteAsync("size", "xl"u8.ToArray());

        Assert.True((await registers.WriteAsync("color", "blue"u8.ToArray(), Condition.NoneOf([7]))).Created);
        Assert.True(unheard.Fired > 0);
    });

    [Fact]
    public Task A_key_with_a_time_to_live_goes_and_not_sooner() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var ttl = TimeSpan.FromSeconds(1);
        await cluster["a"].Registers.WriteAsync("color", "blue"u8.ToArray(), ttl: ttl);
        await VirtualTime.DelayAsync(ttl - TimeSpan.FromMilliseconds(20));
        Assert.NotNull(await cluster["c"].Registers.ReadAsync("color"));
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(200));
        Assert.Null(await cluster["c"].Registers.ReadAsync("color"));
    });

    [Fact]
    [Trait("Protocol", "paxos")]
    public Task An_acceptor_whose_journal_fails_accepts_nothing_and_comes_back() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(FailingWrites.OnTestJournal);
        var leader = await cluster.LeaderAsync();
        var (failing, other) = (cluster.Others(leader)[0], cluster.Others(leader)[1]);
        await cluster[leader].Register<string>("color").WriteAsync("blue");
        await Eventually.HoldsAsync(() => Applied(cluster, failing) == Applied(cluster, leader), () => "the node did not apply the first write");
        var unwritten = await FailingWrites.BeginAsync(cluster, failing);
        var accepts = cluster.Network.Watch<Accept>(to: failing);
        var accepted = cluster.Network.Watch<Accepted>(from: failing);
        await cluster[leader].Register<string>("color").WriteAsync("red");
        await Eventually.HoldsAsync(() => accepts.Fired > 0, () => "nothing was asked of the failing node");
        Assert.Equal("red", (await cluster[other].Register<string>("color").ReadAsync())!.Value);
        Assert.Equal(0, accepted.Fired);
        await Eventually.HoldsAsync(
            () => cluster[failing].Status is { IsReady: false } status && status.Groups[0].Reason?.Contains("could not be written", StringComparison.Ordinal) == true,
            () => cluster[failing].Status.ToString());
        await unwritten.StopAsync();
        await cluster[failing].ReadyAsync();
        await cluster.CrashAsync(other);
        // Now the failing node is needed for a quorum.
        await cluster[leader].Register<string>("color").WriteAsync("green");
        Assert.Equal("green", (await cluster[failing].Register<string>("color").ReadAsync())!.Value);
        Assert.True(accepted.Fired > 0);
    });

    [Fact]
    [Trait("Protocol", "paxos")]
    public Task A_node_that_can_write_again_is_ready_though_nothing_is_asked_of_it() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(FailingWrites.OnTestJournal);
        var leader = await cluster.LeaderAsync();
        var voter = cluster.Others(leader)[0];
        // The voter cannot stand, because it cannot write its round. The leader has nothing to do and goes on.
        var failing = await FailingWrites.BeginAsync(cluster, voter, "rounds-reserved");
        await Assert.ThrowsAnyAsync<PaxosException>(() => cluster[leader].Members.TransferLeadershipAsync(voter));
        Assert.Contains("could not be written", cluster[voter].Status.Groups[0].Reason, StringComparison.Ordinal);
        await failing.StopAsync();
        await Eventually.HoldsAsync(() => cluster[voter].Status.IsReady, () => cluster[voter].Status.Groups[0].Reason ?? "");
    });

    [Fact]
    [Trait("Protocol", "paxos")]
    public Task A_write_that_was_rejected_is_not_taken_for_done_when_the_next_one_is() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(FailingWrites.OnTestJournal);
        var leader = await cluster.LeaderAsync();
        var (voter, away) = (cluster.Others(leader)[0], cluster.Others(leader)[1]);
        await cluster[leader].Register<string>("color").WriteAsync("blue");
        // The rejected record must not be that of the first write, which may have been chosen without this voter.
        await Eventually.HoldsAsync(() => Applied(cluster, voter) == Applied(cluster, leader), () => "the voter did not apply the first write");
        cluster.Network.Isolate(away);
        var rejected = await FailingWrites.RejectAsync(cluster, voter, "entry-accepted", times: 1);
        var red = cluster[leader].Register<string>("color").WriteAsync("red");
        await rejected.FiredAsync();
        // If the acceptor wrote another record before it knew of the failure, it would find a gap when it restarts.
        await Eventually.HoldsAsync(
            () => cluster.LogOf(voter).Any(entry => $"{entry}".Contains("could not write record", StringComparison.Ordinal)), () => "no word of it");
        // If this record counted for the rejected one, red would be reported as done too early.
        _ = cluster[leader].Register<string>("size").WriteAsync("large");
        await red;
        var failed = await FailingWrites.BeginAsync(cluster, voter, "entry-accepted");
        _ = cluster[leader].Register<string>("fit").WriteAsync("slim");
        await failed.FiredAsync();
        await failed.StopAsync();
        await cluster.CrashAsync(leader);
        cluster.Network.Heal();
        Assert.Equal("red", (await cluster[away].Register<string>("color").ReadAsync())!.Value);
    });

    [Fact]
    [Trait("Protocol", "paxos")]
    public Task While_no_journal_can_be_written_reads_go_on_and_a_write_is_told_to_be_unknown() => VirtualTime.RunAsync(async () =>
    {
        // With Raft, the leader steps down when it cannot write, and nobody can be elected.
        await using var cluster = await Simulated.StartAsync(FailingWrites.OnTestJournal);
        await cluster["a"].Register<string>("color").WriteAsync("blue");
        var unwritten = await Task.WhenAll(Nodes.Select(node => FailingWrites.BeginAsync(cluster, node)));
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => cluster["a"].Register<string>("color").WriteAsync("red"));
        // The acceptors stop after each attempt to write, and confirm no read until they have started again. So a read may time out.
        Assert.Equal("blue", (await Eventually.SucceedsAsync(() => cluster["b"].Register<string>("color").ReadAsync()))?.Value);
        await Task.WhenAll(unwritten.Select(writes => writes.StopAsync()));
        await cluster["c"].Register<string>("color").WriteAsync("green");
    });

    [Fact]
    public Task A_learner_that_has_not_come_to_the_slot_of_a_read_does_not_answer_it() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await cluster["a"].Register<string>("color").WriteAsync("blue");
        var asked = new Question<ulong>(machine => 1);
        // A learner that restarts may be behind a slot that the leader has named.
        cluster.System("a").ActorSelection("/user/paxos/log-default").Tell(new LocalQuery(asked, Applied(cluster, "a") + 100), ActorRefs.NoSender);
        Assert.Equal(NotAppliedReason.NoQuorum, (await Assert.ThrowsAsync<NotAppliedException>(() => asked.Answered)).Reason);
    });

    [Fact]
    public Task A_slow_watcher_of_many_registers_misses_no_change_when_the_learner_starts_again() => VirtualTime.RunAsync(async () =>
    {
        const int Keys = 1_500;
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        var first = await WriteAllAsync(Keys);
        await using var events = cluster["a"].Registers.WatchAsync("key/", isPrefix: true).GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync());

        // The watcher has read only one register when more commands are applied.
        var second = await WriteAllAsync(500);
        cluster.System("a").ActorSelection("/user/paxos/log-default/learner-*").Tell(PoisonPill.Instance);
        var third = await WriteAllAsync(500);

        var (reset, changed) = (new List<ulong> { events.Current.Version }, new List<ulong>());
        while (changed.Count < 1_000)
        {
            Assert.True(await events.MoveNextAsync());
            if (events.Current.Kind == RegisterEventKind.Progress)
                continue;
            (events.Current.Kind == RegisterEventKind.Reset ? reset : changed).Add(events.Current.Version);
        }
        Assert.Equal(first.Order(), reset.Order());
        Assert.Equal(second.Concat(third).Order(), changed);

        async Task<ulong[]> WriteAllAsync(int keys)
        {
            var written = await Task.WhenAll(Enumerable.Range(0, keys).Select(i => cluster["a"].Registers.WriteAsync($"key/{i}", "on"u8.ToArray())));
            return [.. written.Select(write => write.Version)];
        }
    });

    [Fact]
    public Task A_damaged_snapshot_is_not_used_and_an_older_one_is() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await TrimmedAsync();
        var away = cluster.Others(await cluster.LeaderAsync())[0];
        await cluster.CrashAsync(away);
        var snapshots = SnapshotsOf(cluster, away);
        Assert.Equal(2, snapshots.Length);
        FlipBit(snapshots[^1]);
        cluster.Start(away);
        await cluster.ReadyAsync();
        await Eventually.HoldsAsync(
            async () => (await cluster[away].Registers.RangeAsync("key/", consistency: Consistency.Local)).Items.Count == 20,
            () => $"the node did not come back: {cluster[away].Status}");
    });

    [Fact]
    public Task A_node_whose_snapshots_are_all_damaged_and_whose_log_was_trimmed_fails_and_names_the_file() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await TrimmedAsync();
        var away = cluster.Others(await cluster.LeaderAsync())[0];
        await cluster.CrashAsync(away);
        var snapshots = SnapshotsOf(cluster, away);
        foreach (var snapshot in snapshots)
            FlipBit(snapshot);
        cluster.Start(away);
        await IsFailedAsync(cluster, away, snapshots[0]);
    });

    [Fact]
    public Task A_node_whose_snapshots_cannot_be_opened_serves_when_they_can() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await TrimmedAsync();
        var away = cluster.Others(await cluster.LeaderAsync())[0];
        await cluster.CrashAsync(away);
        // A backup program may lock the files in this way.
        var held = SnapshotsOf(cluster, away).Select(file => new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.None)).ToList();
        var before = cluster.LogOf(away).Count;
        cluster.Start(away);
        // The learner reports both files at each of its two starts. The node reports no damage.
        await cluster.UntilAsync(() => Errors().Count() >= 4, "four errors are logged");
        Assert.All(Errors(), error => Assert.Equal(typeof(LogLearnerActor), error.LogClass));
        held.ForEach(file => file.Dispose());
        var other = cluster.Others(away)[0];
        await Eventually.HoldsAsync(
            () => Applied(cluster, away) > 0 && Applied(cluster, away) == Applied(cluster, other), () => $"the node did not come back: {cluster[away].Status}");
        Assert.Equal(20, (await cluster[away].Registers.RangeAsync("key/", consistency: Consistency.Local)).Items.Count);

        IEnumerable<Error> Errors() => cluster.LogOf(away).Skip(before).OfType<Error>();
    });

    [Fact]
    public Task A_snapshot_that_comes_damaged_is_not_this_node_s_own_damage() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await TrimmedAsync();
        var away = cluster.Others(await cluster.LeaderAsync())[0];
        await cluster.CrashAsync(away);
        // Without snapshots, the node needs one from the others, and theirs are damaged.
        foreach (var snapshot in SnapshotsOf(cluster, away))
            File.Delete(snapshot);
        foreach (var snapshot in cluster.Others(away).SelectMany(other => SnapshotsOf(cluster, other)))
            FlipBit(snapshot);
        var pieces = cluster.Network.Watch<SnapshotChunk>(to: away);
        cluster.Start(away);
        await Eventually.HoldsAsync(() => pieces.Fired > 3, () => "no snapshot was asked for");
        Assert.NotEqual(NodeState.Failed, cluster[away].Status.State);
        for (var i = 0; i < 20; i++)
            await cluster[cluster.Others(away)[0]].Register<int>("count").WriteAsync(i);
        await Eventually.HoldsAsync(
            async () => (await cluster[away].Registers.RangeAsync("", consistency: Consistency.Local)).Items.Count == 21,
            () => $"the node did not come back: {cluster[away].Status}");
    });

    [Theory]
    [Trait("Protocol", "paxos")]
    [MemberData(nameof(Simulated.SqlJournals), MemberType = typeof(Simulated))]
    public Task A_record_that_names_another_writer_in_the_middle_of_a_journal_fails_the_node(string journal) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(journal);
        for (var i = 0; i < 5; i++)
            await cluster["a"].Register<int>($"key/{i}").WriteAsync(i);
        var away = cluster.Others(await cluster.LeaderAsync())[0];
        await cluster.AllAppliedAsync();
        await cluster.CrashAsync(away);
        Assert.Equal(1, cluster.Alter(
            away, "UPDATE journal SET writer_uuid = 'x' || substr(writer_uuid, 2) WHERE persistence_id LIKE '%/log-acceptor' AND sequence_number = 3"));
        cluster.Start(away);
        await IsFailedAsync(cluster, away, cluster.JournalFileOf(away));
    });

    [Theory]
    [Trait("Protocol", "paxos")]
    [MemberData(nameof(Simulated.SqlJournals), MemberType = typeof(Simulated))]
    public Task A_journal_that_begins_later_than_it_says_fails_the_node(string journal) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await TrimmedAsync(journal);
        var away = cluster.Others(await cluster.LeaderAsync())[0];
        await cluster.CrashAsync(away);
        cluster.Alter(away, """
            DELETE FROM journal WHERE persistence_id LIKE '%/log-acceptor' AND NOT deleted AND sequence_number <
              (SELECT MAX(sequence_number) FROM journal WHERE persistence_id LIKE '%/log-acceptor' AND NOT deleted)
            """);
        cluster.Start(away);
        await IsFailedAsync(cluster, away, cluster.JournalFileOf(away));
    });

    private static async Task IsFailedAsync(SimulatedCluster cluster, string node, string file)
    {
        await Eventually.HoldsAsync(() => cluster[node].Status.State == NodeState.Failed, () => cluster[node].Status.ToString());
        Assert.Contains(Path.GetFileName(file), cluster[node].Status.Reason, StringComparison.Ordinal);
        var failed = await Assert.ThrowsAsync<NotAppliedException>(() => cluster[node].Register<int>("key/1").ReadAsync());
        Assert.Equal(NotAppliedReason.NotMember, failed.Reason);
        Assert.Equal(1, (await cluster[cluster.Others(node)[0]].Register<int>("key/1").ReadAsync())!.Value);
    }

    // Every node has two snapshots and a trimmed log.
    private static async Task<SimulatedCluster> TrimmedAsync(string journal = "")
    {
        var cluster = await Simulated.StartAsync($"{Trimming}\n{journal}");
        for (var i = 0; i < 20; i++)
            await cluster["a"].Register<int>($"key/{i}").WriteAsync(i);
        // The last snapshots are still being written.
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        await Eventually.HoldsAsync(
            () => Nodes.All(node => cluster[node].Status.Groups[0].Trimmed > 10 && SnapshotsOf(cluster, node).Length == 2 && cluster.FirstRecord(node) > 1),
            () => string.Join("; ", Nodes.Select(node => $"{node}: trimmed {cluster[node].Status.Groups[0].Trimmed}, {SnapshotsOf(cluster, node).Length} snapshots")));
        return cluster;
    }

    // The oldest first.
    private static string[] SnapshotsOf(SimulatedCluster cluster, string node) =>
    [
        .. Directory.EnumerateFiles(cluster.DirectoryOf(node), "*.snapshot", SearchOption.AllDirectories)
            .OrderBy(file => int.Parse(Path.GetFileNameWithoutExtension(file).Split('-')[^1], System.Globalization.CultureInfo.InvariantCulture)),
    ];

    private static void FlipBit(string file)
    {
        var bytes = File.ReadAllBytes(file);
        bytes[bytes.Length / 2] ^= 1;
        File.WriteAllBytes(file, bytes);
    }

    private static ulong Applied(SimulatedCluster cluster, string node) => cluster[node].Status.Groups[0].Applied;
}
