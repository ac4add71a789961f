using Akka.Persistence;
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

    protected abstract void Handle(object message);

    protected Effects Effects { get; } = new();

    protected void CarryOut(IHost host)
    {
        outbox.Add(Effects, host);
        Effects.Clear();
    }

    /// <summary>Writes an event of the host. The <see cref="Effects"/> that are not carried out yet wait until it is durable.</summary>
    protected void WriteFirst(Event @event, IHost host)
    {
        var first = new Effects();
        first.Persist(@event);
        outbox.Add(first, host);
    }

    protected sealed override void Written(Event @event)
    {
        // The host has written a JournalKept, so no effect of the role waits for it.
        if (@event is not JournalKept)
            outbox.Persisted();
        Noted(@event);
    }

    /// <summary>The event is durable, and the messages that waited for it are sent.</summary>
    protected virtual void Noted(Event @event) { }

    protected sealed override void OnCommand(object message)
    {
        if (message is DeleteMessagesSuccess or DeleteMessagesFailure)
            OnDeletionEnded((message as DeleteMessagesFailure)?.Cause);
        Handle(message);
    }
}
