using static Paxos.Actors.Storage.JournalQuestion;

namespace Paxos.Actors.Storage;

/// <summary>
/// Gets the answers to the five questions from a database, again and again, and renews the plugin's pool if that may be stale. Any thread
/// may use it.
/// </summary>
/// <remarks>The node gives each plugin an isolation level without dirty reads, so <see cref="ReadsCommitted"/> needs no query.</remarks>
/// <param name="database">The check owns this connection.</param>
internal abstract class DatabaseCheck(JournalDatabase database) : IDisposable
{
    private readonly Lock gate = new();
    private bool isPoolSuspect;

    // True if the last look has failed although its connection was open.
    private bool hasQueryFailed;
    private volatile bool isDisposed;

    // Null until the plugin has got its connection string.
    private string? ownPool;

    // Null until the database has answered.
    private IReadOnlyList<Finding>? last;

    public JournalDatabase Database => database;

    /// <summary>Names the journal in messages.</summary>
    public virtual string Name => database.Name + database.TableNote;

    /// <summary>The connection string with the settings that the plugin needs.</summary>
    public virtual string PluginConnectionString => database.ConnectionString;

    /// <summary>The connection string that the plugin must use. The app does not share its pool.</summary>
    public string OwnPoolConnectionString => ownPool ??= OwnPool.ConnectionString(database, PluginConnectionString);

    /// <summary>True if the first look may create the table, because the node has no records in the database yet.</summary>
    public bool MayCreateTable { get; init; }

    /// <summary>True if the node has to create the table, and not the plugin.</summary>
    public bool IsManaged { get; init; }

    protected bool IsDisposed => isDisposed;

    protected bool IsFirstLook => last is null;

    protected virtual int TimeoutSeconds => 5;

    /// <summary>Returns the answers of a database that has never answered this process.</summary>
    public IReadOnlyList<Finding> Unavailable(Exception cause) =>
    [
        Finding.Yes(ReadsCommitted),
        .. Enum.GetValues<JournalQuestion>().Except([ReadsCommitted]).Select(question => new Finding(
            question, JournalAnswer.Unknown, Flaw.Unreached,
            $"The journal {Name} was unavailable when the node started ({cause.Message.ReplaceLineEndings(" ").TrimEnd('.')}). This node "
            + "does not vote until it has checked the journal. Check the database.")),
    ];

    /// <summary>Asks the database. If the connection is broken, opens another one.</summary>
    /// <exception cref="Exception">The database does not answer. Each driver has its own exceptions.</exception>
    public IReadOnlyList<Finding> Examine()
    {
        lock (gate)
        {
            ObjectDisposedException.ThrowIf(isDisposed, this);
            database.TimeoutSeconds = TimeoutSeconds;
            try
            {
                return last = Ask();
            }
            catch
            {
                hasQueryFailed = database.IsOpen;
                database.Dispose();
                throw;
            }
        }
    }

    /// <summary>Like <see cref="Examine"/>, but a database that does not answer is a finding. It also renews a stale pool.</summary>
    public IReadOnlyList<Finding> Look()
    {
        using var untraced = Untraced.Begin();
        hasQueryFailed = false;
        try
        {
            if (Interlocked.Exchange(ref isPoolSuspect, false))
                database.ClearPool(OwnPoolConnectionString);
            var findings = Examine();
            if (findings.Any(finding => finding.Flaw == Flaw.ReadOnly))
                SuspectPool();
            return findings;
        }
        // A proxy or a restricted user may refuse a query for ever, so this must not keep the node from voting.
        catch (Exception e) when (last is null && hasQueryFailed)
        {
            return Finding.AllUncheckedBut($"The check has failed: {e.Message}", Finding.Yes(ReadsCommitted));
        }
        catch (Exception e)
        {
            return last is null ? Unavailable(e) : LastWith(Finding.No(TakesWrites, Flaw.NoAnswer,
                $"The journal {Name} does not answer ({e.Message.ReplaceLineEndings(" ").TrimEnd('.')}). This node votes only while "
                + "its writes succeed. Check the database."));
        }
    }

    /// <summary>
    /// The next look drops the plugin's pooled connections, because after a failover they may lead to a read-only server.
    /// </summary>
    public void SuspectPool() => Volatile.Write(ref isPoolSuspect, true);

    public virtual void Dispose()
    {
        isDisposed = true;
        lock (gate)
            database.Dispose();
        ClearOwnPool();
    }

    protected abstract IReadOnlyList<Finding> Ask();

    /// <summary>Returns the last answers, with another one about writes.</summary>
    protected List<Finding> LastWith(Finding writes) => [.. last!.Where(finding => finding.Question != TakesWrites), writes];

    // Nobody else uses that pool, and it would keep its minimum of connections until the process ends.
    private void ClearOwnPool()
    {
        if (Interlocked.Exchange(ref ownPool, null) is not { } pool || pool == database.ConnectionString)
            return;
        try
        {
            database.ClearPool(pool);
        }
        catch (Exception)
        {
            // linq2db has asked a server that has never answered, so the pool is empty. Each driver has its own exceptions.
        }
    }
}
