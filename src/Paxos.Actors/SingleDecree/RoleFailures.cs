using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Protocol;

namespace Paxos.Actors.SingleDecree;

/// <summary>Decides what happens to a child of <see cref="RoleSupervisor"/> that throws.</summary>
internal sealed class RoleFailures(KnownValues known, ILoggingAdapter log) : OneForOneStrategy(_ => Directive.Stop)
{
    protected override Directive Handle(IActorRef child, Exception exception)
    {
        if (child.Path.Name is not (RoleNames.Proposer or RoleNames.Acceptor or RoleNames.Learner or RoleNames.Epochs or RoleNames.Import))
        {
            // An actor for one list or one retirement has no name, and ends its call when it stops.
            return child.Path.Name.StartsWith('$') ? Directive.Stop
                : exception is ActorInitializationException ? Directive.Escalate
                : Directive.Restart;
        }
        // The state of a failed role may be ahead of its journal, so a new actor reads the journal.
        if (exception is RewriteNeededException)
            log.Info("The {0} waits until the store is rewritten.", child.Path.Name);
        else if (exception is not InvariantException || !known.ReportIfFatal(exception))
            log.Error(exception, "A role failed and starts again from its journal.");
        return Directive.Stop;
    }
}
