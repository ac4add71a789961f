using Npgsql;
using Paxos.Postgres;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>A PostgreSQL server for all specs of this process. Each node has a schema of its own.</summary>
internal static class PostgresSchemas
{
    private const string Database = "postgres";

    private static readonly Lazy<PostgresServer> Started = new(() => Task.Run(PostgresServer.StartedAsync).GetAwaiter().GetResult());

    public static int Port => Started.Value.Port;

    /// <summary>All nodes are down. The high patience keeps a busy machine from replacing a leader.</summary>
    public static PaxosCluster CreateCluster(int nodes = 3, string settings = "") =>
        PaxosCluster.Create(nodes, $"paxos.leases = off\npaxos.hearing.patience = 15\n{settings}");

    /// <summary>All nodes are ready, and agree on the leader.</summary>
    public static async Task<PaxosCluster> StartClusterAsync(int nodes = 3, string settings = "")
    {
        var cluster = CreateCluster(nodes, settings);
        foreach (var node in cluster.Names)
            cluster.StartOnPostgres(node);
        await cluster.ReadyAsync();
        await Eventually.AgreeOnLeadersAsync([.. cluster.Names.Select(node => cluster[node])]);
        return cluster;
    }

    public static PaxosExtension StartOnPostgres(this PaxosCluster cluster, string node, string more = "") =>
        cluster.Start(node, $"{Settings(cluster.SchemaOf(node))}\n{more}");

    // The name of the cluster's temporary directory is unique.
    public static string SchemaOf(this PaxosCluster cluster, string node) =>
        $"{Directory.GetParent(cluster.DirectoryOf("a"))!.Name.Replace('-', '_').ToLowerInvariant()}_{node}";

    /// <summary>Returns the settings of a journal in this schema, which is created if it is missing.</summary>
    public static string Settings(string schema) => PostgresJournal.Settings(ConnectionString(schema));

    /// <summary>Returns the connection string for this schema, which is created if it is missing.</summary>
    public static string ConnectionString(string schema)
    {
        Run($"CREATE SCHEMA IF NOT EXISTS {schema}");
        return Started.Value.ConnectionString(Database, schema);
    }

    public static NpgsqlConnection Connect(string schema) => new($"{Started.Value.ConnectionString(Database, schema)};Pooling=false");

    public static void Run(string sql) => Task.Run(() => Started.Value.RunAsync(Database, sql)).GetAwaiter().GetResult();
}
