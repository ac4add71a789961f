using Akka.Configuration;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;

namespace Paxos.Actors.Storage;

internal sealed class SqliteJournalSettings
{
    /// <exception cref="PaxosConfigurationException">A setting is missing or invalid.</exception>
    public SqliteJournalSettings(Config section, string path)
    {
        var read = new SettingReader(section, path);
        ConnectionString = read.Text("connection-string");
        MayInitialize = read.Flag("auto-initialize");
        CommitBytes = read.AtLeastOne("commit-bytes");
        ReplayRows = read.AtLeastOne("replay-rows");
        ReplayBytes = read.AtLeastOne("replay-bytes");
        DeleteRows = read.AtLeastOne("delete-rows");
        DeleteBytes = read.AtLeastOne("delete-bytes");
    }

    public string ConnectionString { get; }

    public bool MayInitialize { get; }

    public int CommitBytes { get; }

    public int ReplayRows { get; }

    public int ReplayBytes { get; }

    public int DeleteRows { get; }

    public int DeleteBytes { get; }
}
