using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Remoting;

namespace Paxos.Actors.Log;

/// <summary>
/// The learner of one log, with Multi-Paxos and with Raft. It runs a <see cref="Protocol.Log.Learner"/>, which applies the chosen entries
/// to the state machine, and then gives the callers on this node their results, without waiting for the disk.
/// </summary>
/// <remarks>
/// <para>
/// Takes: the chosen <see cref="Entries"/> from this node's acceptor or Raft server, and queries. It fetches missed entries, or a
/// snapshot, from other nodes.
/// </para>
/// <para>
/// Writes: snapshots, to files. It is a plain actor without Akka.Persistence, because the acceptor or the Raft server has already stored
/// the entries, and a journal of its own would write each one twice. It recovers from its newest snapshot and those entries. The snapshots
/// are files, because a background thread streams them to disk, and other nodes fetch them in chunks.
/// </para>
/// <para>Invariant: all replicas pass through the same states, because each applies only chosen entries, once and in slot order.</para>
/// </remarks>
internal sealed class LogLearnerActor : UntypedActor, IWithTimers, IHost
{
    private readonly ILoggingAdapter logger = Context.GetLogger();
    private readonly LogContext log;
    private readonly NodeContext node;
    private readonly Replica replica;
    private readonly Learner learner;
    private readonly Effects effects = new();
    private readonly Outbox outbox = new();
    private readonly RetryThrottle.Retrier retrier;
    private readonly LearnerOutput output;
    private readonly LearnerPace pace;
    private readonly LearnerSnapshots snapshots;
    private readonly LogCompaction compaction;
    private readonly ReplicaChecks checks;
    private readonly ReplayCheck replay;
    private readonly ReplicaReport report;
    private readonly LimitsReport limits;

    // The learner has paused within the first of these messages.
    private readonly Queue<Delivery> deliveries = new();
    private bool isPaused;

    // False after a failure, because the last entry may be half applied.
    private bool isWhole;

    public LogLearnerActor(LogContext log, IActorRef client, IActorRef watches)
    {
        this.log = log;
        node = log.Group.Node;
        retrier = node.Retries.NewRetrier();
        replica = log.NewReplica();
        report = new ReplicaReport(log, replica, logger);
        var consumer = new CheckedReplay(replica);
        learner = log.Protocol.CreateLearner(node.Self.Id, log.First, consumer, log.Options, log.Votes);
        var self = Self;
        var differing = new DifferingState(log, replica, Wake, logger);
        replay = new ReplayCheck(log, replica, consumer, differing, Timers, logger);
        checks = new ReplicaChecks(log, replica, differing, report, effects, Timers);
        compaction = new LogCompaction(log, learner, Timers, logger);
        snapshots = new LearnerSnapshots(log, learner, replica, consumer, differing, compaction, Context, Timers, logger);
        log.Memory.OnLong = Wake;
        pace = new LearnerPace(node.Board.Memory.Output, effects, self);
        learner.MayApply = pace.MayApply;
        limits = new LimitsReport(log);
        output = new LearnerOutput(log, learner, replica, consumer, pace, client, watches);

        void Wake() => self.Tell(Step.Instance, ActorRefs.NoSender);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    public static Props Props(LogContext log, IActorRef client, IActorRef watches) =>
        LocalProps.Create(() => new LogLearnerActor(log, client, watches));

    protected override void PreStart()
    {
        try
        {
            Start();
            isWhole = true;
        }
        catch (ReplicaStoppedException stop)
        {
            StopServing(stop);
        }
    }

    private void Start()
    {
        var slot = snapshots.Start(effects);
        replay.Begin();
        report.OnRestored();
        if (slot > 0)
            logger.Info("Group {0} goes on from the snapshot of slot {1}.", log.Group.Group, slot);
        if (replica.Configurations.LastOrDefault(each => each.Slot <= learner.AppliedThrough) is { } inForce)
            Context.Parent.Tell(Applied(inForce.Configuration, inForce.Slot));
        output.BeginWatches();
        CarryOut(isRestored: slot > 0);
    }

    protected override void PostStop()
    {
        retrier.End();
        compaction.Close();
        pace.Close();
        if (!isWhole || log.Board.State.Fault is not null || replay.IsPending)
            return;
        node.Board.LastCopy?.Keep(log.Group.Group, replica);
        if (replay.MaySave && node.Board is { State: NodeState.Running, StopDeadlineMs: { } deadlineMs })
        {
            replay.Save();
            snapshots.OnOrderlyStop(TimeSpan.FromMilliseconds(Math.Max(0, deadlineMs - node.Platform.NowMs)));
        }
    }

    private ConfigurationApplied Applied(Configuration configuration, ulong slot) =>
        new(log.Group.Group, configuration, slot,
            [.. replica.Configurations.Select(each => each.Configuration).Where(each => each.Epoch <= configuration.Epoch)]);

    protected override void OnReceive(object message)
    {
        try
        {
            isWhole = false;
            Handle(message);
            isWhole = true;
        }
        catch (ReplicaStoppedException stop)
        {
            StopServing(stop);
        }
        catch (StateNotKeptException stop)
        {
            StopServing(stop.Message);
        }
    }

    private void StopServing(ReplicaStoppedException stop)
    {
        // The advice has no stack trace.
        if (stop.Reason is StopReason.VersionFailed or StopReason.RestoreFailed)
            logger.Error(stop.InnerException, "The state machine of group {0} has thrown an exception.", log.Group.Group);
        StopServing(StopAdvice.Of(stop, log), isWithheld: stop.Reason == StopReason.ReplayDiffers);
    }

    // The entry may be half applied. So no effect of this step is carried out, and nothing reads the replica until the supervisor stops
    // this actor.
    private void StopServing(string fault, bool isWithheld = false)
    {
        Context.Parent.Tell(new ReplicaStopped(fault, isWithheld));
        Become(message => (message as LocalQuery)?.Question.Fail(new NotAppliedException(NotAppliedReason.NotMember, fault)));
    }

    private void Handle(object message)
    {
        switch (message)
        {
            // The log has deleted the entries that the snapshots cover.
            case Delivery { Message: Trimmed } delivery when delivery.From == node.Self.Id && snapshots.AreUnreadable:
                snapshots.RestartOrReportDamage();
                return;
            case Delivery delivery when LogRouter.IsAboutReplica(delivery.Message):
                OnAboutReplica(delivery.From, delivery.Message);
                break;
            case Delivery delivery:
                if (delivery.Message is Trimmed trimmed && delivery.From == node.Self.Id)
                    report.OnOwnLogTrimmed(trimmed.Through);
                deliveries.Enqueue(delivery);
                Learn();
                return;
            case LearnerPace.Resume:
                isPaused = false;
                Learn();
                return;
            case ConnectivityChanged changed:
                learner.Connectivity = changed.View;
                checks.On(changed.View);
                output.On(changed.View);
                break;
            case Protocol.Timer timer:
                retrier.End();
                report.OnRetry();
                learner.OnTimer(timer, node.Now, effects);
                break;
            // The learner has restarted since the read began, and is still catching up.
            case LocalQuery query when query.Slot > learner.AppliedThrough || replay.IsPending:
                query.Question.Fail(new NotAppliedException(
                    NotAppliedReason.NoQuorum,
                    "This node's learner has restarted and is catching up. Ask again in a moment, or ask another node."));
                return;
            case LocalQuery query:
                query.Question.Ask(replica);
                return;
            case BeginWatch begin:
                output.On(begin);
                return;
            case AskProgress:
                output.TellProgress();
                return;
            case PeerReached reached:
                compaction.OnReached(reached.Node, reached.Slot);
                return;
            case LogCompaction.CheckRetention:
                compaction.Check();
                break;
            case RenewRecords:
                compaction.DiscardThrough(learner.AppliedThrough, "damaged records");
                break;
            case ReplicaChecks.CompareDigests:
                checks.OnTimer(isSilent: replay.IsPending);
                break;
            case ReplayCheck.PauseEnded:
                replay.OnPauseEnded();
                break;
            case Step:
                break;
            default:
                snapshots.Handle(message, effects);
                break;
        }
        CarryOut();
    }

    private void OnAboutReplica(NodeId from, Message message)
    {
        switch (message)
        {
            case AcceptResults order when order.Boot == node.Board.Hearing.Boot:
                replay.OnAccepted();
                break;
            case StateDigest digest when !replay.IsPending:
                checks.On(from, digest);
                break;
            // The other node asks again, until a snapshot covers its slot.
            case StateWanted wanted when !replay.IsPending && checks.OfferFor(wanted.Recorded) is { } offer:
                if (learner.DurableThrough >= offer.Slot)
                    log.Group.Send(from, "", offer);
                else
                    snapshots.Handle(new TakeSnapshot(), effects);
                break;
        }
    }

    private void Learn()
    {
        while (!isPaused && deliveries.TryPeek(out var next))
        {
            learner.On(next.From, next.Message, node.Now, effects);
            CarryOut();
            if (isPaused)
                pace.Wait();
            else
                deliveries.Dequeue();
        }
    }

    private void CarryOut(bool isRestored = false)
    {
        // Before the callers get their results, so that their next commands meet the quota with this size.
        limits.Show(replica);
        report.OnStep();
        if (!replay.IsPending)
            checks.OnStep();
        snapshots.OnStep(effects);
        pace.OnStepEnded();
        outbox.Add(effects, this);
        effects.Clear();
        compaction.ScheduleCheck();
        if (snapshots.HasArrived)
        {
            CarryOut(Install());
            return;
        }
        output.Flush(isRestored);
        replay.OnStep();
    }

    private bool Install()
    {
        var before = replica.AppliedSlot;
        if (!snapshots.Install(effects))
            return false;
        replay.OnInstalled(before);
        report.OnRestored();
        output.BeginWatches();
        logger.Info("Group {0} was restored from another node's snapshot of slot {1}.", log.Group.Group, replica.AppliedSlot);
        return true;
    }

    void IHost.Send(NodeId to, Message message)
    {
        // At once, because the next step would otherwise compact the log again.
        if (message is Trim trim)
            log.Memory.Trim(trim.Through);
        if (to == node.Self.Id)
            Context.Parent.Tell(new Delivery(to, "", message));
        else
            log.Group.Send(to, "", message);
    }

    // The learner's only timer repeats its last request.
    void IHost.StartTimer(Protocol.Timer timer, TimeSpan min, TimeSpan max) =>
        Timers.StartSingleTimer(timer, timer, retrier.Begin(node.Draw(min, max)));

    void IHost.StopTimer(Protocol.Timer timer)
    {
        Timers.Cancel(timer);
        retrier.End();
    }

    void IHost.Tell(Effect.Told told)
    {
        switch (told)
        {
            case Completed m:
                output.Add(m);
                break;
            case Notified m:
                output.Add(m);
                break;
            case NumbersSkipped m:
                output.On(m);
                break;
            case Reconfigured m:
                Context.Parent.Tell(Applied(m.Configuration, m.Slot));
                break;
            case AcceptorWanted:
                Context.Parent.Tell(AcceptorNeeded.Instance);
                break;
            case Diverged m:
                checks.OnDiverged();
                Context.Parent.Tell(new ReplicaStopped(StopAdvice.Of(m, log)));
                break;
            case Disagreement m:
                checks.On(m);
                break;
            case CommandSkipped m:
                report.On(m);
                // A later release of the app could apply the command in a replay.
                compaction.DiscardThrough(m.Slot, "skipped commands");
                Self.Tell(Step.Instance);
                break;
            case ChunkReceived:
                report.OnSnapshotArrives();
                snapshots.On(told);
                break;
            case Paused:
                isPaused = true;
                break;
            default:
                snapshots.On(told);
                break;
        }
    }

    /// <summary>Causes a step without input, because each step checks the length of the log and the saved state.</summary>
    private sealed record Step : INoSerializationVerificationNeeded
    {
        public static readonly Step Instance = new();
    }
}
