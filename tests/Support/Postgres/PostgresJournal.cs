namespace Paxos.Postgres;

/// <summary>The settings of a journal in PostgreSQL, from the file that users copy.</summary>
public static class PostgresJournal
{
    private static readonly string Section = Read(Path.Combine(AppContext.BaseDirectory, "postgres.conf"));

    /// <param name="connectionString">Replaces what users also have to change.</param>
    public static string Settings(string connectionString) =>
        $"paxos {{\n{Section.Replace("Host=127.0.0.1;Port=5432;Database=paxos_a;Username=paxos;Password=change-me", connectionString, StringComparison.Ordinal)}}}\n";

    // The part that selects and configures the journal. The rest of the file has addresses and certificates.
    private static string Read(string file)
    {
        const string End = "\n  }\n";
        var text = File.ReadAllText(file);
        var start = text.IndexOf("  journal-plugin", StringComparison.Ordinal);
        return text[start..(text.IndexOf(End, start, StringComparison.Ordinal) + End.Length)];
    }
}
