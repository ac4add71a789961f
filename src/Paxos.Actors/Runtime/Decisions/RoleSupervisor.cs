using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Decisions;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.Remoting;

namespace Paxos.Actors.SingleDecree;

/// <summary>Runs the proposer, the acceptor and the learner of this node's decisions, and routes their messages.</summary>
/// <remarks>
/// Invariant: the acceptor gets a request only while the node votes in its epoch. The request for a page takes the same way after the
/// seal, so the page has all votes.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "PostStop closes the store, when all roles have stopped.")]
internal sealed class RoleSupervisor : UntypedActor, IWithTimers
{
    private const long MaxBatchBytes = 1024 * 1024;
    private const int MaxErrandsForRetirement = 256;

    private readonly ILoggingAdapter log = Context.GetLogger();
    private readonly GroupContext group;
    private readonly DataDirectory directory;
    private readonly ChosenStore store;
    private readonly KnownValues known;
    private readonly HeldRequests held;

    // The children that serve one list or one retirement.
    private readonly HashSet<IActorRef> errands = [];

    // All configurations from the log, in order, because EpochsActor needs each one.
    private readonly List<ConfigurationInForce> configurations = [];

    // Null: the node has no records of the old format, or has imported them.
    private OldFormat? old;
    private SupervisedRole? proposer, acceptor, learner, epochs;
    private IActorRef? inquiries, waits;
    private VotesIn votes = new(0);
    private uint lastVotingEpoch;
    private bool isStoreChecked;

    public RoleSupervisor(GroupContext group, DataDirectory directory)
    {
        (this.group, this.directory) = (group, directory);
        var loadedBytes = Settings.Buffers.DecisionsLoaded;
        var batchBytes = Math.Clamp(loadedBytes / 4, 1, MaxBatchBytes);
        var self = Self;
        store = new ChosenStore(directory.StoreFile, group.Node.Self.Incarnation, Math.Min(loadedBytes / 2, ChosenStore.MaxRecentBytes))
        {
            OnDamage = () => self.Tell(ValuesWait.Instance, ActorRefs.NoSender),
        };
        directory.LostStore = () => store.LostFile;
        known = new KnownValues(store, Self, (Settings.MaxLoaded, batchBytes), 2 * Settings.Buffers.DecisionsOpen);
        held = new HeldRequests(Math.Min(Settings.Buffers.DecisionsOpen / 2, 16 * MaxBatchBytes));
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private PaxosSettings Settings => group.Node.Settings;

    private DecisionBoard Board => group.Node.Board.Decisions;

    private KnownValues? Checked => isStoreChecked ? known : null;

    public static Props Props(GroupContext group, DataDirectory directory) =>
        LocalProps.Create(() => new RoleSupervisor(group, directory));

    protected override void PreStart()
    {
        // First, because the children read it.
        Board.PublishRoles(new(Known: null, group.Configuration.HasStore, HasOldRecords: !group.Configuration.HasStore));
        old = group.Configuration.HasStore ? null : new OldFormat(group, known, Context);
        StartRoles();
    }

    protected override void PostStop()
    {
        if (group.Node.Board.LastCopy is { } copy)
            copy.Keep(store, Checked);
        else
            store.Dispose();
    }

    protected override SupervisorStrategy SupervisorStrategy() => new RoleFailures(known, log);

    protected override void OnReceive(object message)
    {
        try
        {
            Route(message);
        }
        catch (InvariantException broken)
        {
            log.Error(broken, "An invariant of the decisions is broken.");
            Context.Parent.Tell(new Damaged($"{broken.Message} This is a bug in Paxos. Keep the node's log file, and restart the node."));
        }
    }

    private void Route(object message)
    {
        if (old?.Takes(message, Sender, isAcceptor: epochs is not null) == true)
            return;
        switch (message)
        {
            case Delivery delivery:
                OnDelivery(delivery);
                break;
            case Call call:
                OnCall(call);
                break;
            case LongCall { Request: Decision.Retire } call when errands.Count >= MaxErrandsForRetirement:
                call.IsTaken = true;
                call.Fail(Decision.Failure.Overloaded, "Nothing was retired, because too many retirements and lists are in progress here.");
                break;
            case LongCall { Request: Decision.Retire retire } call:
                errands.Add(Context.Watch(Context.ActorOf(RetirerActor.Props(group, retire, call))));
                break;
            case CallCanceled { Call.Request: Decision.Retire }:
                TellErrands(message);
                break;
            case LongCall or CallCanceled:
                (waits ??= Context.ActorOf(WaitsActor.Props(group, Context.Parent), nameof(waits))).Tell(message);
                break;
            case CallEnded:
                inquiries?.Tell(message);
                break;
            case Relayed relayed:
                OnRelayed(relayed);
                break;
            case ValuesWait or StoreAnnounced or StoreIsOlder:
            case TakeInstances { By: Role.Learner } or RenewRecords { Of.Role: RoleNames.Learner }:
                learner?.Child?.Forward(message);
                break;
            case TakeInstances or RenewRecords:
                acceptor?.Child?.Forward(message);
                break;
            case VotesIn now:
                OnVotesIn(now);
                break;
            case OldFormatProgress progress:
                old = progress.IsImported ? null : old;
                StartRoles();
                break;
            case ConfigurationInForce next when next.Configuration.Epoch > group.Configuration.Epoch:
                OnConfiguration(next);
                break;
            case FindNames find:
                errands.Add(Context.Watch(Context.ActorOf(NameLister.Props(group, find))));
                break;
            case CollectNames collect:
                collect.Done.TrySetResult(null);
                break;
            case Terminated terminated when !errands.Remove(terminated.ActorRef):
                OnStopped(terminated.ActorRef);
                break;
            // The acceptor cannot read its journal without the index.
            case SupervisedRole down when down == acceptor && store.Damage is not null:
                Timers.StartSingleTimer(down, down, Settings.BackoffMin);
                break;
            case SupervisedRole down:
                Start(down);
                break;
            case Fatal:
                Context.Parent.Forward(message);
                break;
        }
    }

    private void OnVotesIn(VotesIn now)
    {
        if (now.Epoch != 0)
        {
            Holds(now.Epoch >= lastVotingEpoch, "The node votes in an epoch that it has left.");
            Holds(now.HasStore || old is not null, "The node votes in the old format after its import.");
            lastVotingEpoch = now.Epoch;
        }
        votes = now;
        StartRoles();
    }

    private void OnCall(Call call)
    {
        if (call.IsForProposer)
        {
            proposer ??= Start(RoleNames.Proposer, ProposerActor.Props(group));
            if (proposer.Child is { } running)
                running.Forward(call);
            else
                Sender.Tell(new CallEnded(call.Id, Unavailable(call)));
        }
        if (group.Configuration.HasStore && Has(NodeRoles.Learner) && !(call.IsForProposer && epochs is not null))
            (inquiries ??= Context.ActorOf(InquiryActor.Props(group), nameof(inquiries))).Forward(call);
    }

    private void OnDelivery(Delivery delivery)
    {
        switch (delivery.Message)
        {
            case Prepare m:
                OnRequest(delivery, Epoch.Of(m.Ballot));
                break;
            case Accept m:
                OnRequest(delivery, Epoch.Of(m.Ballot));
                break;
            case Query m:
                OnRequest(delivery, Epoch.Of(m.Ballot));
                break;
            case ListNames m:
                OnRequest(delivery, m.Epoch);
                break;
            case Promise or Accepted or Nack or Report:
                proposer?.Child?.Tell(delivery);
                break;
            case Learn:
                TryAnswer(delivery);
                break;
            case Chosen chosen:
                if (learner is not null)
                    known.Offer(new ChosenRow(delivery.Name, chosen.Value));
                proposer?.Child?.Tell(delivery);
                acceptor?.Child?.Tell(delivery);
                inquiries?.Tell(delivery);
                waits?.Tell(delivery);
                break;
            case Retired:
                proposer?.Child?.Tell(delivery);
                inquiries?.Tell(delivery);
                break;
            case FetchRows or Rows or StoreRange:
                learner?.Child?.Tell(delivery);
                break;
            case Copy or Copies:
                epochs?.Tell(delivery, Self);
                break;
            case NamesListed or RangeStored:
                TellErrands(delivery);
                waits?.Tell(delivery);
                break;
        }
    }

    private void OnRequest(Delivery request, uint epoch)
    {
        if (epoch == votes.Epoch && votes.HasStore && old is null && acceptor is not null)
        {
            if (acceptor.Child is not null || !TryAnswer(request))
                acceptor.Tell(request, Self);
        }
        else if (!TryAnswer(request) && learner is not null && epoch >= Math.Max(votes.Epoch, group.Configuration.VoterEpoch))
        {
            held.Add(request);
        }
    }

    // A chosen value or a range is no vote, so it is a valid answer in every epoch.
    private bool TryAnswer(Delivery request)
    {
        if (request.Message is not InstanceMessage || Checked?.TryAnswer(request.Name) is not { } answer)
            return false;
        group.Send(request.From, request.Name, answer);
        return true;
    }

    // The node that moves repeats its requests, so a role that is down may miss them.
    private void OnRelayed(Relayed relayed)
    {
        if (relayed.Told is RowsMarked)
            waits?.Tell(relayed);
        switch (relayed.Told)
        {
            // The seal and the request for a page take the same way, so each later page covers the range.
            case RangeMarked marked:
                SendToMember(marked.Asker, new RangeStored(marked.Id, votes.HasStore && old is null ? votes.Epoch : 0));
                break;
            case RowsMarked when !isStoreChecked:
                isStoreChecked = true;
                StartRoles();
                break;
            case PageWanted { HasStore: true } page:
                Holds(votes.Epoch == 0 || votes.Epoch >= page.Epoch, "A page is read before the seal, and may miss a vote.");
                Holds(old is null, "A page is read before the import has ended, and may miss a vote.");
                acceptor?.Child?.Tell(relayed);
                break;
            case RowsMarked or CopiesArrived { HasStore: true }:
                acceptor?.Child?.Tell(relayed);
                break;
            case InstancesTaken:
                learner?.Child?.Tell(relayed);
                break;
            case InstancesRead or RowsTaken:
                epochs?.Child?.Tell(relayed);
                break;
            case Abandoned when votes.HasStore && old is null:
            case ReadWanted:
                Context.Parent.Tell(relayed);
                break;
        }
    }

    private void TellErrands(object message)
    {
        foreach (var errand in errands)
            errand.Tell(message);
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
        foreach (var child in errands.Concat([proposer?.Child, learner?.Child, epochs?.Child]))
            child?.Tell(next);
        StartRoles();
    }

    private void StartRoles()
    {
        Board.PublishRoles(new(Checked, group.Configuration.HasStore, HasOldRecords: old is not null));
        if (old?.NeedsStore != false || directory.HasStore)
            learner ??= Start(RoleNames.Learner, LearnerActor.Props(group, directory, store, known));
        // The settings or the configuration make a node an acceptor. It stays one until it restarts.
        if (Has(NodeRoles.Acceptor) || group.Configuration.IndexOfVoter(group.Node.Self.Id) >= 0)
            epochs ??= Start(RoleNames.Epochs, EpochsActor.Props(group, directory));
        // The acceptor has dropped what the store holds, so it must not run before the learner has checked the store.
        if (epochs is not null && isStoreChecked && acceptor is null)
            OnReceive(acceptor = new SupervisedRole(RoleNames.Acceptor, AcceptorActor.Props(group, known), Settings));
        if (votes.HasStore)
            held.TakeAll().ForEach(OnDelivery);
    }

    private SupervisedRole Start(string name, Props props) => Start(new SupervisedRole(name, props, Settings));

    private SupervisedRole Start(SupervisedRole role)
    {
        Holds(role != acceptor || isStoreChecked, "The acceptor starts before the learner has checked the store.");
        role.Start(Context);
        if (role.Name == RoleNames.Epochs)
            configurations.ForEach(each => role.Tell(each, Self));
        return role;
    }

    private void OnStopped(IActorRef child)
    {
        var role = Array.Find([proposer, acceptor, learner, epochs], role => child.Equals(role?.Child))!;
        // The node must not vote until this role has read its journal again.
        if (role == epochs)
            OnReceive(new VotesIn(0));
        if (role == learner)
            waits?.Tell(WaitsActor.ReadAgain);
        var delay = role.OnStopped(Context.System.Scheduler.MonotonicClock);
        log.Warning("The {0} of this node stopped; it starts again in {1:F1} s.", role.Name, delay.TotalSeconds);
        Timers.StartSingleTimer(role, role, delay);
    }

    private static void Holds(bool condition, string otherwise) => Assertion.Holds(condition, Assertion.ChosenStaysChosen, otherwise);

    private bool Has(NodeRoles role) => Settings.Self.Roles.HasFlag(role);

    private static Decision.Failed Unavailable(Call call) => new(
        call.Request.Name,
        Decision.Failure.NoQuorum,
        "Nothing was proposed, because this node's proposer failed. It starts again in a moment. The node's log file says what failed.");
}
