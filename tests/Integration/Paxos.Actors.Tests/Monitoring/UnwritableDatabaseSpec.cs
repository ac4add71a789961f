using Paxos.MariaDb;
using Paxos.Postgres;

namespace Paxos.Actors.Tests;

/// <summary>The rows of <see cref="UnwritableNodeSpec"/> for databases. They run in real time, because the servers do.</summary>
[Trait("Tier", "nightly")]
public sealed class UnwritableDatabaseSpec
{
    public enum Fault
    {
        Down,
        ReadOnly,

        /// <summary>No check sees it.</summary>
        RefusesInserts,
    }

    public static TheoryData<Fault, Workload> Table
    {
        get
        {
            var rows = new TheoryData<Fault, Workload>();
            foreach (var fault in Enum.GetValues<Fault>())
                Array.ForEach(Enum.GetValues<Workload>(), workload => rows.Add(fault, workload));
            return rows;
        }
    }

    [PostgresTheory]
    [MemberData(nameof(Table))]
    public async Task A_node_on_PostgreSQL_is_ready_only_if_it_can_vote(Fault fault, Workload workload)
    {
        var server = await PostgresServer.StartedAsync();
        Func<Task> Sql(params string[] statements) => async () =>
        {
            foreach (var statement in statements)
                await server.RunAsync("postgres", statement);
        };
        var (begin, end) = fault switch
        {
            Fault.Down => (server.KillAsync, server.StartAsync),
            Fault.ReadOnly => (
                Sql("ALTER SYSTEM SET default_transaction_read_only = on", "SELECT pg_reload_conf()"),
                Sql("ALTER SYSTEM RESET default_transaction_read_only", "SELECT pg_reload_conf()")),
            _ => (Sql("ALTER TABLE journal ADD CONSTRAINT none CHECK (false) NOT VALID"), Sql("ALTER TABLE journal DROP CONSTRAINT none")),
        };
        await RunAsync(PostgresJournal.Settings(server.ConnectionString("postgres")), begin, end, fault, workload);
        await server.KillAsync();
    }

    [Theory]
    [MemberData(nameof(Table))]
    public async Task A_node_on_MariaDB_is_ready_only_if_it_can_vote(Fault fault, Workload workload)
    {
        using var server = new MariaDbServer { HasUsers = true };
        await server.InitializeAsync();
        Func<Task> Sql(string statement) => () => server.RunAsync(statement);
        var (begin, end) = fault switch
        {
            Fault.Down => (server.DisposeAsync, server.InitializeAsync),
            Fault.ReadOnly => (Sql("SET GLOBAL read_only = 1"), Sql("SET GLOBAL read_only = 0")),
            _ => (
                Sql("CREATE TRIGGER b.refuse BEFORE INSERT ON b.journal FOR EACH ROW SIGNAL SQLSTATE '45000'"),
                Sql("DROP TRIGGER b.refuse")),
        };
        try
        {
            await server.RunAsync("CREATE DATABASE b; CREATE USER 'b'@'127.0.0.1'; GRANT ALL ON b.* TO 'b'@'127.0.0.1'");
            var journal = server.Settings("b").Replace("Username=root", "Username=b", StringComparison.Ordinal);
            await RunAsync(journal, begin, end, fault, workload);
        }
        finally
        {
            await server.DisposeAsync();
        }
    }

    [PostgresFact]
    public async Task A_node_whose_checks_fail_stays_ready_while_its_test_writes_succeed()
    {
        var database = new PostgresDatabase();
        database.Ask($"CREATE ROLE {database.Name} LOGIN; GRANT ALL ON SCHEMA public TO {database.Name}");
        using var directory = new Paxos.Paths.TemporaryDirectory();
        await using var node = await AppNode.StartAsync(
            directory["a"], database.Settings().Replace("Username=paxos", $"Username={database.Name}", StringComparison.Ordinal));
        await Task.WhenAll(Enumerable.Range(0, 10).Select(each => node.Paxos.DecideAsync($"color{each}", "blue")));

        // The plugin keeps its pooled connections, but the check cannot open a new one.
        database.Ask($"""
            ALTER ROLE {database.Name} NOLOGIN;
            SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE usename = '{database.Name}' AND application_name ~ '-lock$'
            """);
        await node.HasNoticeAsync("does not answer");
        const string Tests = "FROM journal WHERE persistence_id LIKE '%/write-test'";
        await Eventually.HoldsAsync(
            () =>
            {
                Assert.True(node.Paxos.Status.IsReadyAndSettled(), node.Paxos.Status.Missing);
                return database.Ask($"SELECT max(sequence_number) {Tests}") is >= 5L;
            },
            () => "the node makes no test writes");
        Assert.InRange((long)database.Ask($"SELECT count(*) {Tests}")!, 1, 3);
    }

    private static async Task RunAsync(string journal, Func<Task> begin, Func<Task> end, Fault fault, Workload workload)
    {
        await using var cluster = PostgresSchemas.CreateCluster();
        foreach (var node in cluster.Names)
            cluster.Start(node, node == "b" ? journal : "");
        await AllAreReadyAsync();

        await begin();
        var step = 0;
        if (fault != Fault.RefusesInserts || workload != Workload.None)
        {
            await cluster.UntilAsync(
                async () =>
                {
                    await workload.RunAsync(cluster["c"], step++);
                    return cluster["b"].Status is { HasSettled: false } status
                        && status.Missing?.Contains("could not be written", StringComparison.Ordinal) == true;
                },
                "b knows that it cannot vote");
        }

        await end();
        await AllAreReadyAsync();
        await cluster.StopAsync("a");
        await StorageFaults.DecidesAndWritesAsync(cluster["c"]);

        Task AllAreReadyAsync() => Eventually.HoldsAsync(
            () => cluster.Names.All(node => cluster[node].Status is { Notices: [] } status && status.IsReadyAndSettled()),
            () => cluster["b"].Status.ToString());
    }
}
