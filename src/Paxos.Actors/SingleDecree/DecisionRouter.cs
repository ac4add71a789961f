using Akka.Actor;
using Paxos.Actors.Decisions;
using Paxos.Actors.Members;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>Passes each message of the decisions to the roles that need it. It runs in the turns of <see cref="RoleSupervisor"/>.</summary>
/// <remarks>
/// Invariant: requests for votes, the seal of an epoch, and requests for a copy of the votes all pass this one mailbox. So the acceptor
/// gets a request for a copy after every vote that the <see cref="VoteGate"/> has admitted, and the copy misses none.
/// </remarks>
/// <param name="onProgress">Called when further roles may be able to start.</param>
internal sealed class DecisionRouter(
    GroupContext group, DecisionRoles roles, VoteGate gate, KnownValues known, IActorContext context, Action onProgress)
{
    private const long MaxHeldBytes = 16 * 1024 * 1024;

    private readonly HeldRequests held = new(Math.Min(group.Node.Settings.Buffers.DecisionsOpen / 2, MaxHeldBytes));
    private readonly CallActors calls = new(group, context);

    // All configurations from the log, in order, because EpochsActor needs each one after a restart.
    private readonly List<ConfigurationInForce> configurations = [];

    /// <summary>Returns true for an acceptor's reply. It needs no gate, so the endpoint gives it straight to the proposer.</summary>
    public static bool IsOnlyForProposer(Message message) => message is Promise or Accepted or Nack or Report;

    public void OnStarted(SupervisedRole role)
    {
        if (role == roles.Epochs)
            configurations.ForEach(each => role.Tell(each, context.Self));
    }

    public void OnStopped(SupervisedRole role)
    {
        // The node must not vote until this role has read its journal again.
        if (role == roles.Epochs)
            Route(new VotesIn(0));
        if (role == roles.Learner)
            calls.Waits?.Tell(WaitsActor.ReadAgain);
    }

    public void Route(object message)
    {
        switch (message)
        {
            case Delivery delivery:
                OnDelivery(delivery);
                break;
            case Call call:
                OnCall(call);
                break;
            case CallWithdrawn:
                roles.Proposer?.Child?.Tell(message);
                break;
            case Relayed relayed:
                OnRelayed(relayed);
                break;
            case ValuesWait or StoreAnnounced or StoreIsOlder:
            case TakeInstances { By: Role.Learner } or RenewRecords { Of.Role: RoleNames.Learner }:
                roles.Learner?.Child?.Forward(message);
                break;
            case TakeInstances or RenewRecords:
                roles.Acceptor?.Child?.Forward(message);
                break;
            case VotesIn { Epoch: 0 }:
                gate.Close();
                break;
            case VotesIn opened:
                gate.Open(opened.Epoch, opened.HasStore);
                OnProgress();
                break;
            case Imported:
                gate.OnImported();
                OnProgress();
                break;
            case ConfigurationInForce next when next.Configuration.Epoch > group.Configuration.Epoch:
                OnConfiguration(next);
                break;
            case Fatal or ChangeCall:
                context.Parent.Forward(message);
                break;
            default:
                calls.On(message);
                break;
        }
    }

    private void OnCall(Call call)
    {
        if (call.IsForProposer && roles.Proposer?.Child is { } proposer)
            proposer.Forward(call);
        else if (call.IsForProposer)
            context.Sender.Tell(new CallEnded(call.Id, Unavailable(call), IsFromProposer: true));
        var proposesAndVotes = call.IsForProposer && roles.Epochs is not null;
        if (group.Node.Settings.Self.Roles.HasFlag(NodeRoles.Learner) && !proposesAndVotes)
            calls.On(call);
    }

    private void OnDelivery(Delivery delivery)
    {
        switch (delivery.Message)
        {
            case var request when VoteGate.EpochOf(request) is { } epoch:
                OnRequest(delivery, epoch);
                break;
            case ListNames list:
                OnRequest(delivery, list.Epoch);
                break;
            case Learn:
                TryAnswer(delivery);
                break;
            case Chosen chosen:
                if (roles.Learner is not null)
                    known.Offer(new ChosenRow(delivery.Name, chosen.Value));
                roles.Proposer?.Child?.Tell(delivery);
                roles.Acceptor?.Child?.Tell(delivery);
                calls.Inquiries?.Tell(delivery);
                calls.Waits?.Tell(delivery);
                break;
            case Retired:
                roles.Proposer?.Child?.Tell(delivery);
                calls.Inquiries?.Tell(delivery);
                break;
            case FetchRows or Rows or StoreRange:
                roles.Learner?.Child?.Tell(delivery);
                break;
            case Copy or Copies:
                roles.Epochs?.Tell(delivery, context.Self);
                break;
            case NamesListed or RangeStored:
                calls.TellErrands(delivery);
                calls.Waits?.Tell(delivery);
                break;
        }
    }

    private void OnRequest(Delivery request, uint epoch)
    {
        var verdict = gate.Judge(epoch, group.Configuration.VoterEpoch);
        var votesNow = verdict == VoteVerdict.Vote && roles.Acceptor?.Child is not null;
        if (!votesNow && TryAnswer(request))
            return;
        if (verdict == VoteVerdict.Vote)
            roles.Acceptor?.Tell(request, context.Self);
        else if (verdict == VoteVerdict.Hold && roles.Learner is not null)
            held.Add(request);
    }

    // A chosen value or a retired range is no vote, so it is a valid answer in every epoch.
    private bool TryAnswer(Delivery request)
    {
        if (request.Message is not DecisionMessage || !gate.IsStoreChecked || known.TryAnswer(request.Name) is not { } answer)
            return false;
        group.Send(request.From, request.Name, answer);
        return true;
    }

    // A role that is down misses these messages. That is harmless, because a node that copies votes repeats its requests.
    private void OnRelayed(Relayed relayed)
    {
        if (relayed.Told is RowsMarked)
            calls.Waits?.Tell(relayed);
        switch (relayed.Told)
        {
            // The node counts for a retirement only in an epoch that it has not sealed, because each later copy then has the range.
            case RangeMarked marked:
                SendToMember(marked.Asker, new RangeStored(marked.Id, gate.VotingEpoch));
                break;
            case RowsMarked when !gate.IsStoreChecked:
                gate.OnStoreChecked();
                OnProgress();
                break;
            case PageWanted page when !gate.HasOldRecords:
                gate.AssertClosedBelow(page.Epoch);
                roles.Acceptor?.Child?.Tell(relayed);
                break;
            case RowsMarked or CopiesArrived:
                roles.Acceptor?.Child?.Tell(relayed);
                break;
            case InstancesTaken:
                roles.Learner?.Child?.Tell(relayed);
                break;
            case InstancesRead or RowsTaken:
                roles.Epochs?.Child?.Tell(relayed);
                break;
            case Abandoned when gate.VotingEpoch != 0:
            case ReadWanted:
                context.Parent.Tell(relayed);
                break;
        }
    }

    private void SendToMember(NodeId to, Message message)
    {
        if (to == group.Node.Self.Id)
            OnDelivery(new Delivery(to, "", message));
        else
            group.Send(to, "", message);
    }

    private void OnConfiguration(ConfigurationInForce next)
    {
        group.Adopt(next.Configuration);
        configurations.Add(next);
        calls.TellErrands(next);
        foreach (var role in (SupervisedRole?[])[roles.Proposer, roles.Learner, roles.Epochs])
            role?.Child?.Tell(next);
        OnProgress();
    }

    private void OnProgress()
    {
        onProgress();
        if (gate.VotingEpoch != 0)
            held.TakeAll().ForEach(OnDelivery);
    }

    private static Decision.Failed Unavailable(Call call) => new(
        call.Request.Name,
        Decision.Failure.NoQuorum,
        "Nothing was proposed, because this node's proposer failed. It starts again in a moment. The node's log file says what failed.");
}
