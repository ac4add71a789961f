using Akka.Actor;
using Akka.Event;
using Akka.Pattern;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Members;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Roles;
using Paxos.Actors.SingleDecree;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Actors.Transport;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Healing;
using Paxos.Protocol.Membership;
using Paxos.Remoting;

namespace Paxos.Actors.Node;

/// <summary>The actor /user/paxos. It starts the node's other actors, and routes messages to them.</summary>
/// <param name="import">Returns the actor that imports the decisions of an earlier release, or null if the node has none.</param>
internal sealed class EndpointActor(NodeContext node, DataDirectory directory, LogGroups logs, Func<GroupContext, Props?> import)
    : UntypedActor
{
    private readonly ILoggingAdapter log = Context.GetLogger();
    private GroupHost groups = null!;

    // The newest epoch that the membership group has had in force.
    private uint latestEpoch;
    private IActorRef formation = ActorRefs.Nobody;
    private IActorRef decisions = ActorRefs.Nobody;
    private readonly HostedLogs hosted = new(node, directory, logs, Context);
    private IActorRef rosterKeeper = ActorRefs.Nobody;

    // The logs open when both the genesis and the roster are known, and the journal is audited.
    private Formed? waitsForRoster;
    private bool isAudited = node.Journal.Ends is null;
    private IActorRef roles = ActorRefs.Nobody;
    private IActorRef detector = ActorRefs.Nobody;
    private IActorRef members = ActorRefs.Nobody;
    private IActorRef healer = ActorRefs.Nobody;
    private IActorRef? writeTest;

    private EnvelopeAdmission Admission => field ??= new(node, directory, hosted, log);

    private IReadOnlyDictionary<GroupId, OpenLog> Open => hosted.Open;

    protected override void PreStart()
    {
        node.Transport.Start(node.Self.Id, Self);
        // A journal plugin has no parent among the actors of the node.
        Context.System.EventStream.Subscribe(Self, typeof(Damaged));
        Context.System.EventStream.Subscribe(Self, typeof(WriteTestWanted));
        decisions = Context.ActorOf(DecisionsActor.Props(node), "decisions");
        node.Board.Decisions.PublishCallReceiver(decisions);
        Context.ActorOf(QuarantineWatch.Props(node), "quarantine");
        if (node.Journal.IsWatched)
            Context.ActorOf(JournalWatch.Props(node), "journal");
        if (node.Journal.Ends is { } ends)
            Context.ActorOf(JournalAudit.Props(node, ends), "audit");
        Context.ActorOf(FileWatch.Props(node, directory), "files");
        if (node.Settings.Scrub.IsOn)
            Context.ActorOf(ScrubActor.Props(node, directory), "scrub");
        members = Context.ActorOf(MembersActor.Props(node, logs), "members");
        if (node.Settings.Healing is { } policy)
            healer = Context.ActorOf(HealerActor.Props(node, policy, members), "healer");
        Context.ActorOf(PeersActor.Props(node), "peers");
        foreach (var log in logs.All)
            log.Open(Context.ActorOf(LogClientActor.Props(node, log), $"client-{log.Group}"));
        formation = Context.ActorOf(Restarting(FormationActor.Props(node, directory), "formation"), "forming");
        rosterKeeper = Context.ActorOf(Restarting(RosterActor.Props(node, directory, logs), "roster"), "rostering");
        groups = new GroupHost(node, logs, hosted, Context, formation, rosterKeeper);
    }

    private Props Restarting(Props child, string name)
    {
        // The node draws the jitter, because Akka would use a source of its own.
        var (min, max) = (node.Settings.BackoffMin, node.Settings.BackoffMax);
        var jitter = node.Draw(min, min * 1.2) / min;
        return BackoffSupervisor.Props(Backoff.OnStop(child, name, min * jitter, max * jitter, randomFactor: 0, maxNrOfRetries: -1)
            .WithSupervisorStrategy(new OneForOneStrategy(_ => Directive.Stop))).WithDeploy(Deploy.Local);
    }

    protected override void PostStop()
    {
        hosted.CloseFiles();
        node.Board.LastCopy?.Dispose();
        foreach (var log in logs.All)
            log.Dispose();
    }

    protected override SupervisorStrategy SupervisorStrategy() => new ChildFailures(OnIrreparable);

    // Akka must not restart this actor. Callers would keep the references of its stopped children, while the node says that it is ready.
    protected override void OnReceive(object message)
    {
        try
        {
            Handle(message);
        }
        catch (Exception e)
        {
            log.Error(e, "A message of type {0} could not be handled.", message.GetType().Name);
            OnIrreparable(e);
        }
    }

    private void OnIrreparable(Exception cause) => StopTakingPart(
        NodeState.Failed,
        $"The node has met an error that it cannot repair. Remove the cause, and restart the node: {cause.Message}",
        needsRestart: true);

    private void Handle(object message)
    {
        switch (message)
        {
            case NodeEnvelope envelope:
                DeliverOrDrop(envelope);
                foreach (var next in envelope.More ?? [])
                    DeliverOrDrop(next);
                break;
            case Decision.Request or Relayed or LongCall or CallCanceled:
                decisions.Forward(message);
                break;
            case FindNames find when Admission.Decisions is null:
                find.Done.TrySetException(NotStarted());
                break;
            case FindNames or StoreAnnounced or StoreIsOlder:
                roles.Tell(message);
                break;
            case Formed { Genesis: not null } formed when groups.Roster is null || !isAudited:
                waitsForRoster = formed;
                break;
            case Formed formed:
                OnFormed(formed);
                break;
            case JournalAudited:
                isAudited = true;
                OpenIfWaiting();
                break;
            case RosterIs now:
                OnRoster(now);
                break;
            case Terminated ended:
                groups.OnStopped(ended.ActorRef);
                break;
            case HeartbeatRound or ProcessEnded:
                detector.Tell(message);
                break;
            case ConnectivityChanged changed:
                node.Board.PublishHearing(changed.View);
                groups.OnConnectivity(changed);
                break;
            case HandOver ending:
                groups.HandOver(ending.Done);
                break;
            case ConfigurationInForce next:
                roles.Tell(next);
                break;
            case Membership now:
                OnMembership(now);
                break;
            case ConfigurationApplied applied:
                OnApplied(applied);
                break;
            case ApplicantHeard:
                healer.Tell(message);
                break;
            case FoundCall:
                formation.Tell(message);
                break;
            case ChangeCall or TransferCall or PauseCall or ChangeRefused:
                members.Forward(message);
                break;
            case AcceptOrder accept when Open.GetValueOrDefault(accept.Group) is { } open:
                open.Log.Send(accept.To, accept.Order, open.Supervisor);
                break;
            case SnapshotDamaged damaged:
                Open.GetValueOrDefault(damaged.Group)?.Supervisor.Tell(damaged);
                break;
            case RenewRecords { Of: var id }:
                (id.IsOfLog ? Open.GetValueOrDefault(new GroupId(id.Group))?.Supervisor : roles)?.Tell(message);
                break;
            // Before the node runs, a record could hide that the journal is an older copy.
            case WriteTestWanted when node.Board.State == NodeState.Running:
                StartWriteTest().Tell(message);
                break;
            case FileLost lost:
                KeepLastCopy(lost.Path);
                break;
            case Damaged damaged:
                Fail(damaged.Reason, damaged.NeedsRestart);
                break;
            case LostRecords lost:
                OnLoss(lost);
                break;
        }
        groups.CarryOut();
    }

    private void DeliverOrDrop(NodeEnvelope envelope)
    {
        if (!Admission.Admits(envelope))
            return;
        node.Meter.Received.Add();
        OnEnvelope(envelope);
    }

    private NotAppliedException NotStarted() =>
        new(NotAppliedReason.NotMember, node.Board.Refusal?.Message ?? "The node has not started yet. Try again when it is ready.");

    private void OnEnvelope(NodeEnvelope envelope)
    {
        if (envelope.Message is Heartbeat)
        {
            node.Remote?.OnHeartbeat(envelope);
            formation.Tell(envelope);
            return;
        }
        // A peer must first say what it remembers of this node, because this node's disk may be an old copy.
        if (!Admission.IsFromAdmittedSender(envelope))
            return;
        var delivery = new Delivery(envelope.From.Id, envelope.Name, envelope.Message, envelope.From.Incarnation)
        {
            TraceParent = envelope.TraceParent,
        };
        if (envelope.Message is Forward or Answer)
            decisions.Tell(delivery);
        else if (envelope.Message is Ping or Pong)
            detector.Tell(delivery);
        else if (LogTraffic.Includes(envelope.Message))
            Open.GetValueOrDefault(envelope.Group)?.Deliver(delivery);
        else if (DecisionRouter.IsOnlyForProposer(envelope.Message))
            node.Board.Decisions.Proposer?.Tell(delivery);
        else
            roles.Tell(delivery);
    }

    private void OnFormed(Formed formed)
    {
        if (formed.State == NodeState.Refused)
        {
            StopTakingPart(NodeState.Refused, formed.Reason!);
        }
        else if (formed.Genesis is { } genesis && Open.Count == 0 && node.Board.State is not (NodeState.Refused or NodeState.Failed))
        {
            var group = Admission.Decisions = new GroupContext(node, GroupId.Default, genesis);
            roles = Context.ActorOf(RoleSupervisor.Props(group, directory, import(group)), "roles");
            decisions.Tell(new GroupOpened(group, roles));
            OpenLogs(genesis);
            node.Board.PublishPhase(new(NodeState.Running, Reason: null, genesis.Lineage));
            // The actor reads the journal at its start. That must not wait for a failed check, because reads may fail while writes work.
            if (node.Journal.IsWatched || node.Journal.Ends is not null || node.Board.Storage.Trouble is not null)
                StartWriteTest();
            var newest = Admission.Membership?.Newest ?? genesis;
            var voters = newest.Voters.Length;
            log.Info("Node {0} takes part; a quorum is {1} of {2}.", node.Self.Id, newest.Rule.Phase1, voters);
            if (voters % 2 == 0 && node.Settings.Healing is null)
                log.Warning("There are {0} voters. If the network splits them into halves, both halves stop. Use an odd number of voters.", voters);
        }
        else if (Open.Count == 0)
        {
            node.Board.PublishPhase(new(formed.State, formed.Reason));
        }
        else
        {
            // The formation actor has restarted, and does not know the configurations of the groups.
            groups.ReportInForce();
        }
    }

    private IActorRef StartWriteTest() => writeTest ??= Context.ActorOf(Restarting(WriteTestActor.Props(node), "write"), "testing");

    private void OnMembership(Membership now)
    {
        Admission.Membership = now;
        detector.Tell(now);
        groups.OnMembership(now);
    }

    private void OnApplied(ConfigurationApplied applied)
    {
        groups.OnApplied(applied);
        if (applied.Group != logs.Membership.Group)
            return;
        List<Configuration> all = [groups.Genesis!, .. applied.Configurations];
        node.Board.PublishHistory(all.SelectMany(each => each.Voters.Concat(each.Learners)), Rejoining.RemovedIn(all));
        healer.Tell(applied);
        members.Tell(applied);
        foreach (var configuration in applied.Configurations)
            roles.Tell(new ConfigurationInForce(configuration));
        if (applied.Configuration.Epoch > latestEpoch)
            log.Info("The members are {0}, since slot {1}.", applied.Configuration, applied.Slot);
        latestEpoch = Math.Max(latestEpoch, applied.Configuration.Epoch);
        AskForRoster();
    }

    private void OpenLogs(Configuration genesis)
    {
        var membership = Admission.Membership!;
        foreach (var log in logs.All)
            log.Lineage = genesis.Lineage;
        groups.OpenAll(genesis, membership);
        var (first, supervisor) = Open[logs.Membership.Group];
        members.Tell(new LogOpened(first, supervisor));
        detector = Context.ActorOf(FailureDetectorActor.Props(node, membership, logs.Membership.Group, logs.All.Count), "hearing");
    }

    private void OnRoster(RosterIs now)
    {
        groups.OnRoster(now);
        OpenIfWaiting();
        AskForRoster();
    }

    private void OpenIfWaiting()
    {
        if (waitsForRoster is not { } formed || groups.Roster is null || !isAudited)
            return;
        waitsForRoster = null;
        OnFormed(formed);
    }

    private void AskForRoster()
    {
        if (latestEpoch > Configuration.FirstEpoch && Open.TryGetValue(logs.Membership.Group, out var log))
            rosterKeeper.Tell(new RosterNeeded(log));
    }

    private void OnLoss(LostRecords lost)
    {
        var (state, reason) = directory.Losses.Judge(lost, isAudited);
        // After a failure, the formation warns and tries again.
        CleanUp.Try(directory.Losses.Save);
        if (state == NodeState.Failed)
            Fail(reason);
        else
            StopTakingPart(state, reason);
        // Each restart of the formation would meet the same loss.
        if (lost.Subject == node.PersistenceId("_", RoleNames.Formation))
            Context.Stop(formation);
    }

    private void Fail(string reason, bool needsRestart = false)
    {
        // A role may meet the loss of a file before the watch does.
        if (directory.FindLostFile() is { } file)
            KeepLastCopy(file);
        else
            StopTakingPart(NodeState.Failed, reason, needsRestart);
    }

    private void KeepLastCopy(string lostFile)
    {
        if (node.Board.State == NodeState.Running)
        {
            var keepers = Open.Values.Select(open => open.Supervisor).Append(roles);
            node.Board.PublishLastCopy(new LastCopy { Complete = Task.WhenAll([.. keepers.Select(actor => actor.WatchAsync())]) });
        }
        StopTakingPart(NodeState.Failed, LastCopy.Advice(lostFile));
    }

    // This is final, because a node that voted without its full memory could break its promises.
    private void StopTakingPart(NodeState state, string reason, bool needsRestart = false)
    {
        if (node.Board.State is NodeState.Refused or NodeState.Failed)
            return;
        log.Error("Node {0} takes no part any more. {1}", node.Self.Id, reason);
        node.Board.PublishPhase(node.Board.Current with { State = state, Reason = reason, NeedsRestart = needsRestart });
        Context.Stop(roles);
        Context.Stop(detector);
        Context.Stop(writeTest ?? ActorRefs.Nobody);
        groups.StopAll();
        // A refused node still sends heartbeats, because the other nodes may need its genesis. The journal of a failed node may be damaged.
        if (state == NodeState.Failed)
            Context.Stop(formation);
        Admission.Decisions = null;
        roles = ActorRefs.Nobody;
    }

    public static Props Props(NodeContext node, DataDirectory directory, LogGroups logs, Func<GroupContext, Props?> import) =>
        LocalProps.Create(() => new EndpointActor(node, directory, logs, import));
}
