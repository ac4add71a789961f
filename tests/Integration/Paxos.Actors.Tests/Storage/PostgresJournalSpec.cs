using Npgsql;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Members;
using Paxos.Actors.Monitoring;
using Paxos.Postgres;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>Repeats on PostgreSQL, in real time, what depends on the journal. The specs in virtual time cover it on SQLite.</summary>
[Trait("Tier", "nightly")]
public sealed class PostgresJournalSpec
{
    private const string Trimming = "paxos.log { snapshot-every-slots = 5, retain-slots = 2 }";
    private const string Votes = "persistence_id LIKE '%/acceptor'";
    private const string Log = "persistence_id LIKE '%/log-acceptor' AND NOT deleted";

    [PostgresTheory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    public async Task Registers_and_decisions_survive_a_restart_of_all_nodes_with_trimmed_journals(string protocol)
    {
        await using var cluster = await PostgresSchemas.StartClusterAsync(settings: $"{protocol}\n{Trimming}");
        var (name, value) = (string.Concat(Enumerable.Repeat("ü", 256)), new string('v', PaxosExtension.MaxDecisionBytes));
        await cluster["a"].DecideAsync("color", "blue");
        await cluster["b"].DecideAsync(name, value);
        await WriteUntilTrimmedAsync(cluster);

        await Task.WhenAll(cluster.Up.Select(cluster.CrashAsync));
        foreach (var node in cluster.Names)
            cluster.StartOnPostgres(node);
        await cluster.ReadyAsync();

        await HasAllWritesAsync(cluster["c"]);
        Assert.Equal("blue", await cluster["c"].DecideAsync("color", "red"));
        Assert.Equal(value, await cluster["c"].ReadDecisionAsync(name));
    }

    [PostgresTheory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    public async Task A_node_that_was_away_catches_up_by_a_snapshot_and_votes(string protocol)
    {
        await using var cluster = await PostgresSchemas.StartClusterAsync(settings: $"{protocol}\n{Trimming}");
        await cluster.CrashAsync("c");
        await WriteUntilTrimmedAsync(cluster);
        cluster.StartOnPostgres("c");
        await cluster.ReadyAsync();
        await VotesAsync(cluster, "c", without: "a");
    }

    [PostgresTheory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    public async Task A_wiped_node_takes_no_part_until_it_is_replaced(string protocol)
    {
        await using var cluster = await PostgresSchemas.StartClusterAsync(settings: $"{protocol}\n{Trimming}");
        await cluster["a"].DecideAsync("color", "blue");
        await WriteUntilTrimmedAsync(cluster);
        await cluster.CrashAsync("c");
        Directory.Delete(cluster.DirectoryOf("c"), recursive: true);
        PostgresSchemas.Run($"DROP SCHEMA {cluster.SchemaOf("c")} CASCADE");

        cluster.StartOnPostgres("c", Simulated.Joins);
        await cluster.UntilAsync(() => cluster["c"].Status.Reason?.Contains("replace c", StringComparison.Ordinal) == true, "c waits");
        Assert.False(cluster["c"].Status.IsReady);
        await ChangeAsync(cluster, members => members.ReplaceAsync("c"), voters: "a, b, c");

        await VotesAsync(cluster, "c", without: "a");
        Assert.Equal("blue", await cluster["c"].DecideAsync("color", "red"));
    }

    [PostgresTheory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    public async Task A_new_member_takes_over_the_data_and_is_a_member_after_its_restart(string protocol)
    {
        await using var cluster = await PostgresSchemas.StartClusterAsync(settings: $"{protocol}\n{Trimming}");
        await cluster["a"].DecideAsync("color", "blue");
        await WriteUntilTrimmedAsync(cluster);
        cluster.Join("d", PostgresSchemas.Settings(cluster.SchemaOf("d")));
        await ChangeAsync(cluster, members => members.AddAsync("d"), voters: "a, b, c, d");
        await cluster.CrashAsync("c");
        await ChangeAsync(cluster, members => members.RemoveAsync("c"), voters: "a, b, d");

        await cluster.CrashAsync("d");
        cluster.StartOnPostgres("d", $"{Simulated.Joins}paxos.address = \"d:1\"");
        await cluster.ReadyAsync();

        await VotesAsync(cluster, "d", without: "a");
        Assert.Equal("blue", await cluster["d"].DecideAsync("color", "red"));
    }

    [PostgresTheory]
    [InlineData($"UPDATE journal SET message = @bytes WHERE {Votes} AND sequence_number = 1")]
    [InlineData($"DELETE FROM journal WHERE {Votes} AND sequence_number = 1")]
    [InlineData($"""
        UPDATE journal SET (message, manifest) = (SELECT message, manifest FROM journal WHERE persistence_id LIKE '%/epochs')
        WHERE {Votes} AND sequence_number = 1
        """)]
    public async Task A_damaged_missing_or_foreign_record_of_a_decision_stops_the_node_and_names_the_schema(string damage)
    {
        await using var cluster = await PostgresSchemas.StartClusterAsync(nodes: 1);
        await cluster["a"].DecideAsync("color", "blue");
        await cluster["a"].DecideAsync("size", "large");
        // The last record is not among the damaged ones.
        await cluster["a"].Register<int>("count").WriteAsync(1);
        await DamageAsync(cluster, damage);
        await IsFailedAsync(cluster, "/acceptor");
    }

    [PostgresFact]
    public async Task An_older_store_does_not_vote_with_the_current_database()
    {
        await using var cluster = await PostgresSchemas.StartClusterAsync(nodes: 1);
        var store = Path.Combine(cluster.DirectoryOf("a"), "decisions.db");
        await cluster.CrashAsync("a");
        var older = await File.ReadAllBytesAsync(store);
        cluster.StartOnPostgres("a");
        await cluster.ReadyAsync();
        await cluster["a"].DecideAsync("color", "blue");
        await cluster.UntilAsync(() => cluster["a"].DecisionBoard.Known!.Marked == 1, "the decision is stored");
        await cluster.CrashAsync("a");
        await File.WriteAllBytesAsync(store, older);
        cluster.StartOnPostgres("a");
        await cluster.UntilAsync(() => cluster["a"].Status.State == NodeState.Failed, "a has failed");
        Assert.Contains("it ends with row 0, but was durable up to row 1", cluster["a"].Status.Reason, StringComparison.Ordinal);
    }

    [PostgresTheory]
    [InlineData("", $"UPDATE journal SET writer_uuid = 'x' || substr(writer_uuid, 2) WHERE {Log} AND sequence_number = 3")]
    [InlineData(Trimming, $"DELETE FROM journal WHERE {Log} AND sequence_number < (SELECT MAX(sequence_number) FROM journal WHERE {Log})")]
    public async Task A_log_with_a_record_of_another_writer_or_without_its_first_records_stops_the_node(string trimming, string damage)
    {
        await using var cluster = await PostgresSchemas.StartClusterAsync(nodes: 1, $"paxos.protocol = paxos\n{trimming}");
        await (trimming == Trimming ? WriteUntilTrimmedAsync(cluster) : WriteAsync(cluster));
        await DamageAsync(cluster, damage);
        await IsFailedAsync(cluster, "log-acceptor");
    }

    private static NpgsqlConnection Journal(PaxosCluster cluster, string node) => PostgresSchemas.Connect(cluster.SchemaOf(node));

    private static async Task WriteAsync(PaxosCluster cluster)
    {
        for (var i = 0; i < 20; i++)
            await cluster["a"].Register<int>($"key/{i}").WriteAsync(i);
    }

    private static async Task WriteUntilTrimmedAsync(PaxosCluster cluster)
    {
        await WriteAsync(cluster);
        await cluster.UntilAsync(
            () => cluster.Up.All(node => cluster[node].Status.Groups[0].Trimmed > 10 && NodeJournals.FirstRecord(Journal(cluster, node)) > 1),
            "all journals have shrunk");
    }

    private static async Task HasAllWritesAsync(PaxosExtension node)
    {
        for (var i = 0; i < 20; i++)
            Assert.Equal(i, (await node.Register<int>($"key/{i}").ReadAsync())?.Value);
    }

    // Without the other node, every quorum needs this one.
    private static async Task VotesAsync(PaxosCluster cluster, string node, string without)
    {
        await cluster.AllAppliedAsync();
        await cluster.CrashAsync(without);
        await cluster.LeaderAsync();
        await cluster[node].Register<string>("lamp").WriteAsync("on");
        await HasAllWritesAsync(cluster[node]);
    }

    // The change is refused until the leader has heard the new node, and until the last change is complete.
    private static async Task ChangeAsync(PaxosCluster cluster, Func<IMembers, Task> change, string voters)
    {
        await Eventually.SucceedsAsync(async () =>
        {
            await change(cluster["b"].Members);
            return true;
        });
        await cluster.UntilAsync(
            () => cluster.Up.All(node => string.Join(", ", cluster[node].Status.Groups[0].Voters.Select(voter => voter.Id)) == voters),
            $"the voters are {voters}");
        await cluster.ReadyAsync();
    }

    private static async Task DamageAsync(PaxosCluster cluster, string sql)
    {
        await cluster.CrashAsync("a");
        NodeJournals.Alter(Journal(cluster, "a"), sql);
        cluster.StartOnPostgres("a");
    }

    private static async Task IsFailedAsync(PaxosCluster cluster, string actor)
    {
        await cluster.UntilAsync(() => cluster["a"].Status.State == NodeState.Failed, "a has failed");
        Assert.Contains(actor, cluster["a"].Status.Reason, StringComparison.Ordinal);
        Assert.Contains(cluster.SchemaOf("a"), cluster["a"].Status.Reason, StringComparison.Ordinal);
        var refused = await Assert.ThrowsAsync<NotAppliedException>(() => cluster["a"].DecideAsync("fit", "slim"));
        Assert.Equal(NotAppliedReason.NotMember, refused.Reason);
    }
}
