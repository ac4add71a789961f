using System.Data.Common;
using Akka.Persistence.Journal;
using LinqToDB;
using Paxos.Actors.Monitoring;

namespace Paxos.Actors.Storage;

/// <summary>A journal that the node neither creates nor counts. Only its <see cref="NodeJournal.Ends"/> show a loss.</summary>
internal sealed class JournalOfOtherPlugin(string path) : NodeJournal(path, path, events: null)
{
    private PooledSqlite? Pool { get; init; }

    public static JournalOfOtherPlugin Open(DataDirectory directory, PluginSection plugin, bool isRedirected)
    {
        var isSqlite = plugin.IsOurs || (plugin.Provider.StartsWith(ProviderName.SQLite, StringComparison.Ordinal) && !isRedirected);
        var isInMemory = plugin.Is<MemoryJournal>()
            || (isSqlite && new DbConnectionStringBuilder { ConnectionString = plugin.ConnectionString }.Values.Cast<string>()
                .Any(value => value.Trim(':').Equals("memory", StringComparison.OrdinalIgnoreCase)));
        const string Cause = "Paxos checks only SQLite, PostgreSQL and MariaDB, and only with a connection-string, not DataOptions.";
        return new JournalOfOtherPlugin(plugin.Path)
        {
            Pool = !plugin.IsOurs && plugin.Provider == ProviderName.SQLiteMS
                ? new PooledSqlite(plugin.ConnectionString, file: null)
                : null,
            Ends = isInMemory ? null : directory.OpenJournalEnds(),
            Notices = isInMemory
                ? [new($"The journal {plugin.Path} is in memory, so a restart loses acknowledged writes. Use it only in tests.")]
                : isSqlite ? [] : [Unchecked(plugin.Path, Cause)],
        };
    }

    public static Notice Unchecked(string path, string cause) =>
        new($"The journal {path} is not checked. Make sure that it syncs each write, and holds records of 16 MiB. {cause}");

    public override void Dispose()
    {
        Pool?.Dispose();
        base.Dispose();
    }
}
