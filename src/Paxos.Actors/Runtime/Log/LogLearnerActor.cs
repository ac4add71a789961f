using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Roles;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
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
/// <para>Writes: snapshots, to files. It has no journal, and recovers from its newest snapshot and the stored log.</para>
/// <para>Invariant: all replicas pass through the same states, because each applies only chosen entries, once and in slot order.</para>
/// </remarks>
internal sealed class LogLearnerActor : UntypedActor, IWithTimers, IHost
{
    // If more slots are applied at once, the learner is catching up, and the times say nothing about latency.
    private const ulong MaxTimed = 100;

    // A failed snapshot is repeated, so that its notice ends soon after the cause, on an idle node too. The pause is a multiple of the
    // failed try, because a long one costs CPU time and may fill the disk.
    private const int SnapshotPauseFactor = 10;
    private static readonly TimeSpan MinSnapshotPause = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan MaxSnapshotPause = TimeSpan.FromMinutes(1);

    private readonly ILoggingAdapter logger = Context.GetLogger();
    private readonly LogContext log;
    private readonly IActorRef client;
    private readonly IActorRef watches;
    private readonly NodeContext node;
    private readonly Replica replica;
    private readonly Learner learner;
    private readonly DigestComparison digests;
    private readonly Effects effects = new();
    private readonly Outbox outbox = new();
    private readonly List<Completed> completed = [];
    private readonly List<Notified> notified = [];
    private readonly RetryThrottle.Retrier retrier;
    private readonly DifferingState differing;
    private readonly SnapshotStore store;
    private readonly SnapshotKeeper snapshots;
    private readonly SnapshotRepair repair;
    private readonly LogCompaction compaction;
    private readonly LearnerPace pace;
    private readonly LimitsReport limits;
    private readonly ReplicaReport report;
    private readonly LogTimeEstimate time;

    // The learner has paused within the first of these messages.
    private readonly Queue<Delivery> deliveries = new();
    private bool isPaused;
    private long snapshotBeganAt;

    // False after a failure, because the last entry may be half applied.
    private bool isWhole;

    public LogLearnerActor(LogContext log, IActorRef client, IActorRef watches)
    {
        this.log = log;
        this.client = client;
        this.watches = watches;
        node = log.Group.Node;
        retrier = node.Retries.NewRetrier();
        replica = log.NewReplica();
        digests = new DigestComparison(node.Self.Id);
        report = new ReplicaReport(log, replica, logger);
        learner = log.Protocol.CreateLearner(node.Self.Id, log.First, replica, log.Options, log.Votes);
        var self = Self;
        differing = new DifferingState(log, replica, () => self.Tell(Chore.Memory, ActorRefs.NoSender), logger);
        store = new SnapshotStore(log, differing, Self, logger);
        snapshots = new SnapshotKeeper(learner, replica, store, Serve);
        repair = new SnapshotRepair(log, logger);
        compaction = new LogCompaction(log, learner, logger);
        log.Memory.OnLong = () => self.Tell(Chore.Memory, ActorRefs.NoSender);
        pace = new LearnerPace(node.Board.Memory.Output, effects, self);
        learner.MayApply = pace.MayApply;
        limits = new LimitsReport(log, logger);
        time = new LogTimeEstimate(() => node.Now);
        log.Board.PublishTime(time);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private InForce? InForce => replica.InForce;

    // The node may know a newer configuration that the group has not adopted yet.
    private Configuration Voters => InForce?.Configuration ?? log.First;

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
        SnapshotStore.WarmUp(replica.FreezeWithHistory);
        var slot = snapshots.Start(effects);
        repair.OnLoaded(slot);
        store.Notices.ForgetFailedWrite();
        report.OnRestored();
        if (slot > 0)
            logger.Info("Group {0} goes on from the snapshot of slot {1}.", log.Group.Group, slot);
        if (InForce is { } inForce)
            Context.Parent.Tell(Applied(inForce.Configuration, inForce.Slot));
        BeginWatches();
        CarryOut(isRestored: slot > 0);
    }

    private void BeginWatches()
    {
        var (wholeAfter, items) = replica.History;
        watches.Tell(new WatchesBegin(replica.Index, wholeAfter, items));
    }

    protected override void PostStop()
    {
        retrier.End();
        compaction.Close();
        pace.Close();
        if (isWhole && log.Board.State.Fault is null)
            node.Board.LastCopy?.Keep(log.Group.Group, replica);
    }

    private ConfigurationApplied Applied(Configuration configuration, ulong slot) =>
        new(log.Group.Group, configuration, slot, [.. replica.Configurations.Select(each => each.Configuration).Where(each => each.Epoch <= configuration.Epoch)]);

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
        StopServing(StopAdvice.Of(stop, log));
    }

    // The entry may be half applied. So no effect of this step is carried out, and nothing reads the replica until the supervisor stops
    // this actor.
    private void StopServing(string fault)
    {
        Context.Parent.Tell(new ReplicaStopped(fault));
        Become(message => (message as LocalQuery)?.Question.Fail(new NotAppliedException(NotAppliedReason.NotMember, fault)));
    }

    private void Handle(object message)
    {
        switch (message)
        {
            // The log has deleted the entries that the snapshots cover.
            case Delivery { Message: Trimmed } delivery when delivery.From == node.Self.Id && store.MayBeIntact && learner.AppliedThrough == 0:
                logger.Warning("Group {0}: no snapshot could be read. The learner restarts and tries again.", log.Group.Group);
                Context.Stop(Self);
                return;
            case Delivery { Message: Trimmed } delivery when delivery.From == node.Self.Id && store.Unreadable is not null && learner.AppliedThrough == 0:
                Context.Parent.Tell(new Damaged(
                    $"The snapshot {store.Unreadable} of group {log.Group.Group} is damaged. There is no other, and the log entries that it covers were deleted. "
                    + StorageFault.WayBack("that file")));
                return;
            case Delivery { Message: StateDigest digest } delivery:
                digests.On(delivery.From, digest, replica, Voters, effects);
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
            case PeerReached reached:
                compaction.OnReached(reached.Node, reached.Slot);
                return;
            case Chore.CheckRetention:
                compaction.Check();
                break;
            // Each step checks the length of the log.
            case Chore.CheckMemory:
                break;
            case ConnectivityChanged changed:
                learner.Connectivity = changed.View;
                digests.On(changed.View);
                time.OnConnectivity(Voters.IsQuorumHeard(node.Self.Id, changed.View.Hears));
                break;
            case Chore.CompareDigests:
                digests.OnTimer(replica, Voters, effects);
                break;
            case Protocol.Timer timer:
                retrier.End();
                report.OnRetry();
                learner.OnTimer(timer, node.Now, effects);
                break;
            // The learner has restarted since the read began, and is still catching up.
            case LocalQuery query when query.Slot > learner.AppliedThrough:
                query.Question.Fail(new NotAppliedException(
                    NotAppliedReason.NoQuorum, "This node's learner has restarted and is catching up. Ask again in a moment, or ask another node."));
                return;
            case LocalQuery query:
                query.Question.Ask(replica);
                return;
            case BeginWatch begin:
                watches.Tell(new AddWatcher(begin.Watcher, replica.Index, replica.Query(machine => begin.Watcher.Read(machine, replica.Index))));
                return;
            case AskProgress:
                watches.Tell(new ProgressHere(replica.Index));
                return;
            case SnapshotDamaged found when repair.OnDamaged(found, learner.AppliedThrough) && !log.Memory.IsCompacting:
            case TakeSnapshot when repair.IsDue(learner.AppliedThrough) && !log.Memory.IsCompacting:
                effects.Tell(new SnapshotWanted(learner.AppliedThrough));
                break;
            case TakeSnapshot when learner.AppliedThrough > log.Board.SnapshotSlot && !log.Memory.IsCompacting:
                learner.WantSnapshot(effects);
                break;
            case RenewRecords:
                compaction.DiscardThrough(learner.AppliedThrough, "damaged records");
                break;
            case SnapshotWritten written:
                OnWritten(written);
                break;
        }
        CarryOut();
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
        digests.OnApplied(replica, Voters, effects);
        differing.OnStep(digests.AgreedSlot, digests.ConfirmedSlot);
        if (digests.BeginWait(replica, Voters) is { } pause)
            Timers.StartSingleTimer(Chore.Digests, Chore.Digests, node.Draw(pause / 2, pause));
        compaction.OnStep(effects);
        pace.OnStepEnded();
        outbox.Add(effects, this);
        effects.Clear();
        if (compaction.CheckAfter is { } delay && !Timers.IsTimerActive(Chore.Retention))
            Timers.StartSingleTimer(Chore.Retention, Chore.Retention, delay);
        if (snapshots.HasArrived)
        {
            CarryOut(Install());
            return;
        }
        if (learner.AppliedThrough != log.Board.Applied || completed.Count > 0 || isRestored)
            client.Tell(new AppliedHere(learner.AppliedThrough, completed.Count > 0 ? completed.ToArray() : [], isRestored));
        if (notified.Count > 0)
            watches.Tell(new Changes(notified.ToArray()));
        pace.OnSent(client, watches);
        var applied = learner.AppliedThrough;
        for (var next = Math.Max(log.Board.Applied, applied - Math.Min(applied, MaxTimed)) + 1; next <= applied; next++)
            log.Times.Applied(next);
        completed.Clear();
        notified.Clear();
        log.Board.PublishProgress(new(learner.ChosenThrough, applied, replica.Index, replica.TimeMs));
        log.Board.Readiness.OnApplied(applied);
        time.OnApplied(replica.TimeMs, replica.TimeOrigin);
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
                completed.Add(m);
                break;
            case Notified m:
                notified.Add(m);
                break;
            // Clients of another cluster may have seen some of these numbers, so their watches must begin again.
            case NumbersSkipped m:
                notified.Clear();
                watches.Tell(new WatchesBegin(m.Index, m.Index, []));
                break;
            case Reconfigured m:
                Context.Parent.Tell(Applied(m.Configuration, m.Slot));
                break;
            case AcceptorWanted:
                Context.Parent.Tell(AcceptorNeeded.Instance);
                break;
            case Diverged m:
                differing.OnDiverged();
                report.OnDiverged();
                Context.Parent.Tell(new ReplicaStopped(StopAdvice.Of(m, log)));
                break;
            case Disagreement m:
                if (m.Nodes.Any(other => other.Slot > (m.IsOnlyInState ? digests.ConfirmedSlot : digests.AgreedSlot)))
                    differing.OnDisagreement(m.IsOnlyInState);
                report.On(m);
                break;
            case CommandSkipped m:
                report.On(m);
                // A later release of the app could apply the command in a replay.
                compaction.DiscardThrough(m.Slot, "skipped commands");
                Self.Tell(Chore.Memory);
                break;
            case ChunkReceived:
                report.OnSnapshotArrives();
                snapshots.On(told);
                break;
            case Paused:
                isPaused = true;
                break;
            case SnapshotWanted:
                snapshotBeganAt = node.Platform.Time.GetTimestamp();
                compaction.OnSnapshotWanted();
                snapshots.On(told);
                break;
            default:
                snapshots.On(told);
                break;
        }
    }

    private void Serve(NodeId to, SnapshotChunk chunk)
    {
        compaction.OnServed(to, chunk.Slot);
        log.Group.Send(to, "", chunk);
    }

    private void OnWritten(SnapshotWritten written)
    {
        compaction.OnSnapshotEnded(written.Mistake);
        if (written.Mistake is null)
        {
            log.Board.Reported.Counts.Snapshots.Add();
            log.Board.Reported.Counts.SnapshotBytes.Add(written.Bytes);
            OnSnapshotDurable(Math.Max(written.Slot, log.Board.SnapshotSlot));
            differing.OnOwnSnapshot(written.Slot);
            snapshots.OnWritten(written.Slot, written.Bytes, effects);
            return;
        }
        log.Board.Reported.Counts.SnapshotFailures.Add();
        snapshots.OnFailed();
        store.Notices.OnWriteFailed(written.Slot, written.Mistake);
        var ticks = SnapshotPauseFactor * node.Platform.Time.GetElapsedTime(snapshotBeganAt).Ticks;
        var pause = TimeSpan.FromTicks(Math.Clamp(ticks, MinSnapshotPause.Ticks, MaxSnapshotPause.Ticks));
        Timers.StartSingleTimer(nameof(TakeSnapshot), new TakeSnapshot(), pause);
    }

    private void OnSnapshotDurable(ulong slot)
    {
        repair.OnDurable(slot);
        store.Notices.ForgetFailedWrite();
        Timers.Cancel(nameof(TakeSnapshot));
    }

    private bool Install()
    {
        if (!snapshots.Install(effects))
            return false;
        OnSnapshotDurable(replica.AppliedSlot);
        report.OnRestored();
        BeginWatches();
        logger.Info("Group {0} was restored from another node's snapshot of slot {1}.", log.Group.Group, replica.AppliedSlot);
        return true;
    }

    private abstract record Chore : INoSerializationVerificationNeeded
    {
        public static readonly Chore Digests = new CompareDigests();
        public static readonly Chore Retention = new CheckRetention();
        public static readonly Chore Memory = new CheckMemory();

        public sealed record CompareDigests : Chore;

        public sealed record CheckRetention : Chore;

        public sealed record CheckMemory : Chore;
    }

    public static Props Props(LogContext log, IActorRef client, IActorRef watches) =>
        LocalProps.Create(() => new LogLearnerActor(log, client, watches));
}
