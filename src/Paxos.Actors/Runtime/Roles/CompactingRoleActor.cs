using Akka.Event;
using Akka.Persistence;
using Paxos.Actors.Wire;
using Paxos.Protocol;

namespace Paxos.Actors.Roles;

/// <summary>Hosts a role that writes its whole state again from time to time, and then deletes its earlier records.</summary>
internal abstract class CompactingRoleActor(NodeContext node, string persistenceId) : RoleActor(node, persistenceId)
{
    private const ulong RecordsOfLastEvent = 256;

    private ulong keptFrom;
    private bool isDeleting;

    /// <summary>The number of records that a restart would need.</summary>
    protected ulong KeptRecords => NextRecord - Math.Max(keptFrom, KeptFrom);

    protected abstract void On(object message);

    /// <summary>Deletes the earlier records. The durable records from this one on must have the whole state.</summary>
    protected void KeepFrom(ulong record) => Write(new JournalKept(keptFrom = record));

    /// <summary>For a role whose last event is its whole state. Call it when that event is durable.</summary>
    /// <param name="isUrgent">False: the earlier records stay until there are many.</param>
    protected void KeepLastEvent(bool isUrgent = false)
    {
        if (isUrgent || KeptRecords >= RecordsOfLastEvent)
            KeepFrom((ulong)LastSequenceNr);
    }

    // If a deletion is skipped or fails, the next one covers its records.
    protected override void Noted(Event @event)
    {
        if (@event is not JournalKept kept || isDeleting)
            return;
        isDeleting = true;
        DeleteMessages((long)kept.First - 1);
    }

    protected sealed override void Handle(object message)
    {
        if (message is DeleteMessagesFailure failure)
            Log.Warning("Old records of {0} could not be deleted. They are deleted later. {1}", PersistenceId, failure.Cause.Message);
        if (message is DeleteMessagesSuccess or DeleteMessagesFailure)
            isDeleting = false;
        else
            On(message);
    }
}
