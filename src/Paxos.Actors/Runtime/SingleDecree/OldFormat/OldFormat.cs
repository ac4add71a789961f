using Akka.Actor;
using Paxos.Actors.Members;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>The node needs its store, or has imported all records of the old format.</summary>
internal sealed record OldFormatProgress(bool IsImported) : INoSerializationVerificationNeeded;

/// <summary>
/// Routes messages to the actors of the old format. Below log rules 8, each name has an acceptor and a journal of its own. They
/// serve the epochs without <see cref="Configuration.HasStore"/>, until <see cref="ImportActor"/> has moved their contents.
/// </summary>
/// <remarks>Invariant: in an epoch with a store, the node sends no vote and no page before the import has ended.</remarks>
internal sealed class OldFormat(GroupContext group, KnownValues known, IActorContext context)
{
    public const string ActorName = "old-format";

    private readonly IActorRef roles = context.ActorOf(OldFormatSupervisor.Props(group, known), ActorName);
    private readonly Dictionary<NodeId, Relayed> pages = [];
    private uint votingEpoch;

    public bool NeedsStore { get; private set; }

    /// <summary>Passes on what concerns the old format. Returns true if no other role may get the message.</summary>
    public bool Takes(object message, IActorRef sender, bool isAcceptor)
    {
        switch (message)
        {
            case Delivery delivery:
                return Takes(delivery, isAcceptor);
            case Call call when !group.Configuration.HasStore:
                OnCall(call, sender, isAcceptor);
                return false;
            case VotesIn votes:
                votingEpoch = votes.HasStore ? 0 : votes.Epoch;
                roles.Tell(new VotesIn(votingEpoch));
                if (votes.HasStore)
                    Finish();
                return false;
            case Relayed { Told: PageWanted { HasStore: true } page } wanted:
                pages[page.To] = wanted;
                Finish();
                return true;
            case Relayed { Told: PageWanted or CopiesArrived { HasStore: false } } or CollectNames:
                roles.Tell(message, sender);
                return true;
            case ConfigurationInForce next when next.Configuration.Epoch > group.Configuration.Epoch:
                roles.Tell(message);
                return false;
            case ChangeCall:
                context.Parent.Tell(message);
                return true;
            case OldFormatProgress progress:
                NeedsStore = true;
                if (progress.IsImported)
                    End();
                return false;
            default:
                return false;
        }
    }

    private bool Takes(Delivery delivery, bool isAcceptor)
    {
        switch (delivery.Message)
        {
            case Copies:
                roles.Tell(delivery);
                return false;
            case ListNames list when list.Epoch == votingEpoch && votingEpoch != 0:
                roles.Tell(delivery);
                return true;
            case Prepare or Accept or Query when isAcceptor && (votingEpoch != 0 || !group.Configuration.HasStore):
                roles.Tell(new ForInstance(RoleNames.Acceptor, delivery.Name, delivery));
                return VoteGate.Admit(delivery.Message, votingEpoch) is not Learn;
            case Learn or Chosen when !group.Configuration.HasStore:
                roles.Tell(new ForInstance(isAcceptor ? RoleNames.Acceptor : RoleNames.Learner, delivery.Name, delivery));
                return false;
            default:
                return false;
        }
    }

    // If this node has no proposer or no acceptor, its learner is asked too. It may know the decision, and needs no quorum.
    private void OnCall(Call call, IActorRef sender, bool isAcceptor)
    {
        var (own, name) = (group.Node.Settings.Self.Roles, call.Request.Name);
        if (call.IsForProposer && isAcceptor)
            return;
        if (own.HasFlag(NodeRoles.Learner))
            roles.Tell(new ForInstance(RoleNames.Learner, name, call), sender);
        if (isAcceptor)
            roles.Tell(new ForInstance(RoleNames.Acceptor, name, new Delivery(group.Node.Self.Id, name, new Learn())));
    }

    private void Finish()
    {
        Assertion.Holds(votingEpoch == 0, Assertion.ChosenStaysChosen, "The last pass of the import begins while the old acceptors vote.");
        roles.Tell(FinishImport.Instance);
    }

    private void End()
    {
        Assertion.Holds(votingEpoch == 0, Assertion.ChosenStaysChosen, "The import has ended while the old acceptors vote.");
        // Not Stop, because the requests in its mailbox must get their answers.
        roles.Tell(PoisonPill.Instance);
        foreach (var page in pages.Values)
            context.Self.Tell(page);
    }
}
