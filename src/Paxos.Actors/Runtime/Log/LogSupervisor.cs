using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>Passes messages to the roles of one log on this node, and restarts roles that fail.</summary>
internal sealed class LogSupervisor : UntypedActor, IWithTimers
{
    // A question whether a change is done has the id ulong.MaxValue minus the epoch, so the answer tells the epoch.
    private const ulong FirstSettledId = ulong.MaxValue - uint.MaxValue;

    // A leader of an earlier version answers Conflict, not Settled. After this many such answers in a row, the change counts as done.
    private const int MaxConflictAnswers = 10;

    private readonly ILoggingAdapter logger = Context.GetLogger();
    private readonly LogContext log;
    private readonly IActorRef client;
    private readonly NodeId self;
    private readonly Dictionary<Role, Child> children = [];
    private readonly IActorRef watches;
    private ConnectivityChanged connectivity = new(Connectivity.Nobody);
    private readonly FollowedConfigurations followed;
    private readonly CatchUp catchUp;
    private int conflictAnswers;
    private NodeId lastLeader;
    private ulong started;

    public LogSupervisor(LogContext log, IActorRef client)
    {
        this.log = log;
        this.client = client;
        self = log.Group.Node.Self.Id;
        followed = new FollowedConfigurations(self);
        catchUp = log.Board.CatchUp!;
        watches = Context.ActorOf(WatchesActor.Props(log.Settings), "watches");
    }

    private IActorRef Learner => children[Role.Learner].Actor;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PreStart()
    {
        StartRoles();
    }

    private void StartRoles()
    {
        foreach (var role in log.Protocol.Roles(log.Votes))
        {
            if (children.ContainsKey(role))
                continue;
            var props = role == Role.Learner ? LogLearnerActor.Props(log, client, watches) : LogRoleActor.Props(log, role);
            children.Add(role, new Child(role, props, log.Group.Node.Settings));
            Start(children[role]);
        }
    }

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
            case LocalQuery query when log.Board.Fault is { } fault:
                query.Question.Fail(new NotAppliedException(NotAppliedReason.NotMember, fault));
                break;
            case LocalQuery query when Learner.IsNobody():
                query.Question.Fail(new NotAppliedException(
                    NotAppliedReason.NoQuorum, "This node's learner failed and restarts in a moment. Ask again, or ask another node."));
                break;
            case LocalQuery or BeginWatch or AskProgress:
                Learner.Tell(message);
                break;
            case Watch watch when log.Board.Fault is { } fault:
                watch.Watcher.End(new NotAppliedException(NotAppliedReason.NotMember, fault));
                break;
            case Watch:
                watches.Tell(message);
                break;
            case ConnectivityChanged changed:
                connectivity = changed;
                Say(changed);
                break;
            case ConfigurationApplied applied:
                OnApplied(applied);
                break;
            case Follow follow:
                followed.Follow(follow.Configurations);
                log.Group.Hear(follow.Configurations[^1]);
                CheckAlone();
                FollowMembers();
                break;
            case FollowAgain:
                FollowMembers();
                break;
            case AskSettledAgain:
                AskWhetherSettled();
                break;
            case AcceptorNeeded:
                Vote();
                break;
            case Terminated terminated:
                OnStopped(terminated.ActorRef);
                break;
            case Revive revive:
                Start(revive.Child);
                break;
            case DivergedHere diverged:
                StopServing(diverged.Told);
                break;
            case Damaged damaged:
                Context.Parent.Forward(damaged);
                break;
        }
    }

    private void OnDelivery(Delivery delivery)
    {
        switch (delivery.Message)
        {
            case StateDigest:
                Learner.Tell(delivery);
                return;
            case LogIsRead when delivery.From == self:
                log.Board.IsRead = true;
                break;
        }
        if (log.Protocol.ChosenIn(delivery.Message) is { } chosen)
            catchUp.OnChosen(chosen, isFromPeer: delivery.From != self, Environment.TickCount64);
        if (log.ServesSnapshot && (delivery.Message is Fetch fetch ? fetch.From - 1 : log.Protocol.HeldThrough(delivery.Message)) is { } reached)
            Learner.Tell(new PeerReached(delivery.From, reached));
        if (log.Protocol.ReceiverOf(delivery.Message, isOwn: delivery.From == self, log.Votes) is { } role)
            children.GetValueOrDefault(role)?.Actor.Tell(delivery);
        else
            OnAnswer(delivery);
    }

    private void OnAnswer(Delivery delivery)
    {
        switch (delivery.Message)
        {
            case LeaderIs leader:
                logger.Info(
                    "Group {0}: {1} leads, {2}{3}.",
                    log.Group.Group,
                    leader.Leader == default ? "nobody" : leader.Leader.ToString(),
                    log.Describe(leader.Ballot),
                    ReasonFor(leader.Leader));
                if (leader.Leader != default)
                {
                    log.Board.Counts.LeaderChanges.Add();
                    lastLeader = leader.Leader;
                }
                log.Board.Lead(leader.Leader, leader.Ballot);
                conflictAnswers = 0;
                client.Tell(delivery);
                FollowMembers();
                AskWhetherSettled();
                break;
            case Refused { Id: >= FirstSettledId } answer:
                OnSettled((uint)(ulong.MaxValue - answer.Id), answer);
                break;
            case Refused { Id: >= ChangeRefused.FirstId } refused:
                Context.Parent.Tell(new ChangeRefused(refused));
                break;
            default:
                client.Tell(delivery);
                break;
        }
    }

    // Only the new leader knows why it stood.
    private string ReasonFor(NodeId leader) =>
        leader == self && lastLeader != default && lastLeader != self && !connectivity.View.Hears(lastLeader) ? $", because {lastLeader} is not heard" : "";

    private void OnApplied(ConfigurationApplied applied)
    {
        log.Group.Adopt(applied.Configuration);
        log.Board.Adopt(new InForce(applied.Configuration, applied.Slot));
        CheckAlone();
        if (applied.Configuration.IndexOfVoter(self) >= 0)
            Vote();
        Context.Parent.Tell(applied);
        AskWhetherSettled();
        FollowMembers();
    }

    // Earlier versions began a late group with the founders, so its only founder may have entries that no other voter has.
    private void CheckAlone() =>
        log.Board.Alone = log.Board.InForce?.Configuration.Voters is [var only] && log.Group.Configuration.Voters.Length > 2
            ? $"Group {log.Group.Group} takes no writes until the other voters have copied it from node {only.Id}. Start them, with this group."
            : null;

    // This node has never voted in the group, so the new acceptor has no promise to keep. With Raft, every node has all roles.
    private void Vote()
    {
        if (log.Votes)
            return;
        log.Votes = true;
        var before = children.Count;
        StartRoles();
        if (children.Count > before)
            Context.Stop(Learner);
    }

    // Only the leader knows whether a change is done. Every member asks, because any of them may have to answer a call.
    private void AskWhetherSettled()
    {
        if (log.Board.InForce is not { Configuration: var now } || log.Board.HasSettled(now.Epoch) || log.Board.Leader == default)
            return;
        AskLeader(new Reconfigure(ulong.MaxValue - now.Epoch, now));
        Timers.StartSingleTimer(AskSettledAgain.Instance, AskSettledAgain.Instance, log.Options.Retry.Base);
    }

    private void OnSettled(uint epoch, Refused answer)
    {
        conflictAnswers = answer.Why == Refusal.Conflict ? conflictAnswers + 1 : 0;
        if (answer.Why == Refusal.Settled || conflictAnswers >= MaxConflictAnswers)
            log.Board.Settle(epoch, []);
        // Epoch 0: nothing is known about earlier changes, because a group may skip changes.
        else if (answer.Why == Refusal.Behind)
            log.Board.Settle(0, answer.Lacking);
    }

    // Each log must adopt the change itself, and only its leader can propose it.
    private void FollowMembers()
    {
        if (log.Board.InForce is not { } now || followed.Next(now.Configuration, log.Board.Leader) is not { } wanted)
            return;
        AskLeader(new Reconfigure(ChangeRefused.FirstId, wanted));
        Timers.StartSingleTimer(FollowAgain.Instance, FollowAgain.Instance, log.Options.Retry.Max);
    }

    // The acceptor goes on, because it does not use the state machine.
    private void StopServing(Diverged diverged)
    {
        var others = string.Join(", ", diverged.Others.Select(said => $"{said.Node} {said.Digest:x16}"));
        log.Board.Fault = $"After slot {diverged.Slot} of group {log.Group.Group} the state machine of this node differs from those of other nodes "
            + $"(digest {diverged.Digest:x16}; {others}), because it is not deterministic, or because its code or the settings of paxos.log differ between nodes. "
            + $"This node no longer serves the group. Fix the cause, stop the node, remove its snapshots of the group ({log.Snapshots.Names}) and start it.";
        logger.Error("{0}", log.Board.Fault);
        Say(new Resign());
        Context.Stop(Learner);
        // Watches in the mailbox are handled first, so they end too.
        watches.Tell(PoisonPill.Instance);
    }

    private void AskLeader(Reconfigure request)
    {
        if (log.Board.Leader == self)
            Say(request);
        else
            log.Group.Send(log.Board.Leader, "", request);
    }

    private void Say(ConnectivityChanged changed)
    {
        children[log.Protocol.Leading].Actor.Tell(changed);
        Learner.Tell(changed);
    }

    private void Say(Message message) => children[log.Protocol.Leading].Actor.Tell(new Delivery(self, "", message));

    private void Start(Child child)
    {
        child.Actor = Context.Watch(Context.ActorOf(child.Props, $"{child.Name}-{++started}"));
        if (child.Role == log.Protocol.Leading && log.Board.Fault is not null)
            child.Actor.Tell(new Delivery(self, "", new Resign()));
        if (child.Role == log.Protocol.Leading || child.Role == Role.Learner)
            child.Actor.Tell(connectivity);
    }

    private void OnStopped(IActorRef actor)
    {
        if (children.Values.FirstOrDefault(one => actor.Equals(one.Actor)) is not { } child)
            return;
        child.Actor = ActorRefs.Nobody;
        if (child.Role == Role.Learner)
            catchUp.OnLearnerStopped();
        // Without this role, the node does not know who leads.
        if (child.Role == log.Protocol.Leading)
            OnDelivery(new Delivery(self, "", new LeaderIs(default, log.Board.Ballot)));
        if (log.Board.Fault is not null && child.Role == Role.Learner)
            return;
        var delay = child.Restarts.Next(Context.System.Scheduler.MonotonicClock);
        logger.Warning("Group {0}: the {1} stopped; it starts again in {2:F1} s.", log.Group.Group, child.Name, delay.TotalSeconds);
        Timers.StartSingleTimer(child, new Revive(child), delay);
    }

    private sealed class Child(Role role, Props props, PaxosSettings settings)
    {
        public Role Role => role;

        public string Name { get; } = role.ToString().ToLowerInvariant();

        public Props Props => props;

        public IActorRef Actor { get; set; } = ActorRefs.Nobody;

        public RestartDelay Restarts { get; } = new(settings);
    }

    private sealed record FollowAgain : INoSerializationVerificationNeeded
    {
        public static readonly FollowAgain Instance = new();
    }

    private sealed record AskSettledAgain : INoSerializationVerificationNeeded
    {
        public static readonly AskSettledAgain Instance = new();
    }

    private sealed record Revive(Child Child) : INoSerializationVerificationNeeded;

    public static Props Props(LogContext log, IActorRef client) => Akka.Actor.Props.Create(() => new LogSupervisor(log, client));
}
