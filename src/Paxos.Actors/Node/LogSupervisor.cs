using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.MultiPaxos;
using Paxos.Actors.Raft;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.Groups;
using Paxos.Protocol.Log;
using Paxos.Remoting;

namespace Paxos.Actors.Node;

/// <summary>Starts the roles of one log on this node, restarts roles that fail, and hosts the <see cref="GroupLife"/>.</summary>
internal sealed class LogSupervisor : UntypedActor, IWithTimers, IHost
{
    private readonly ILoggingAdapter logger = Context.GetLogger();
    private readonly LogContext log;
    private readonly GroupLife life;
    private readonly LogBoard.Opening published;
    private readonly IActorRef client;
    private readonly NodeId self;
    private readonly Dictionary<Role, SupervisedRole> children = [];
    private readonly Effects effects = new();
    private readonly Outbox outbox = new();
    private IActorRef watches;

    // Takes the learner's messages while the replica is withheld.
    private IActorRef withheld = ActorRefs.Nobody;
    private bool isWithheld;
    private NodeId lastLeader;
    private ulong started;

    public LogSupervisor(LogContext log, GroupLife life, LogBoard.Opening published, IActorRef client)
    {
        this.log = log;
        this.life = life;
        this.published = published;
        this.client = client;
        self = log.Group.Node.Self.Id;
        watches = StartWatches();
    }

    private IActorRef Learner => children[Role.Learner].Child ?? ActorRefs.Nobody;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart() => StartRoles();

    // A group that closes does not start its failed roles again.
    protected override void PostStop()
    {
        var node = log.Group.Node;
        foreach (var writer in children.Keys.Select(log.PersistenceIdOf))
        {
            if (node.Board.Storage.TroubleOf(writer) is not { } trouble)
                continue;
            node.LeaveToWriteTest(trouble, Context.System, logger);
            node.Board.Storage.Forget(writer, logger);
        }
    }

    private void StartRoles()
    {
        using var starting = log.Router.Gate.EnterScope();
        log.Votes = life.Votes;
        foreach (var role in log.Protocol.Roles(log.Votes))
        {
            if (children.ContainsKey(role))
                continue;
            children.Add(role, new SupervisedRole(role.ToString().ToLowerInvariant(), PropsOf(role), log.Group.Node.Settings));
            if (role != Role.Learner || life.State.Fault is null)
                Start(role);
            else
                log.Router.Set(role, ActorRefs.Nobody);
        }
    }

    private IActorRef StartWatches(string name = "watches") => Context.Watch(Context.ActorOf(
        WatchesActor.Props(log.Settings, log.HistoryLimits, log.Audience, log.Group.Node.Settings.Buffers.Watches), name));

    private Props PropsOf(Role role) => role switch
    {
        Role.Acceptor => LogAcceptorActor.Props(log),
        Role.Proposer => LogProposerActor.Props(log),
        Role.Server => RaftServerActor.Props(log),
        Role.Learner => LogLearnerActor.Props(log, client, watches),
        _ => throw new ArgumentOutOfRangeException(nameof(role), role, "No actor runs this role."),
    };

    // The state of a failed role may be ahead of its journal, so a new actor recovers from the disk.
    protected override SupervisorStrategy SupervisorStrategy() => new OneForOneStrategy(exception =>
    {
        logger.Error(exception, "A role failed. It restarts from its journal or snapshot.");
        return Directive.Stop;
    });

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Delivery delivery:
                OnDelivery(delivery);
                break;
            case LogRouter.AlreadyDelivered { Delivery: var noted }:
                life.On(noted.From, noted.Message, effects);
                break;
            case LocalQuery query when life.State.Fault is { } fault:
                query.Question.Fail(new NotAppliedException(NotAppliedReason.NotMember, fault));
                break;
            case LocalQuery query when Learner.IsNobody():
                query.Question.Fail(new NotAppliedException(
                    NotAppliedReason.NoQuorum, "This node's learner failed and restarts in a moment. Ask again, or ask another node."));
                break;
            // Without a replica, the node has nothing from which to write a snapshot.
            case SnapshotDamaged found when life.State.Fault is not null:
                log.Group.Node.Board.Reported.Damage.Report(
                    found.Path,
                    $"The snapshot {found.Path} is damaged or missing. Keep the node's data directory, and replace the node, but only "
                    + "while a majority serves.",
                    logger);
                break;
            case LocalQuery or BeginWatch or AskProgress or SnapshotDamaged or TakeSnapshot:
                Learner.Tell(message);
                break;
            case RenewRecords { Of.Role: var name }:
                children.FirstOrDefault(child => RoleNames.OfLog(child.Key) == name).Value?.Child?.Tell(message);
                // Only a snapshot can replace entries.
                if (name == RoleNames.OfLog(log.Protocol.Storing))
                    Learner.Tell(message);
                break;
            case Watch watch when life.State.Fault is { } fault:
                watch.Watcher.End(new NotAppliedException(NotAppliedReason.NotMember, fault));
                break;
            case Watch:
                watches.Tell(message);
                break;
            case ConnectivityChanged changed:
                life.Connectivity = changed.View;
                Say(changed);
                break;
            case ConfigurationApplied applied:
                OnApplied(applied);
                break;
            case Follow follow:
                log.Group.Hear(follow.Configurations[^1]);
                life.Follow(follow.Configurations, effects);
                break;
            case Protocol.Timer timer:
                life.OnTimer(timer, effects);
                break;
            case AcceptorNeeded:
                life.BecomeVoter(effects);
                break;
            // A new learner fills the new history from its snapshot and the log.
            case Terminated terminated when terminated.ActorRef.Equals(watches) && life.State.Fault is null:
                watches = StartWatches();
                children[Role.Learner].Props = PropsOf(Role.Learner);
                Context.Stop(Learner);
                break;
            case Terminated terminated when terminated.ActorRef.Equals(withheld):
                Withhold();
                break;
            case Terminated terminated:
                OnStopped(terminated.ActorRef);
                break;
            case Revive revive:
                Start(revive.Role);
                break;
            case ReplicaStopped stopped:
                isWithheld = stopped.IsWithheld;
                StopServing(stopped.Fault);
                break;
            case ReplicaReleased:
                ServeAgain();
                break;
            case Fatal:
                Context.Parent.Forward(message);
                break;
        }
        CarryOut();
    }

    private void Publish()
    {
        if (!ReferenceEquals(published.State, life.State))
            published.PublishState(life.State);
    }

    private void CarryOut()
    {
        Publish();
        outbox.Add(effects, this);
        effects.Clear();
    }

    private void OnDelivery(Delivery delivery)
    {
        if (life.On(delivery.From, delivery.Message, effects) || log.Router.TryDeliver(log, delivery))
            return;
        if (delivery.Message is LeaderIs leader)
            OnLeader(leader);
        if (delivery.Message is Refused refused && RequestIds.IsOfChange(refused.Id))
            Context.Parent.Tell(new ChangeRefused(refused));
        else
            client.Tell(delivery);
    }

    private void OnLeader(LeaderIs next)
    {
        // Only the new leader knows why it has campaigned.
        var isFailover = next.Leader == self && lastLeader != default && lastLeader != self && !life.Connectivity.Hears(lastLeader);
        logger.Info(
            "Group {0}: {1} leads, {2}{3}.",
            log.Group.Group,
            next.Leader == default ? "nobody" : next.Leader.ToString(),
            log.Describe(next.Ballot),
            isFailover ? $", because {lastLeader} is not heard" : "");
        if (next.Leader == self)
            log.Group.Node.Platform.Observer?.OnLeading(log.Group.Group.ToString());
        if (next.Leader != default)
        {
            log.Board.Reported.Counts.LeaderChanges.Add();
            lastLeader = next.Leader;
        }
        // Before the client hears of it, so that the status is never older than the answer to a call.
        Publish();
    }

    private void OnApplied(ConfigurationApplied applied)
    {
        log.Group.Adopt(applied.Configuration);
        life.OnApplied(new InForce(applied.Configuration, applied.Slot), effects);
        // The changes of the members read the published state when they get this message.
        Publish();
        Context.Parent.Tell(applied);
    }

    private void StopServing(string fault)
    {
        life.StopServing(fault);
        Publish();
        logger.Error("{0}", fault);
        Say(new Resign());
        Context.Stop(Learner);
        // Watches in the mailbox are handled first, so they end too.
        watches.Tell(PoisonPill.Instance);
    }

    private void Withhold()
    {
        withheld = Context.Watch(Context.ActorOf(WithheldReplicaActor.Props(log), $"withheld-{++started}"));
        withheld.Tell(new ConnectivityChanged(life.Connectivity));
        log.Router.Set(Role.Learner, withheld);
    }

    private void ServeAgain()
    {
        (withheld, isWithheld) = (ActorRefs.Nobody, false);
        life.ServeAgain();
        // The last actor may still be stopping.
        watches = StartWatches($"watches-{++started}");
        children[Role.Learner].Props = PropsOf(Role.Learner);
        Start(Role.Learner);
        Say(new Reinstate());
    }

    void IHost.StartTimer(Protocol.Timer timer, TimeSpan min, TimeSpan max) => Timers.StartSingleTimer(timer, timer, min);

    void IHost.StopTimer(Protocol.Timer timer) => Timers.Cancel(timer);

    // The node has never voted in the group, so the new acceptor has no promise to keep. With Raft, every node has all roles.
    void IHost.Tell(Effect.Told told)
    {
        if (told is not VoteGained)
            return;
        var before = children.Count;
        StartRoles();
        if (children.Count > before)
            Context.Stop(Learner);
    }

    void IHost.Send(NodeId to, Message message)
    {
        if (to == self)
            Say(message);
        else
            log.Group.Send(to, "", message);
    }

    private void Say(ConnectivityChanged changed)
    {
        children[log.Protocol.Leading].Child?.Tell(changed);
        Learner.Tell(changed);
        withheld.Tell(changed);
    }

    private void Say(Message message) => children[log.Protocol.Leading].Child?.Tell(new Delivery(self, "", message));

    private void Start(Role role)
    {
        using var starting = log.Router.Gate.EnterScope();
        // The previous actor has not released the entries that arrived while it stopped.
        if (role == log.Protocol.Storing)
            log.Memory.Clear();
        var actor = children[role].Start(Context, $"-{++started}");
        if (role == log.Protocol.Leading && life.State.Fault is not null)
            actor.Tell(new Delivery(self, "", new Resign()));
        if (role == log.Protocol.Leading || role == Role.Learner)
            actor.Tell(new ConnectivityChanged(life.Connectivity));
        log.Router.Set(role, actor);
    }

    private void OnStopped(IActorRef actor)
    {
        if (children.FirstOrDefault(each => actor.Equals(each.Value.Child)) is not (var role, { } child))
            return;
        var delay = child.OnStopped(Context.System.Scheduler.MonotonicClock);
        log.Router.Set(role, ActorRefs.Nobody);
        if (role == Role.Learner)
            log.Board.Readiness.OnLearnerStopped();
        // Without this role, the node does not know who leads.
        if (role == log.Protocol.Leading)
            OnDelivery(new Delivery(self, "", new LeaderIs(default, life.State.Ballot)));
        if (isWithheld && role == Role.Learner)
            Withhold();
        if (life.State.Fault is not null && role == Role.Learner)
            return;
        logger.Warning("Group {0}: the {1} stopped; it starts again in {2:F1} s.", log.Group.Group, child.Name, delay.TotalSeconds);
        RoleNotices.OnStopped(log.Group.Node, $"{child.Name} of group {log.Group.Group}", logger);
        Timers.StartSingleTimer(child, new Revive(role), delay);
    }

    private sealed record Revive(Role Role) : INoSerializationVerificationNeeded;

    public static Props Props(LogContext log, GroupLife life, LogBoard.Opening published, IActorRef client) =>
        LocalProps.Create(() => new LogSupervisor(log, life, published, client));
}
