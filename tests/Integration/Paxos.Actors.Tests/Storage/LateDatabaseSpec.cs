using MySqlConnector;
using Paxos.Actors.Monitoring;
using Paxos.MariaDb;
using Paxos.Postgres;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A node starts before its database. These specs run in real time, because the servers do.</summary>
[Trait("Tier", "nightly")]
public sealed class LateDatabaseSpec(MariaDbServer mariaDb) : IClassFixture<MariaDbServer>
{
    private const string Alone = "paxos.leases = off\npaxos.operation-timeout = 60s";

    [Fact]
    public async Task A_node_writes_nothing_while_it_waits_for_the_lock_of_a_copy()
    {
        await mariaDb.RunAsync("CREATE DATABASE late");
        await using var cluster = PaxosCluster.Create(nodes: 1, Alone);
        var first = cluster.Start("a", mariaDb.Settings("late"));
        await cluster.ReadyAsync();
        var table = System.IO.Hashing.XxHash3.HashToUInt64("late/journal"u8);
        var name = $"paxos-{first.Status.Incarnation}-{table:x16}";
        await cluster.CrashAsync("a");
        await using var copy = new MySqlConnection($"{mariaDb.ConnectionString("late")};Pooling=false");
        await copy.OpenAsync();
        Assert.Equal("1", await AskAsync(copy, $"SELECT GET_LOCK('{name}', 30)"));
        var last = await AskAsync(copy, "SELECT max(ordering) FROM journal");
        // To the node, a database under another name is down, but the copy keeps its session.
        await mariaDb.RunAsync("CREATE DATABASE aside; RENAME TABLE late.journal TO aside.journal; DROP DATABASE late");
        var node = cluster.Start("a", mariaDb.Settings("late"));

        await mariaDb.RunAsync("CREATE DATABASE late; RENAME TABLE aside.journal TO late.journal");

        await cluster.UntilAsync(() => node.Status.State == NodeState.Failed, "a has stopped");
        Assert.Contains("is in use by another process", node.WhyRestartIsNeeded);
        Assert.Equal(last, await AskAsync(copy, "SELECT max(ordering) FROM late.journal"));
    }

    [PostgresFact]
    public async Task A_node_with_the_provider_Npgsql_writes_only_after_its_first_look()
    {
        var server = await PostgresServer.StartedAsync();
        try
        {
            var settings = AppNode.Sql("Npgsql", server.ConnectionString("postgres"));
            await using var cluster = PaxosCluster.Create(nodes: 1, Alone);
            cluster.Start("a", settings);
            await cluster.ReadyAsync();
            await cluster.CrashAsync("a");
            await server.KillAsync();

            var node = cluster.Start("a", settings);

            Assert.Contains("was unavailable when the node started", node.Journal.WhyNoWrites);
            await server.StartAsync();
            await cluster.ReadyAsync();
            await node.Register<string>("lamp").WriteAsync("on");
        }
        finally
        {
            await server.KillAsync();
        }
    }

    private static async Task<string> AskAsync(MySqlConnection connection, string sql)
    {
        await using var command = new MySqlCommand(sql, connection);
        return $"{await command.ExecuteScalarAsync()}";
    }
}
