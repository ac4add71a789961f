using Npgsql;
using Paxos.Postgres;

namespace Paxos.Actors.Tests;

/// <summary>A PostgreSQL server for all specs of this process. Each node has a schema of its own.</summary>
internal static class PostgresSchemas
{
    private const string Database = "postgres";

    private static readonly Lazy<PostgresServer> Started = new(() => Task.Run(PostgresServer.StartedAsync).GetAwaiter().GetResult());

    /// <summary>Returns the settings of a journal in this schema, which is created if it is missing.</summary>
    public static string Settings(string schema)
    {
        Run($"CREATE SCHEMA IF NOT EXISTS {schema}");
        return PostgresJournal.Settings(Started.Value.ConnectionString(Database, schema));
    }

    public static NpgsqlConnection Connect(string schema) => new($"{Started.Value.ConnectionString(Database, schema)};Pooling=false");

    public static void Run(string sql) => Task.Run(() => Started.Value.RunAsync(Database, sql)).GetAwaiter().GetResult();
}
