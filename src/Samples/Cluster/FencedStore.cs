using Microsoft.Data.Sqlite;

namespace Paxos.Samples.Cluster;

/// <summary>The part of <see cref="FencedStore"/> that the actors use. A spec replaces it.</summary>
internal interface IFencedStore
{
    /// <param name="writer">The process that writes.</param>
    /// <returns>False: the write was refused.</returns>
    bool Write(string name, ulong token, string writer);
}

/// <summary>
/// A database that all nodes can reach, even if they cannot reach each other. It refuses a write if it has already seen a higher fencing
/// token for the same name. So a node that has lost its lease, and does not know it yet, does no harm.
/// </summary>
internal sealed class FencedStore(string directory) : IFencedStore
{
    // On Windows, a pooled connection would keep the directory from being deleted.
    private readonly string place =
        new SqliteConnectionStringBuilder { DataSource = Path.Combine(directory, "store.db"), Pooling = !OperatingSystem.IsWindows() }.ToString();

    public void Create() => Run(
        """
        PRAGMA journal_mode = WAL;
        CREATE TABLE writes (id INTEGER PRIMARY KEY, name TEXT, token INTEGER, writer TEXT, accepted INTEGER);
        CREATE INDEX tokens ON writes (name, token);
        """);

    public bool Write(string name, ulong token, string writer) => Run(
        """
        INSERT INTO writes (name, token, writer, accepted)
        VALUES ($name, $token, $writer, NOT EXISTS (SELECT 1 FROM writes WHERE name = $name AND token > $token)) RETURNING accepted
        """,
        ("$name", name), ("$token", (long)token), ("$writer", writer)) == 1;

    /// <summary>Returns the number of the last write.</summary>
    public long Last() => Run("SELECT COALESCE(MAX(id), 0) FROM writes");

    /// <summary>Returns true if the counter has written after the write with this number.</summary>
    /// <param name="node">Null: on any node.</param>
    public bool HasCounted(long since, char? node = null) => Has(since, Counter.Name, $"{node}%");

    /// <summary>Returns true if a customer has written after the write with this number.</summary>
    public bool HasSharded(long since) => Has(since, $"{Customer.TypeName}/%", "%");

    /// <summary>Checks all writes: a token belongs to one writer, and no accepted write follows one with a higher token.</summary>
    public StoreCheck Check() => new(
        Run("SELECT COUNT(*) FROM writes WHERE accepted"),
        Run("SELECT COUNT(*) FROM writes WHERE NOT accepted"),
        Run("SELECT COUNT(*) FROM (SELECT 1 FROM writes GROUP BY name, token)"),
        Run("SELECT COUNT(*) FROM (SELECT 1 FROM writes GROUP BY name, token HAVING COUNT(DISTINCT writer) > 1)"),
        Run(
            """
            SELECT COUNT(*) FROM (SELECT token, LAG(token) OVER (PARTITION BY name ORDER BY id) AS before FROM writes WHERE accepted)
            WHERE before > token
            """));

    private bool Has(long since, string name, string writer) => Run(
        "SELECT EXISTS (SELECT 1 FROM writes WHERE id > $since AND name LIKE $name AND accepted AND writer LIKE $writer)",
        ("$since", since), ("$name", name), ("$writer", writer)) == 1;

    private long Run(string sql, params (string Name, object Value)[] values)
    {
        using var connection = new SqliteConnection(place);
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = "PRAGMA synchronous = OFF; " + sql;
        foreach (var (name, value) in values)
            command.Parameters.AddWithValue(name, value);
        return command.ExecuteScalar() as long? ?? 0;
    }
}

/// <param name="Holders">How many different leases were held, each by one writer.</param>
/// <param name="SharedTokens">Must be 0.</param>
/// <param name="LateWrites">Must be 0.</param>
internal sealed record StoreCheck(long Accepted, long Refused, long Holders, long SharedTokens, long LateWrites)
{
    public bool IsGood => Accepted > 0 && SharedTokens == 0 && LateWrites == 0;

    public override string ToString() =>
        $"{Accepted} writes by {Holders} holders of leases were accepted, and {Refused} of earlier holders were refused. "
        + (IsGood
            ? "No two holders wrote at the same time."
            : $"WRONG: {SharedTokens} tokens had two holders, and {LateWrites} late writes were accepted.");
}
