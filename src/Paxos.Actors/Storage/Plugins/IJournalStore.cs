namespace Paxos.Actors.Storage;

/// <summary>Reads the records of a journal. It is not thread-safe.</summary>
internal interface IJournalReader : IDisposable
{
    /// <summary>Returns the actors that have ever written a record, sorted.</summary>
    IReadOnlyList<string> PersistenceIds();

    /// <summary>Returns 0 if the actor has never written a record. Deleted records count.</summary>
    long HighestSequenceNumber(string persistenceId);

    IEnumerable<JournalRow> Read(string persistenceId, long from, long to, long limit);
}

/// <summary>The files of a <see cref="BatchingJournal{TStore}"/>. Each change is atomic, and durable when its method returns.</summary>
internal interface IJournalStore : IJournalReader
{
    /// <summary>Returns a file that was deleted or replaced while the store is open, or null.</summary>
    string? FindLostFile();

    void Insert(List<PendingWrite> writes);

    /// <summary>Deletes the oldest records up to <paramref name="to"/>. Their numbers are never used again.</summary>
    /// <returns>True if there are more records to delete.</returns>
    bool DeleteSome(string persistenceId, long to);

    /// <summary>Returns true if one row has caused the failure, so the other writes of the commit may succeed without it.</summary>
    bool IsRefusal(Exception failure);

    /// <summary>Returns false if the store must be closed and opened again after this failure.</summary>
    bool TryGoOn(Exception failure);
}
