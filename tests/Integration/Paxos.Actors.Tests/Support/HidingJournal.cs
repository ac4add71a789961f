using Akka.Actor;
using Akka.Persistence;
using Akka.Persistence.Journal;

namespace Paxos.Actors.Tests;

/// <summary>
/// A journal in memory that omits records from one replay, as a plugin does that reads in several queries while records are deleted.
/// </summary>
public sealed class HidingJournal : MemoryJournal
{
    private const string Path = "akka.persistence.journal.hiding";

    public const string Settings = $"""
        {Path}.class = "Paxos.Actors.Tests.HidingJournal, Paxos.Actors.Tests"
        paxos.journal-plugin = "{Path}"
        """;

    private Hide? next;
    private IActorRef asker = ActorRefs.Nobody;

    // Completes when the replay has passed the hidden records. "of" is the end of the actor's persistence id.
    public static Task HideOnceAsync(ActorSystem system, string of, long first, long last) =>
        Persistence.Instance.Apply(system).JournalFor(Path).Ask<Hidden>(new Hide(of, first, last));

    public override Task ReplayMessagesAsync(
        IActorContext context, string persistenceId, long fromSequenceNr, long toSequenceNr, long max, Action<IPersistentRepresentation> recoveryCallback)
    {
        var hide = next is not null && persistenceId.EndsWith(next.Of, StringComparison.Ordinal) ? Interlocked.Exchange(ref next, null) : null;
        return base.ReplayMessagesAsync(context, persistenceId, fromSequenceNr, toSequenceNr, max, record =>
        {
            if (hide is null || record.SequenceNr < hide.First || record.SequenceNr > hide.Last)
                recoveryCallback(record);
            else if (record.SequenceNr == hide.Last)
                asker.Tell(new Hidden());
        });
    }

    protected override bool ReceivePluginInternal(object message)
    {
        if (message is not Hide hide)
            return base.ReceivePluginInternal(message);
        (asker, next) = (Sender, hide);
        return true;
    }

    private sealed record Hide(string Of, long First, long Last) : INoSerializationVerificationNeeded;

    private sealed record Hidden : INoSerializationVerificationNeeded;
}
