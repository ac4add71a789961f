namespace Paxos.Actors.Storage;

/// <summary>The part of a node's journal that one instance of a role reads and writes. Create it before the role begins to read.</summary>
internal sealed class RoleJournal
{
    private readonly NodeJournal journal;
    private readonly string persistenceId;

    // The last record that was confirmed before the role began to read.
    private readonly JournalEnd? confirmed;

    /// <param name="isOfLog">True if the role's records go with those of the logs.</param>
    public RoleJournal(NodeJournal journal, string persistenceId, bool isOfLog)
    {
        (this.journal, this.persistenceId) = (journal, persistenceId);
        (Plugin, Name) = (isOfLog ? journal.OfLogs : null) ?? (journal.Plugin, journal.Name);
        confirmed = Ends?.Of(persistenceId);
    }

    /// <inheritdoc cref="NodeJournal.Plugin"/>
    public string Plugin { get; }

    /// <inheritdoc cref="NodeJournal.Name"/>
    public string Name { get; }

    /// <inheritdoc cref="NodeJournal.WhyNoWrites"/>
    public string? WhyNoWrites => journal.WhyNoWrites;

    // Segments record their end themselves.
    private bool IsInSegments => Plugin != journal.Plugin;

    private JournalEnds? Ends => IsInSegments ? null : journal.Ends;

    /// <summary>Returns the confirmed records that the role has not found, or null.</summary>
    /// <param name="last">The number of the last record that the role has read.</param>
    public LostRecords? FindLoss(long last) =>
        last < confirmed?.Number ? LostRecords.Of(Name, confirmed)
        : journal.HasLost(persistenceId, last) ? new LostRecords(Evidence.FailedWrite, Name, Found: (ulong)last) { Subject = persistenceId }
        : null;

    /// <summary>Called when the role has read all its records, and none is missing.</summary>
    public void OnRecovered(long last) => Ends?.OnRecovered(new JournalEnd(persistenceId, last));

    /// <inheritdoc cref="EventCount.TryBeginWrite"/>
    public bool TryBeginWrite() => journal.Events.TryBeginWrite();

    /// <summary>Called before the role may delete its records below this number.</summary>
    public void KeepFrom(ulong number) => Ends?.KeepFrom(persistenceId, number);

    /// <summary>Called after the journal has confirmed the record, before anybody hears of it.</summary>
    public void OnConfirmed(long number)
    {
        journal.Events.Increment();
        if (!IsInSegments)
            journal.OnConfirmed(new JournalEnd(persistenceId, number));
    }

    /// <param name="durable">The number of the role's last record that the journal has confirmed.</param>
    public void OnWriteFailed(long durable) => journal.OnWriteFailed(persistenceId, durable);
}
