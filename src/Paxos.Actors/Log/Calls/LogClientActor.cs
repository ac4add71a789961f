using System.Diagnostics;
using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Platforms;
using Paxos.Actors.Reports;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Remoting;

namespace Paxos.Actors.Log;

/// <summary>Serves the calls for one log of this node. Each call gets exactly one answer, by its deadline.</summary>
internal sealed class LogClientActor : RestartingActor, IWithTimers, IHost
{
    private const string WhyAbandoned = "The node stopped, or met an error, before it answered.";

    private static readonly TimeSpan SweepInterval = TimeSpan.FromMilliseconds(20);

    private readonly NodeContext node;
    private readonly LogGroup group;
    private readonly LogBoard board;
    private readonly bool isOfLeases;
    private readonly LogClient client;
    private readonly VersionGate versions;
    private readonly Effects effects = new();
    private readonly Outbox outbox = new();
    private readonly Dictionary<ulong, (Completion Done, long Since)> commands = [];
    private readonly Dictionary<ulong, (LogRead Read, long Since)> reads = [];

    // In order of the deadlines, because all calls have the same timeout.
    private readonly Queue<(TimeSpan Deadline, ulong Call)> deadlines = new();

    // The calls that have left their table during this message, and may not have their outcome yet.
    private readonly List<object> inHand = [];
    private LogOpened? open;

    // Read once per message.
    private Now now;
    private ulong lastCall;
    private bool isFlushing;

    // This group's part of the node's pending bytes.
    private long countedBytes;
    private int countedCalls;

    public LogClientActor(NodeContext node, LogGroup log)
    {
        this.node = node;
        (group, board) = (log, log.Board);
        isOfLeases = log.Group.ToString() == ServiceGroups.Leases;
        versions = new VersionGate(node, log);
        client = new LogClient(Incarnations.Draw(node.Platform).Number, node.Settings.Log.Clients, node.Settings.Log.Sessions);
        client.HoldsCommands = true;
    }

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PostStop()
    {
        node.PendingBytes.Add(-countedBytes);
        node.Board.Memory.Calls.Add(-countedCalls);
        versions.Close();
        Abandon(new LogBatch([.. commands.Values.Select(each => each.Done), .. reads.Values.Select(each => each.Read), .. inHand]));
    }

    protected override void PostRestart(Exception reason)
    {
        client.OnApplied(board.Applied, effects);
        base.PostRestart(reason);
    }

    protected override Type? KindOfFact(object message) => message switch
    {
        Delivery { Message: LeaderIs or ReadRoute } route => route.Message.GetType(),
        LogOpened => typeof(LogOpened),
        _ => null,
    };

    // A second outcome for a call is ignored.
    protected override void Abandon(object message)
    {
        switch (message)
        {
            case LogBatch batch:
                foreach (var call in batch.Calls)
                    Abandon(call);
                break;
            case LogCommand { Done: var done }:
                Abandon(done);
                break;
            case SessionCommand { Done: var done }:
                Abandon(done);
                break;
            case Completion done:
                done.Fail(new OutcomeUnknownException($"{WhyAbandoned} The command may have been applied."));
                break;
            case LogRead read:
                read.Question.Fail(new NotAppliedException(NotAppliedReason.NoQuorum, WhyAbandoned));
                break;
            case Watch watch:
                watch.Watcher.End(new NotAppliedException(NotAppliedReason.NoQuorum, WhyAbandoned));
                break;
        }
    }

    protected override void Handle(object message)
    {
        // This comes first, because the learner would stall if an exception lost the message.
        (message as LearnerPace.Handled)?.Release();
        now = node.Now;
        ReleaseCommands();
        switch (message)
        {
            case LogOpened opened:
                open = opened;
                break;
            case LogCommand or SessionCommand or LogRead:
                OnCall(message);
                break;
            case TakeSnapshot:
                open?.Supervisor.Tell(message);
                break;
            case LogBatch batch:
                foreach (var call in batch.Calls)
                    OnCall(call);
                break;
            case Watch watch when Refusal() is { } refused:
                watch.Watcher.End(refused);
                break;
            case Watch:
                WakeReplica();
                open!.Supervisor.Tell(message);
                break;
            // Calls that are already in the mailbox come before Flush, so they share one message to the leader.
            case Flush:
                isFlushing = false;
                client.Flush(now, effects);
                break;
            case Delivery delivery:
                client.On(delivery.From, delivery.Message, now, effects);
                break;
            case AppliedHere applied:
                OnApplied(applied);
                break;
            case Protocol.Timer timer:
                client.OnTimer(timer, now, effects);
                break;
            case Sweep:
                GiveUpOverdue();
                break;
            case CheckVersions:
                ReleaseWaiting();
                break;
        }
        outbox.Add(effects, this);
        effects.Clear();
        inHand.Clear();
        CountBytes();
        if (open is not null)
            open.Log.Board.Reported.Counts.PendingCalls = commands.Count + reads.Count;
    }

    // Invariant: no command enters the log before the oldest rules, because replicas would reject or skip it. A leader of this release
    // writes them first, but one of the previous release waits for all members.
    private void ReleaseCommands()
    {
        if (!client.HoldsCommands || board.Rules < node.Board.OldestRules)
            return;
        client.HoldsCommands = false;
        client.Flush(now, effects);
    }

    private void OnCall(object call)
    {
        switch (call)
        {
            case LogCommand command when HasVersion(call, command.Payload, command.Done):
                OnCommand(command);
                break;
            case SessionCommand command when command.Command is not Command.Apply apply || HasVersion(call, apply.Payload, command.Done):
                OnCommand(command);
                break;
            case LogRead read:
                OnRead(read);
                break;
        }
    }

    private bool HasVersion(object call, Value payload, Completion done)
    {
        if (!versions.IsNeeded && !versions.LacksRules(call))
            return true;
        // A node that serves nothing has a better reason than the version. It may serve a moment later, so the call must end here.
        if (Refusal(isWrite: true) is { } refusal)
        {
            done.Fail(refusal);
            return false;
        }
        if (versions.Admits(call, payload, done))
            return true;
        if (!versions.IsEmpty && !Timers.IsTimerActive(CheckVersions.Instance))
            Timers.StartPeriodicTimer(CheckVersions.Instance, CheckVersions.Instance, SweepInterval);
        return false;
    }

    private void ReleaseWaiting()
    {
        var released = versions.Release();
        inHand.AddRange(released);
        foreach (var call in released)
        {
            // The log must look back for a copy of the call over the wait too.
            OnCall(call is LogCommand { RepeatedWithinMs: > 0 } repeated
                ? repeated with { RepeatedWithinMs = repeated.RepeatedWithinMs + (ulong)versions.Patience.TotalMilliseconds }
                : call);
        }
        if (versions.IsEmpty)
            Timers.Cancel(CheckVersions.Instance);
    }

    // Only the library calls the group of the leases.
    private void SubmitKeyed(LogCommand command, string key) => client.SubmitKeyed(
        lastCall, TransientKeys.Unmark(key), command.Payload, now, effects, command.RepeatedWithinMs, command.Generation, command.Origin,
        isTransient: isOfLeases || TransientKeys.Includes(key));

    private void OnCommand(LogCommand command)
    {
        if (!(command.IsUrgent || HasRoom(command.Done, command.Payload)) || !TryBegin(command.Done))
            return;
        if (command.Key is { } key)
            SubmitKeyed(command, key);
        else if (command.IsUrgent)
            client.SubmitUrgent(lastCall, command.Payload, now, effects);
        else
            client.Submit(lastCall, command.Payload, now, effects, command.Generation, command.Origin);
    }

    private void OnCommand(SessionCommand command)
    {
        if (command.Command is Command.Apply apply && !HasRoom(command.Done, apply.Payload))
            return;
        if (TryBegin(command.Done))
            client.Relay(lastCall, command.Command, now, effects);
    }

    private void CountBytes()
    {
        if (client.PendingBytes != countedBytes)
            node.PendingBytes.Add(client.PendingBytes - countedBytes);
        countedBytes = client.PendingBytes;
        if (client.Pending != countedCalls)
            node.Board.Memory.Calls.Add(client.Pending - countedCalls);
        countedCalls = client.Pending;
    }

    // A group without calls always takes one, so busy groups do not stop the leases.
    private bool HasTooManyCalls =>
        client.Pending > 0 && node.Board.Memory.Calls.Value - countedCalls + client.Pending >= node.Settings.Log.Limits.CallsOfNode
        || node.Platform.Observer?.RefusesCall() == true;

    // The client limits its own group. This refuses a command if the other groups have used the rest.
    private bool HasRoom(Completion done, Value payload)
    {
        var others = node.PendingBytes.Value - countedBytes;
        var fits = others == 0 || others + client.PendingBytes + payload.Bytes.Length <= node.Settings.Log.Clients.MaxPendingBytes;
        if (fits && !HasTooManyCalls)
            return true;
        open?.Log.Board.Reported.Counts.Ended(new CallNotApplied(0, CallRejection.Overloaded));
        done.Fail(NotApplied(CallRejection.Overloaded));
        return false;
    }

    /// <summary>Begins a call, or refuses it and returns false.</summary>
    private bool TryBegin(Completion done)
    {
        if (Refusal(isWrite: true) is { } refusal)
        {
            done.Fail(refusal);
            return false;
        }
        commands.Add(Begin(), (done, node.Platform.Time.GetTimestamp()));
        return true;
    }

    private void OnRead(LogRead read)
    {
        if (Refusal() is { } refused)
        {
            read.Question.Fail(refused);
        }
        else if (read.IsLocal)
        {
            open!.Supervisor.Tell(new LocalQuery(read.Question, 0));
            WakeReplica();
        }
        else if (HasTooManyCalls)
        {
            open!.Log.Board.Reported.Counts.Ended(new ReadFailed(0, CallRejection.Overloaded));
            read.Question.Fail(NotApplied(CallRejection.Overloaded));
        }
        else
        {
            reads.Add(Begin(), (read, node.Platform.Time.GetTimestamp()));
            client.Read(lastCall, now, effects);
        }
    }

    // The leader hears nothing of a watch or a local read. A linearizable read makes it send the Chosen that it may be holding back.
    private void WakeReplica()
    {
        if (group.Audience.OnCall(now))
            OnRead(new LogRead(new Question<bool>(static _ => true), IsLocal: false));
    }

    private ulong Begin()
    {
        group.Audience.OnCall(now);
        // Most groups are idle, so the timer runs only while a call waits.
        if (deadlines.Count == 0)
            Timers.StartPeriodicTimer(Sweep.Instance, Sweep.Instance, SweepInterval);
        deadlines.Enqueue((Monotonic + node.Settings.OperationTimeout, ++lastCall));
        if (!isFlushing)
        {
            isFlushing = true;
            Self.Tell(Flush.Instance);
        }
        return lastCall;
    }

    private NotAppliedException? Refusal(bool isWrite = false) => node.Board.RefusalOf(board, isWrite)
        ?? (open is null ? new NotAppliedException(NotAppliedReason.Forming, "This node is still starting. Try again in a moment.") : null);

    private void OnApplied(AppliedHere applied)
    {
        foreach (var completed in applied.Completed)
            client.OnCompleted(completed, now, effects);
        if (applied.IsRestored)
        {
            client.OnSkipped(applied.Slot, effects);
            client.Flush(now, effects);
        }
        client.OnApplied(applied.Slot, effects);
        if (!versions.IsEmpty)
            ReleaseWaiting();
    }

    private void GiveUpOverdue()
    {
        while (deadlines.TryPeek(out var oldest))
        {
            var isWaiting = commands.ContainsKey(oldest.Call) || reads.ContainsKey(oldest.Call);
            if (isWaiting && oldest.Deadline > Monotonic)
                return;
            deadlines.Dequeue();
            if (isWaiting)
                client.GiveUp(oldest.Call, effects);
        }
        Timers.Cancel(Sweep.Instance);
    }

    private static TimeSpan Monotonic => Context.System.Scheduler.MonotonicClock;

    void IHost.Send(NodeId to, Message message)
    {
        if (open is null)
            return;
        // An acceptor that cannot write keeps restarting, and would lose some reads.
        if (message is Vouch vouch && node.Board.Storage.IsLogFailing(open.Log.Group.Group))
            (to, message) = (vouch.Leader, new ConfirmRead(vouch.Id));
        var traceParent = Spans.AreWanted && message is Submit submit ? TraceParentOf(submit) : null;
        if (to == node.Self.Id)
            open.Log.Router.Deliver(open.Log, new Delivery(to, "", message) { TraceParent = traceParent }, open.Supervisor);
        else
            open.Log.Group.Send(to, "", message, traceParent);
    }

    // A message carries the commands of many callers, but only one trace context, which belongs to the first traced caller. The spans of
    // the other callers link to it.
    private string? TraceParentOf(Submit submit)
    {
        Activity? first = null;
        foreach (var call in client.CallsIn(submit))
        {
            if (!commands.TryGetValue(call, out var command) || command.Done.Span is not { Recorded: true } span)
                continue;
            if (first is null)
                first = span;
            else
                span.AddLink(new ActivityLink(first.Context));
        }
        return first?.TraceParent();
    }

    void IHost.StartTimer(Protocol.Timer timer, TimeSpan min, TimeSpan max) => Timers.StartSingleTimer(timer, timer, node.Draw(min, max));

    void IHost.StopTimer(Protocol.Timer timer) => Timers.Cancel(timer);

    void IHost.Tell(Effect.Told told)
    {
        open?.Log.Board.Reported.Counts.Ended(told);
        switch (told)
        {
            case CallCompleted m when TryTakeCommand(m.CallId, out var command):
                open!.Log.Times.Completed(command.Since);
                node.Board.Reported.Calls.Wrote(command.Since);
                Complete(command.Done, m.Result);
                break;
            case CallNotApplied m when TryTakeCommand(m.CallId, out var command):
                command.Done.Fail(NotApplied(m.Reason));
                break;
            case CallUnknown m when TryTakeCommand(m.CallId, out var command):
                command.Done.Fail(new OutcomeUnknownException(
                    "The command was sent, but no answer came in time. It may have been applied, or may be applied later."
                    + node.Board.Reported.QuarantineCause));
                break;
            case ReadReady m when TryTakeRead(m.CallId, out var read):
                node.Board.Reported.Calls.Read(read.Since);
                open!.Supervisor.Tell(new LocalQuery(read.Read.Question, m.Slot));
                break;
            case ReadFailed m when TryTakeRead(m.CallId, out var read):
                read.Read.Question.Fail(Refusal() ?? Unanswered(m.Reason, read.Since));
                break;
        }
    }

    private bool TryTakeCommand(ulong call, out (Completion Done, long Since) command)
    {
        if (!commands.Remove(call, out command))
            return false;
        inHand.Add(command.Done);
        return true;
    }

    private bool TryTakeRead(ulong call, out (LogRead Read, long Since) read)
    {
        if (!reads.Remove(call, out read))
            return false;
        inHand.Add(read.Read);
        return true;
    }

    private void Complete(Completion command, Result result)
    {
        switch (result.Kind)
        {
            case ResultKind.Done:
                command.Succeed(result.Value);
                break;
            case ResultKind.Failed:
                command.Fail(new CommandFailedException(result.Failure.Message) { ExceptionType = result.Failure.Type });
                break;
            case ResultKind.SessionExpired:
                command.Fail(new SessionExpiredException("The session ended before the command was applied. This attempt did not apply it."));
                break;
            case ResultKind.KeyConflict:
                command.Fail(new KeyConflictException("The idempotency key was used for another command. This command was not applied."));
                break;
            case ResultKind.OverQuota:
                command.Fail(new NotAppliedException(NotAppliedReason.QuotaExceeded, node.Board.Quota.Refusal));
                break;
            case ResultKind.Revoked:
                command.Fail(new RevokedException(Generations.Decode(result.Value)));
                break;
            // Not a result, because an app that has also sent the call to another member must treat the outcome as unknown.
            case ResultKind.Busy:
                command.Fail(new NotAppliedException(
                    NotAppliedReason.Overloaded, "Concurrent transactions read too many bytes. Try again, with the same idempotency key."));
                break;
            case ResultKind.KeysFull:
                command.Fail(new NotAppliedException(
                    NotAppliedReason.Overloaded,
                    $"Group {group.Group} has reached its capacity of {result.Value} idempotency keys, so it takes no new key until "
                    + "older ones end. Raise paxos.log.idempotency-capacity, or lower paxos.log.idempotency-keep, on all nodes."));
                break;
            case ResultKind.ResultDropped:
                command.Fail(new OutcomeUnknownException(
                    "An earlier call with this idempotency key has run, but its result was dropped (paxos.log.idempotency-max-bytes). "
                    + "This call was not applied, and a retry gets the same answer. Read the state to learn the outcome."));
                break;
            case ResultKind.TooFarAhead:
                command.Fail(NotApplied(CallRejection.Overloaded));
                break;
            default:
                command.Fail(new OutcomeUnknownException("The log no longer has the result of this command. The command may have been applied."));
                break;
        }
    }

    // A read also ends as overloaded if the leader has confirmed it, but this node has not applied the log up to there in time.
    private NotAppliedException Unanswered(CallRejection reason, long since) =>
        reason == CallRejection.Overloaded && node.Platform.Time.GetElapsedTime(since) >= node.Settings.OperationTimeout - SweepInterval
            ? new NotAppliedException(
                NotAppliedReason.Overloaded, "This node has not caught up with the log in time. Its status and its log may say why.")
            : NotApplied(reason);

    private NotAppliedException NotApplied(CallRejection reason) => reason == CallRejection.Overloaded
        ? new NotAppliedException(NotAppliedReason.Overloaded, "Too many calls are in progress (paxos.log.max-in-flight, max-in-flight-bytes, queue-bytes). Try again later.")
        : client.HoldsCommands && node.Board.WhyRulesAreOld(board) is { } why ? new NotAppliedException(NotAppliedReason.NoQuorum, why)
        : new NotAppliedException(
            NotAppliedReason.NoQuorum,
            "There is no leader, or the leader is unreachable. Nothing was proposed. " + (IsPending
                ? $"Group {group.Group} waits until a majority of the voters has its state machine."
                : $"Check that enough nodes are up.{node.Board.Reported.QuarantineCause}"));

    private bool IsPending =>
        node.Board.Reported.Rollout.IsPending(group, node.Board) && node.Board.HasHeartbeatsOfQuorum(board.State, node.Self);

    private sealed record CheckVersions : INoSerializationVerificationNeeded
    {
        public static readonly CheckVersions Instance = new();
    }

    public static Props Props(NodeContext node, LogGroup log) => LocalProps.Create(() => new LogClientActor(node, log));
}
