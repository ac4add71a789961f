using Akka.Persistence;
using Paxos.Actors.Wire;

namespace Paxos.Actors.Roles;

/// <summary>Deletes the old records of an actor that writes its whole state again from time to time.</summary>
internal sealed class JournalCompaction(JournaledActor actor)
{
    private const ulong RecordsOfLastEvent = 256;

    private ulong keptFrom;
    private bool isDeleting;

    /// <summary>The number of records that a restart would read.</summary>
    public ulong KeptRecords => actor.NextRecord - Math.Max(keptFrom, actor.KeptFrom);

    /// <summary>Deletes the records before this one. The durable records from this one on must have the whole state.</summary>
    /// <remarks>A marker is written first, so that a recovery does not take the deleted records for lost ones.</remarks>
    public void KeepFrom(ulong record) => actor.Write(new JournalKept(keptFrom = record), onDurable: _ => DeleteBefore(record));

    /// <summary>Compacts the journal of an actor whose last event is its whole state. Call it when that event is durable.</summary>
    /// <param name="isUrgent">If false, the earlier records stay until there are many.</param>
    public void KeepLastEvent(bool isUrgent = false)
    {
        if (isUrgent || KeptRecords >= RecordsOfLastEvent)
            KeepFrom((ulong)actor.LastSequenceNr);
    }

    /// <param name="answer">The journal's <see cref="DeleteMessagesSuccess"/> or <see cref="DeleteMessagesFailure"/>.</param>
    public void OnDeletionEnded(object answer)
    {
        actor.OnDeletionEnded((answer as DeleteMessagesFailure)?.Cause);
        isDeleting = false;
    }

    // If a deletion is skipped or fails, the next one covers its records.
    private void DeleteBefore(ulong record)
    {
        if (isDeleting)
            return;
        isDeleting = true;
        actor.DeleteMessages((long)record - 1);
    }
}
