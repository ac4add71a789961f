using Akka.Actor;
using Akka.Persistence.Journal;
using Akka.Persistence.Sql.Journal;

namespace Paxos.Actors.Storage;

/// <summary>A journal to which the node has no connection of its own. Only its <see cref="NodeJournal.Ends"/> show a loss.</summary>
internal sealed class JournalOfOtherPlugin(string name, string plugin) : NodeJournal(name, plugin, events: null)
{
    public static JournalOfOtherPlugin Open(ActorSystem system, DataDirectory directory, PluginSection plugin)
    {
        if (plugin.Is<MemoryJournal>())
            return new JournalOfOtherPlugin(plugin.Path, plugin.Path) { Findings = Finding.AllYesBut(SqliteCheck.InMemory(plugin.Path)) };
        var isSql = plugin.Is<SqlWriteJournal>();
        return new JournalOfOtherPlugin(plugin.Path, (isSql ? plugin.WithCommittedReads().WithByteCheck() : plugin).AddIfChanged(system))
        {
            Findings = isSql ? UnknownDatabaseCheck.Answers : Finding.AllUncheckedBut(UnknownDatabaseCheck.Cause),
            Ends = directory.OpenJournalEnds(),
        };
    }
}
