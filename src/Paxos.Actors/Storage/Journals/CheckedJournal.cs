using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;

namespace Paxos.Actors.Storage;

/// <summary>A table of Akka.Persistence.Sql outside the data directory. A <see cref="DatabaseCheck"/> looks at it every second.</summary>
internal abstract class CheckedJournal(string name, string plugin, ulong? events, DatabaseCheck check) : NodeJournal(name, plugin, events)
{
    private string? user = check.Database.Plugin.Credentials?.User;

    public override bool IsWatched => true;

    public override IReadOnlyList<Notice> Notices => [.. base.Notices, .. check.Database.Plugin.Credentials?.Look(Name) ?? []];

    /// <summary>Returns the first answers of a managed database.</summary>
    /// <exception cref="PaxosConfigurationException">The policy refuses them, or the database does not answer.</exception>
    public static IReadOnlyList<Finding> Admit(DatabaseCheck check)
    {
        IReadOnlyList<Finding> findings;
        try
        {
            findings = check.Examine();
        }
        catch (Exception e) when (e is not PaxosConfigurationException)
        {
            throw check.Database.Unusable(e);
        }
        JournalPolicy.Admit(findings, isNew: check.MayCreateTable);
        return findings;
    }

    // Another thread waits for a server.
    public override Task<JournalReport> LookAsync() => check.Database.Dialect == Dialect.Sqlite ? Task.FromResult(Look()) : Task.Run(Look);

    public override void OnWriteFailed(string persistenceId, long durable)
    {
        check.SuspectPool();
        base.OnWriteFailed(persistenceId, durable);
    }

    public override void Dispose()
    {
        check.Dispose();
        base.Dispose();
    }

    /// <summary>Returns the settings with which the plugin uses a managed database.</summary>
    /// <param name="hasAnswered">False if the database is down.</param>
    protected static PluginSection Managed(DatabaseCheck check, bool hasAnswered)
    {
        // The plugin's auto-initialize needs an exclusive lock and the right to change the table at each start, so it stays off if it can.
        using var database = check.Database.Another();
        var initializes = hasAnswered && database.Settings.AutoInitialize
            && !database.With(() => new DatabaseLayout(database).HasOtherTables);
        return database.Plugin.With("read-isolation-level", "read-committed")
            .With("connection-string", check.OwnPoolConnectionString)
            .WithByteCheck()
            .With("auto-initialize", initializes ? "on" : "off");
    }

    /// <summary>Returns the loss that the last look has found, or null.</summary>
    /// <param name="written">The number of events that were confirmed before that look.</param>
    protected virtual LostRecords? FindLoss(ulong written) => null;

    private JournalReport Look()
    {
        var written = Events.Current;
        Findings = check.Look();
        FollowUser();
        return new JournalReport(Notices, JournalPolicy.FaultOf(Findings) ?? FindLoss(written));
    }

    // Settings and rights depend on the user, so the check needs the same one as the plugin. The server has until the next look to release
    // the lock of the old connection.
    private void FollowUser()
    {
        check.Database.Plugin.Credentials?.TryNewUser(check.Database.LogIn);
        if (check.Database.Plugin.Credentials?.User is var current && current == user)
            return;
        user = current;
        check.Database.Dispose();
    }
}
