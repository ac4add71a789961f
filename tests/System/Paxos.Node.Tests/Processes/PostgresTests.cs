using System.Diagnostics;
using Paxos.Postgres;
using Xunit.Abstractions;

namespace Paxos.Node.Tests.Processes;

/// <summary>Real nodes with their journals in PostgreSQL, configured as in hocon/postgres.conf.</summary>
[Collection(OneClusterAtATime.Name)]
[Trait("Tier", "ci")]
public sealed class PostgresTests(PostgresTests.Fixture fixture, ITestOutputHelper output) : IClassFixture<PostgresTests.Fixture>
{
    private readonly ProcessCluster cluster = fixture.Cluster;
    private readonly PostgresServer server = fixture.Server;

    [PostgresFact]
    public async Task No_acknowledged_write_is_lost_while_databases_and_nodes_fail()
    {
        await using var counters = new Counters(cluster, "postgres");
        await counters.MoreAnswersAsync(50);

        // Only the leader loses its database, and the cluster goes on.
        var leader = await cluster.LeaderAsync();
        await server.RunAsync("postgres", $"""
            ALTER DATABASE {DatabaseOf(leader)} ALLOW_CONNECTIONS false;
            SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE datname = '{DatabaseOf(leader)}'
            """);
        var since = Stopwatch.GetTimestamp();
        await counters.MoreAnswersAsync(50);
        output.WriteLine($"After the leader lost its database, 50 writes took {Stopwatch.GetElapsedTime(since).TotalSeconds:0.0} s.");
        await cluster[leader].WaitForLineAsync($"/{DatabaseOf(leader)}/public does not answer");
        await server.RunAsync("postgres", $"ALTER DATABASE {DatabaseOf(leader)} ALLOW_CONNECTIONS true");
        await cluster.ReadyAsync(leader);

        // All nodes lose their databases at once.
        await server.KillAsync();
        await Task.WhenAll(cluster.Ids.Select(id => cluster[id].WaitForLineAsync($"/{DatabaseOf(id)}/public does not answer")));
        await server.StartAsync();
        await cluster.ReadyAsync(cluster.Ids);
        await counters.MoreAnswersAsync(50);

        await cluster.KillAsync(cluster.Ids);
        await server.KillAsync();
        await server.StartAsync();
        cluster.Start(cluster.Ids);
        await cluster.ReadyAsync(cluster.Ids);
        await counters.MoreAnswersAsync(50);

        await counters.StopAsync();
        await counters.CheckAsync();
        output.WriteLine($"{counters.Acknowledged} acknowledged, {counters.Unknown} unknown");
    }

    [PostgresFact]
    public async Task The_doctor_passes_on_a_healthy_node()
    {
        await cluster.ReadyAsync(cluster.Ids);
        await cluster.KillAsync("c");
        await using var doctor = new NodeProcess(["doctor", cluster.DataOf("c")]);
        var exitCode = await doctor.ExitAsync();
        var (file, settings) = (cluster.DataOf("npgsql.conf"), PostgresJournal.Settings(server.ConnectionString(DatabaseOf("c"))));
        await File.WriteAllTextAsync(file, $"{settings}\npaxos.postgres.provider-name = Npgsql");
        var withNpgsql = await CommandLineRun.Of("doctor", cluster.DataOf("c"), "--config", file);
        cluster.Start("c");
        await cluster.ReadyAsync(cluster.Ids);
        Assert.True(exitCode == 0, doctor.Printed);
        Assert.Contains("elsewhere", doctor.Printed, StringComparison.Ordinal);
        Assert.True(withNpgsql.ExitCode == 0, withNpgsql.Output + withNpgsql.Error);
        Assert.Contains("logs in database", withNpgsql.Output, StringComparison.Ordinal);
    }

    [PostgresFact]
    public async Task A_node_ends_with_exit_code_2_if_its_database_is_that_of_another_node_or_does_not_answer()
    {
        var (file, ports) = (cluster.DataOf("shared.conf"), FreePorts.Take(2));
        await File.WriteAllTextAsync(file, PostgresJournal.Settings(server.ConnectionString(DatabaseOf("a"))));
        string[] arguments =
        [
            "node", "--id", "d", "--data", cluster.DataOf("d"), "--members", $"d=127.0.0.1:{ports[0]}", "--http", $"127.0.0.1:{ports[1]}", "--bootstrap", "--config", file,
        ];
        await using var shared = new NodeProcess(arguments);
        Assert.Equal(2, await shared.ExitAsync());
        Assert.Contains($"/{DatabaseOf("a")}/public belongs to node a of cluster 'paxos'", shared.Printed);

        await server.KillAsync();
        await using var alone = new NodeProcess(arguments);
        Assert.Equal(2, await alone.ExitAsync());
        Assert.Contains($"/{DatabaseOf("a")} cannot be used", alone.Printed);
        Assert.Equal(2, (await CommandLineRun.Of("doctor", cluster.DataOf("d"), "--config", file)).ExitCode);
        await server.StartAsync();
        await cluster.ReadyAsync(cluster.Ids);
    }

    [PostgresFact]
    public async Task The_nodes_do_not_vote_while_a_reload_has_turned_fsync_off_and_the_doctor_still_reads_their_journals()
    {
        await cluster.ReadyAsync(cluster.Ids);
        await SetAsync("off");
        await Task.WhenAll(cluster.Ids.Select(id => cluster[id].WaitForLineAsync("fsync = off")));
        await cluster.KillAsync("c");
        var doctor = await CommandLineRun.Of("doctor", cluster.DataOf("c"), "--config", cluster.SettingsOf!("c"));
        await SetAsync("on");
        cluster.Start("c");
        await cluster.ReadyAsync(cluster.Ids);
        Assert.True(doctor.ExitCode == 0, doctor.Output + doctor.Error);

        async Task SetAsync(string value)
        {
            await server.RunAsync("postgres", $"ALTER SYSTEM SET fsync = {value}");
            await server.RunAsync("postgres", "SELECT pg_reload_conf()");
        }
    }

    private static string DatabaseOf(string id) => $"paxos_{id}";

    /// <summary>Three nodes, each with its own database on one server.</summary>
    public sealed class Fixture : IAsyncLifetime
    {
        internal ProcessCluster Cluster { get; } = new();

        internal PostgresServer Server { get; private set; } = null!;

        public async Task InitializeAsync()
        {
            if (PostgresServer.Programs is null)
                return;
            Server = await PostgresServer.StartedAsync();
            foreach (var id in Cluster.Ids)
            {
                await Server.RunAsync("postgres", $"CREATE DATABASE {DatabaseOf(id)}");
                await File.WriteAllTextAsync(SettingsOf(id), PostgresJournal.Settings(Server.ConnectionString(DatabaseOf(id))));
            }
            Cluster.SettingsOf = SettingsOf;
            await Cluster.InitializeAsync();
        }

        public Task DisposeAsync() => Cluster.DisposeAsync();

        private string SettingsOf(string id) => Cluster.DataOf($"{id}.conf");
    }
}
