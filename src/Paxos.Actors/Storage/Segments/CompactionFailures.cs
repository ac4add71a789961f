namespace Paxos.Actors.Storage;

/// <summary>The disk refuses to read a record.</summary>
internal sealed class UnreadableRecordException(string message, Exception inner) : IOException(message, inner);

/// <summary>Tells a record that is lost from a failure that a retry of the compaction may cure.</summary>
internal sealed class CompactionFailures
{
    private const int MaxReads = 3;

    private int reads;
    private ulong recordsAtLastRead;

    public static bool IsOfRecord(Exception failure) => failure is UnreadableRecordException || StorageFault.IsDamage(failure);

    /// <summary>Counts a failure, and returns true if the record is lost.</summary>
    /// <param name="records">The number of records that the journal has ever written.</param>
    public bool IsFinal(Exception failure, ulong records)
    {
        // If nothing was written since the last read, the whole disk may be away for a while, and the journal does not grow.
        if (!IsOfRecord(failure) || (failure is UnreadableRecordException && reads > 0 && records == recordsAtLastRead))
            return false;
        recordsAtLastRead = records;
        return ++reads >= MaxReads;
    }

    /// <summary>Called when the compaction has made progress.</summary>
    public void Clear() => reads = 0;
}
