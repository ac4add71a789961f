using Akka.Actor;
using Akka.Persistence;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Protocol;

namespace Paxos.Actors.Roles;

/// <summary>
/// Hosts a role of the core. During a write, the role's state is ahead of the journal, so its messages wait. Each actor creates its own
/// role object, so that it never gets the state of a failed one.
/// </summary>
internal abstract class RoleActor(NodeContext node, string persistenceId) : JournaledActor(node, persistenceId)
{
    private readonly Outbox outbox = new();
    private bool lettingGo;
    private bool hasDeletionMetDamage;

    protected abstract void Handle(object message);

    protected Effects Effects { get; } = new();

    protected void CarryOut(IHost host)
    {
        outbox.Add(Effects, host);
        Effects.Clear();
    }

    protected sealed override void Written(Event @event)
    {
        // The host has written a JournalKept, so no effect of the role waits for it.
        for (var events = @event switch { JournalKept => 0, AcceptorBatch batch => batch.Events.Count, _ => 1 }; events > 0; events--)
            outbox.Persisted();
        Noted(@event);
        LetGoWhenIdle();
    }

    /// <summary>The event is durable, and the messages that waited for it are sent.</summary>
    protected virtual void Noted(Event @event) { }

    protected sealed override void OnCommand(object message)
    {
        if (message is LetGo)
        {
            lettingGo = true;
            LetGoWhenIdle();
        }
        else
        {
            if (message is DeleteMessagesSuccess or DeleteMessagesFailure)
                OnDeletionEnded((message as DeleteMessagesFailure)?.Cause);
            Handle(message);
        }
    }

    // No retry cures damage, so the journal would grow for ever.
    private void OnDeletionEnded(Exception? failure)
    {
        var isDamage = StorageFault.IsDamage(failure);
        if (isDamage && hasDeletionMetDamage)
        {
            Context.Parent.Tell(new Damaged(
                $"The journal {JournalName} is damaged: {failure!.Message.TrimEnd('.')}. Two deletions of old records of {PersistenceId} "
                + $"have found this. The node may not know what it promised. {StorageFault.WayBack("the journal")}"));
        }
        // An open circuit breaker fails the deletions in between for another reason.
        hasDeletionMetDamage = failure is not null && (hasDeletionMetDamage || isDamage);
    }

    private void LetGoWhenIdle()
    {
        if (lettingGo && !outbox.IsWaiting)
            Context.Stop(Self);
    }
}
