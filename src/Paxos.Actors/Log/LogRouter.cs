using Akka.Actor;
using Paxos.Actors.Node;
using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>
/// Puts a message straight into the mailbox of its role, on the sender's thread. The <see cref="LogSupervisor"/> gets the messages for the
/// clients. The learner sends through the supervisor, so that its messages stay behind the configurations that it reports.
/// </summary>
/// <remarks>Invariant: the messages from one role of a node to another keep their order, because they all take the same way.</remarks>
internal sealed class LogRouter
{
    private readonly Dictionary<Role, IActorRef> roles = [];

    /// <summary>The supervisor holds it while it starts roles, because the first one may send to the last one at once.</summary>
    public Lock Gate { get; } = new();

    /// <summary>True if the message goes to the learner's actor with either protocol, and no role of the protocol sees it.</summary>
    public static bool IsAboutReplica(Message message) => message is StateDigest or StateWanted or StateOffered or AcceptResults;

    /// <param name="actor">Nobody: the role has stopped, and its messages are dropped.</param>
    public void Set(Role role, IActorRef actor)
    {
        lock (Gate)
            roles[role] = actor;
    }

    public void Deliver(LogContext log, Delivery delivery, IActorRef supervisor)
    {
        // GroupLife needs LogIsRead too. The learner gets it directly, because later messages of the store must not overtake it.
        if (delivery.Message is LogIsRead && TryDeliver(log, delivery))
            supervisor.Tell(new AlreadyDelivered(delivery));
        else if (!TryDeliver(log, delivery))
            supervisor.Tell(delivery);
    }

    /// <summary>Returns false if the message is for the clients, or if the roles have not started yet.</summary>
    public bool TryDeliver(LogContext log, Delivery delivery)
    {
        lock (Gate)
        {
            if (!roles.TryGetValue(Role.Learner, out var learner))
                return false;
            var (message, isOwn) = (delivery.Message, delivery.From == log.Group.Node.Self.Id);
            if ((IsAboutReplica(message) ? Role.Learner : log.Protocol.ReceiverOf(message, isOwn, log.Votes)) is not { } role)
                return false;
            if (log.Protocol.ChosenIn(message) is { } chosen)
                log.Board.Readiness.OnChosen(chosen, isFromPeer: !isOwn);
            if (log.ServesSnapshot && (message is Fetch fetch ? fetch.From - 1 : log.Protocol.HeldThrough(message)) is { } reached)
                learner.Tell(new PeerReached(delivery.From, reached));
            if (roles.GetValueOrDefault(role) is { } actor
                && (role != log.Protocol.Storing || actor.IsNobody() || log.Intake.Admits(delivery)))
                actor.Tell(delivery);
            return true;
        }
    }

    /// <summary>Tells the supervisor about a message that its role has got already.</summary>
    public sealed record AlreadyDelivered(Delivery Delivery) : INoSerializationVerificationNeeded;
}
