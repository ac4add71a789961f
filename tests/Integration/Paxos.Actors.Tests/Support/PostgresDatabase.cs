using LinqToDB;
using Npgsql;
using Paxos.Postgres;

namespace Paxos.Actors.Tests;

/// <summary>A database of its own on the server of <see cref="PostgresSchemas"/>. It is created at its first use.</summary>
internal sealed class PostgresDatabase
{
    private readonly Lazy<string> created = new(Create);

    public string Name => created.Value;

    public static object? Ask(NpgsqlConnection connection, string sql)
    {
        using var command = new NpgsqlCommand(sql, connection);
        return command.ExecuteScalar();
    }

    public string ConnectionString(PgBouncer? bouncer = null) =>
        $"Host=127.0.0.1;Port={bouncer?.Port ?? PostgresSchemas.Port};Database={Name};Username=paxos";

    public string Settings(PgBouncer? bouncer = null, string provider = ProviderName.PostgreSQL15, string more = "") =>
        AppNode.Sql(provider, $"{ConnectionString(bouncer)};{more}");

    public object? Ask(string sql)
    {
        using var connection = new NpgsqlConnection($"{ConnectionString()};Pooling=false");
        connection.Open();
        return Ask(connection, sql);
    }

    private static string Create()
    {
        var name = $"d{Guid.NewGuid():N}";
        PostgresSchemas.Run($"CREATE DATABASE {name}");
        return name;
    }
}
