using Akka.Persistence;
using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>Finds the journal records that a role no longer needs, and deletes them in parts.</summary>
internal sealed class JournalTrimming(ILogProtocol protocol, JournaledActor actor)
{
    // A deletion blocks writes to the journal.
    private const ulong MaxDeleted = 10_000;

    private readonly JournalRecords records = new(protocol);
    private ulong keptFrom;
    private ulong deletedThrough;
    private bool isDeleting;

    public void Add(ulong number, Event @event) => records.Add(number, @event);

    /// <summary>Call this when the actor has read its records.</summary>
    public void Start()
    {
        deletedThrough = actor.FirstRecord > 0 ? actor.FirstRecord - 1 : 0;
        Keep(actor.KeptFrom);
    }

    /// <summary>If this is not null, it must be written to the journal before records are deleted.</summary>
    public ulong? ToKeepFrom => records.Needed > keptFrom ? records.Needed : null;

    public void Keep(ulong from)
    {
        keptFrom = Math.Max(keptFrom, from);
        Delete();
    }

    /// <summary>Goes on with the next part. After a failure, the next trimming deletes these records too.</summary>
    /// <param name="answer">The journal's <see cref="DeleteMessagesSuccess"/> or <see cref="DeleteMessagesFailure"/>.</param>
    public void OnDeletionEnded(object answer)
    {
        isDeleting = false;
        if (answer is not DeleteMessagesSuccess success)
            return;
        deletedThrough = (ulong)success.ToSequenceNr;
        Delete();
    }

    private void Delete()
    {
        if (isDeleting || deletedThrough + 1 >= keptFrom)
            return;
        isDeleting = true;
        actor.DeleteMessages((long)Math.Min(keptFrom - 1, deletedThrough + MaxDeleted));
    }
}
