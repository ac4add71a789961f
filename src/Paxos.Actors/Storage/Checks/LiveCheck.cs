using System.Data.Common;
using Paxos.Protocol.Membership;
using static Paxos.Actors.Storage.JournalQuestion;

namespace Paxos.Actors.Storage;

/// <summary>Asks the five questions on a connection that it keeps open, and mends what it can. Each dialect has a subclass.</summary>
internal abstract class LiveCheck(JournalDatabase database, Identity owner) : DatabaseCheck(database)
{
    // The table changes rarely, and its queries are the slowest.
    private const int LooksPerTableCheck = 10;

    private IReadOnlyList<Finding> ofTable = [];
    private long looks;

    // Set once the check has left its connection to the plugin.
    private IReadOnlyList<Finding>? final;

    // A check that fails does not show that this flaw is mended.
    private Finding? notDurable;

    protected Identity Owner => owner;

    protected DurabilityRisks Risks { get; } = new(database.Plugin);

    protected string UseAnother =>
        $"Give this node a database or a schema of its own ({Database.Plugin.Path}.connection-string), or another table (the option "
        + $"Database:Table, or {Database.Plugin.Path}.default.journal.table-name).";

    protected sealed override IReadOnlyList<Finding> Ask()
    {
        if ((final ?? AskIfConnected()) is { } known)
            return known;
        var findings = AskAll(isNewConnection: true);
        if (!Database.IsOpen || WhyNoRoom() is not { } cause)
            return findings;
        Database.Dispose();
        // The node writes nothing meanwhile, and must notice the cure.
        if (notDurable is not null)
            return findings;
        var kept = findings.Where(finding => finding.Answer != JournalAnswer.Yes || finding.Question == ReadsCommitted);
        return final = Finding.AllUncheckedBut(cause, [.. kept.Select(WithRestart)]);

        static Finding WithRestart(Finding finding) => finding.Answer == JournalAnswer.No
            ? finding with { Text = $"{finding.Text} Then restart the node, because it checks only at its start." }
            : finding;
    }

    /// <summary>Returns why the plugin needs the connection of this check, or null.</summary>
    protected virtual string? WhyNoRoom() => null;

    protected abstract bool IsReadOnly();

    /// <summary>Called once for each connection, before the other questions. Returns a reason to leave the table alone, or null.</summary>
    protected abstract Finding? Prepare();

    protected abstract Finding AskDurable();

    /// <summary>Answers whether a commit survives a failover to a replica that is meant to be synchronous.</summary>
    protected virtual Finding AskReplicated() => Finding.Yes(IsDurable);

    protected abstract Finding AskOnlyWriter();

    protected Finding SecondProcess() => Finding.No(IsOnlyWriter, Flaw.SecondProcess,
        $"The journal {Name} is in use by another process. Stop that process, or give this node a database or a schema of its own "
        + $"({Database.Plugin.Path}.connection-string).");

    private List<Finding> AskAll(bool isNewConnection)
    {
        _ = Database.Connection;
        var writes = Try(TakesWrites, AskTakesWrites);
        // The settings and the records of a standby say nothing about the primary. The next connection may reach that.
        if (writes.Answer == JournalAnswer.No && !IsFirstLook)
        {
            Database.Dispose();
            return LastWith(writes);
        }
        var obstacle = isNewConnection ? Prepare() : null;
        var (durable, onlyWriter) = (Try(IsDurable, AskDurable, notDurable), Try(IsOnlyWriter, AskOnlyWriter));
        notDurable = durable.Flaw == Flaw.NotDurable ? durable : null;
        if (obstacle is not null)
            ofTable = [obstacle];
        else if (isNewConnection || ++looks % LooksPerTableCheck == 0)
            ofTable = AskTable();
        return [durable, Try(IsDurable, AskReplicated), .. ofTable, onlyWriter, Finding.Yes(ReadsCommitted), writes];
    }

    private List<Finding>? AskIfConnected()
    {
        try
        {
            if (Database.IsOpen)
                return AskAll(isNewConnection: false);
        }
        catch (Exception) when (!Database.IsOpen)
        {
            // One broken connection is no outage.
        }
        Database.Dispose();
        return null;
    }

    private Finding AskTakesWrites() => !IsReadOnly() ? Finding.Yes(TakesWrites) : Finding.No(TakesWrites, Flaw.ReadOnly,
        $"The journal {Name} is read-only, so this node cannot vote. The node connects again every second. If this lasts, let the "
        + "connection string name the primary server, or a file that the node may write.");

    private List<Finding> AskTable()
    {
        var layout = new DatabaseLayout(Database);
        // A new node gets time to create its table, and must know that the table is fit.
        var isNew = MayCreateTable && IsFirstLook;
        if (isNew)
        {
            Database.TimeoutSeconds = JournalDatabase.LongSeconds;
            layout.CreateIfMissing();
        }
        var own = Try(OwnsTable, () => AskOwnRecords(layout));
        var fit = isNew ? AskFit(layout) : Try(OwnsTable, () => AskFit(layout));
        // The remedy for an unfit table alters it, which could break its other users.
        return own.Answer == JournalAnswer.No && fit.Answer == JournalAnswer.No ? [own with { Flaw = Flaw.UnfitTable }] : [own, fit];
    }

    private Finding AskFit(DatabaseLayout layout) =>
        (IsManaged || !Database.Settings.AutoInitialize || layout.Exists(Database.TableName)) && layout.Unfitness() is { } unfit
            ? Finding.No(OwnsTable, Flaw.UnfitTable, unfit)
            : Finding.Yes(OwnsTable);

    private Finding AskOwnRecords(DatabaseLayout layout) => layout.FindForeignId(owner.Incarnation) is not { } id
        ? Finding.Yes(OwnsTable)
        : Finding.No(OwnsTable, Flaw.ForeignRecords,
            $"The table {Database.Table} of the journal {Name} has records that are not this node's, such as those of {id}. "
            + (DatabaseLayout.IsOfPaxos(id)
                ? "Nodes that use the same table cannot be backed up or replaced separately. "
                : "If the app keeps its own events in the same table, its queries get the records of Paxos too. ")
            + "Give this node a table of its own, see 'A table of its own' in docs/operations/journal.md.");

    // A proxy or a restricted user may refuse a query that the plugin does not need.
    private Finding Try(JournalQuestion question, Func<Finding> ask, Finding? known = null)
    {
        try
        {
            return ask();
        }
        catch (Exception e) when (e is DbException or IOException or UnauthorizedAccessException && Database.IsOpen)
        {
            return known ?? Finding.Unchecked(question, $"The check has failed: {e.Message}");
        }
    }
}
