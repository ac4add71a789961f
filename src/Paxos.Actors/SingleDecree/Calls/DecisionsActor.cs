using System.Text;
using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Platforms;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.Remoting;

namespace Paxos.Actors.SingleDecree;

internal sealed record GroupOpened(GroupContext Group, IActorRef Roles) : INoSerializationVerificationNeeded;

/// <summary>
/// Gives the calls for decisions to a proposer on this node or another one. Each call gets exactly one answer, by its deadline.
/// </summary>
internal sealed class DecisionsActor(NodeContext node) : RestartingActor, IWithTimers
{
    // At the deadline, the proposer is asked whether the value may be chosen. If it is silent for this long, it has lost the call.
    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(500);

    // A value is on the disk three times until compaction: in the journal, in the store, and in its write-ahead log.
    private const int CopiesOnDisk = 3;

    private readonly ILoggingAdapter log = Context.GetLogger();
    private readonly Predicate<NodeId> isUp = node.Board.Peers.HasRecentHeartbeat;
    private readonly Dictionary<ulong, Pending> pending = [];
    private readonly HashSet<Caller.Remote> handedOn = [];

    // The holes for which a read is in progress.
    private readonly HashSet<string> repairing = new(StringComparer.Ordinal);

    // The long calls that may still be in the mailbox of a role.
    private readonly Queue<LongCall> passedOn = new();
    private GroupOpened? open;
    private ProposerChoice? proposers;
    private long pendingBytes;

    // Random, so that a late answer from before a restart matches no new call.
    private ulong lastCall = unchecked((ulong)node.Platform.Random.NextInt64(long.MinValue, long.MaxValue));

    // The last call before the current message.
    private ulong callBefore;
    private uint turn;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void PostStop()
    {
        foreach (var (id, call) in pending)
        {
            Withdraw(id, call);
            Reply(call.Caller, Interrupted(call.Request));
        }
    }

    protected override Type? KindOfFact(object message) => message is GroupOpened ? typeof(GroupOpened) : null;

    // Each way to handle a request ends with its reply, or with its entry in the table or in the mailbox of a role.
    protected override void Abandon(object message)
    {
        if (message is LongCall call)
            call.End(Interrupted(call.Request));
        else if (message is Decision.Request request && !(lastCall != callBefore && pending.ContainsKey(lastCall)))
            Sender.Tell(Interrupted(request));
    }

    protected override void Handle(object message)
    {
        callBefore = lastCall;
        switch (message)
        {
            case GroupOpened opened:
                open = opened;
                Context.Watch(opened.Roles);
                break;
            case Terminated:
                foreach (var lost in passedOn.Where(call => !call.IsTaken))
                    lost.Fail(Decision.Failure.NotMember, node.Board.Refusal?.Message ?? "This node has stopped.");
                passedOn.Clear();
                break;
            case Decision.Request request and (Decision.Wait or Decision.Retire):
                var sender = Sender;
                Begin(new LongCall(request, response => sender.Tell(response, ActorRefs.NoSender)) { Sender = sender });
                break;
            case LongCall longCall:
                Begin(longCall);
                break;
            case CallCanceled:
                open?.Roles.Tell(message);
                break;
            case Decision.Request request:
                var answered = node.Platform.Observer is null ? null : new TaskCompletionSource<Decision.Response>();
                _ = node.Platform.Observer?.OnCallAsync(DecisionCalls.CallFor(node, request), answered!.Task);
                Begin(request, node.Settings.OperationTimeout, new Caller.Local(Sender, answered));
                break;
            // The outcome of the first call was unknown, so its value may still be chosen. Half of each limit stays free for users.
            case Relayed { Told: Abandoned instance } when pending.Count <= node.Settings.MaxInFlight / 2
                && pendingBytes <= node.Settings.Buffers.DecisionsInFlight / 2:
                Propose(new Decision.Decide(instance.Name, instance.Value.ToString()), node.Settings.OperationTimeout, new Caller.Nobody());
                break;
            case Relayed { Told: ReadWanted hole } when pending.Count < node.Settings.MaxInFlight && repairing.Add(hole.Name):
                Propose(new Decision.Read(hole.Name), node.Settings.OperationTimeout, new Caller.Nobody());
                break;
            case Delivery { Message: Forward forward } delivery:
                OnForward(forward, new Caller.Remote(delivery.From, forward.Id));
                break;
            case Delivery { Message: Answer answer } delivery:
                OnAnswer(delivery.From, answer);
                break;
            case Again again when pending.TryGetValue(again.Call, out var call):
                HandOn(again.Call, call);
                break;
            case CallEnded ended when pending.TryGetValue(ended.Id, out var call):
                OnEnded(ended, call);
                break;
            // The grace period begins only now. Otherwise a pause of the process could use it up before the proposer has run.
            case Due due when pending.TryGetValue(due.Call, out var call):
                Withdraw(due.Call, call);
                Timers.StartSingleTimer(due.Call, new Overdue(due.Call), Grace);
                break;
            case Overdue overdue when pending.TryGetValue(overdue.Call, out var late):
                End(overdue.Call, NoAnswer(late));
                break;
        }
    }

    // These calls have limits of their own.
    private void Begin(LongCall call)
    {
        if (Refusal(call.Request) is { Failure: not Decision.Failure.Overloaded } failed)
        {
            call.End(failed);
            return;
        }
        while (passedOn.TryPeek(out var oldest) && oldest.IsTaken)
            passedOn.Dequeue();
        passedOn.Enqueue(call);
        open!.Roles.Tell(call);
    }

    private void Begin(Decision.Request request, TimeSpan timeout, Caller caller)
    {
        if (Refusal(request) is { } failed)
        {
            Reply(caller, failed);
            return;
        }
        if (Decision.ResponseTo(request.Name, node.Board.Decisions.Known?.TryAnswer(request.Name)) is { } known)
            Reply(caller, known);
        // At a limit, a proposal becomes a read, because a name that is decided needs no room.
        else if (request is Decision.Decide decide && caller is Caller.Local && LimitFor(decide) is { } refusal)
            Propose(new Decision.Read(request.Name), timeout, caller, ifUndecided: refusal);
        else
            Propose(request, timeout, caller);
    }

    private Decision.Failed? LimitFor(Decision.Decide decide)
    {
        if (node.Board.Decisions.OpenBytes is var openBytes && openBytes >= 2 * node.Settings.Buffers.DecisionsOpen)
        {
            return new Decision.Failed(
                decide.Name,
                Decision.Failure.Overloaded,
                $"This node has unfinished decisions of {openBytes} bytes, "
                + "which is the limit that follows from paxos.memory-bytes. Try again later.");
        }
        var bytes = CopiesOnDisk * (ChosenRow.BytesOf(decide.Name) + Encoding.UTF8.GetByteCount(decide.Value));
        return node.Board.Disk.Admit(bytes, pendingBytes, open!.Group.Configuration, isUp, log) is not { } full
            ? null
            : new Decision.Failed(
                decide.Name,
                Decision.Failure.QuotaExceeded,
                $"Nothing was proposed, because the disk of node {full} has reached its reserve of free space. {DiskReserve.WayOut}");
    }

    private void Propose(Decision.Request request, TimeSpan timeout, Caller caller, Decision.Failed? ifUndecided = null)
    {
        var id = unchecked(++lastCall);
        var hasProposer = Proposers.IncludesSelf;
        var call = new Pending(request, caller, Now + timeout, new DecisionCall(hasProposer, turn++), ifUndecided)
        {
            IsWithProposer = hasProposer,
        };
        pending.Add(id, call);
        pendingBytes += SizeOf(request);
        Timers.StartSingleTimer(id, new Due(id), timeout);
        open!.Roles.Tell(new Call(id, timeout, request, hasProposer));
        // On a full disk, this node's proposer may be unable to store its ballot.
        if (caller is not Caller.Remote && DecisionCall.NeedsOthers(open.Group.Configuration, node.Self.Id, hasProposer && !IsFull))
            HandOn(id, call);
    }

    // The other node repeats the message until it gets an answer.
    private void OnForward(Forward forward, Caller.Remote caller)
    {
        if (handedOn.Add(caller))
            Begin(forward.Request, forward.Timeout, caller);
    }

    private void HandOn(ulong id, Pending call)
    {
        var left = call.Deadline - Now;
        if (left <= TimeSpan.Zero)
            return;
        if (call.Judge.HandOn([.. Proposers.Others.Where(node.Board.Peers.HasRecentHeartbeat)]) is { } proposer)
            open!.Group.Send(proposer, "", new Forward(id, left, call.Request));
        Timers.StartSingleTimer((id, nameof(Again)), new Again(id), node.Settings.HeartbeatInterval);
    }

    private void OnAnswer(NodeId from, Answer answer)
    {
        if (answer.Response is Decision.Decided decided)
            open?.Roles.Tell(new Delivery(from, decided.Name, new Chosen(Value.FromUtf8(decided.Value))));
        // A failure does not end the call, because another proposer may have been asked too.
        if (answer.Response is not Decision.Failed { Range: null })
            End(answer.Id, answer.Response);
    }

    private void OnEnded(CallEnded ended, Pending call)
    {
        call.IsWithProposer &= !ended.IsFromProposer;
        if (ended.Response is Decision.Failed { Failure: var failure, Range: null })
        {
            var outcome = failure == Decision.Failure.OutcomeUnknown ? CallOutcome.Unknown : CallOutcome.NotProposed;
            if (call.Judge.ProposerFailed(outcome) == CallOutcome.Pending)
                return;
        }
        End(ended.Id, ended.Response);
    }

    // The proposer has no deadline and no limit of its own, so it must keep no call that has ended here. The withdrawal takes
    // the same way as the call, so that it cannot overtake the call.
    private void Withdraw(ulong id, Pending call)
    {
        if (call.IsWithProposer && node.Board.Refusal is null)
            open!.Roles.Tell(new CallWithdrawn(id));
        call.IsWithProposer = false;
    }

    private Decision.Failed? Refusal(Decision.Request request)
    {
        if (request.Problem is { } problem)
            return new Decision.Failed(request.Name, Decision.Failure.Invalid, problem);
        if (node.Board.Refusal is var (reason, message))
        {
            return new Decision.Failed(
                request.Name, reason == NotAppliedReason.NotMember ? Decision.Failure.NotMember : Decision.Failure.Forming, message);
        }
        if (open is null)
        {
            return new Decision.Failed(
                request.Name,
                Decision.Failure.NotMember,
                "This node takes no part in decisions. Ask another node.");
        }
        if (pendingBytes >= node.Settings.Buffers.DecisionsInFlight)
        {
            return new Decision.Failed(
                request.Name,
                Decision.Failure.Overloaded,
                $"This node has calls of {pendingBytes} bytes in progress, which is its limit (paxos.decisions.max-in-flight-bytes). Try again later.");
        }
        return pending.Count < node.Settings.MaxInFlight && node.Platform.Observer?.RefusesCall() != true
            ? null
            : new Decision.Failed(
                request.Name,
                Decision.Failure.Overloaded,
                $"This node has {pending.Count} calls in progress, which is its limit (paxos.decisions.max-in-flight). Try again later.");
    }

    private static int SizeOf(Decision.Request request) =>
        (request.Name.Length + (request is Decision.Decide decide ? decide.Value.Length : 0)) * sizeof(char);

    private ProposerChoice Proposers => ReferenceEquals(proposers?.Configuration, open!.Group.Configuration)
        ? proposers
        : proposers = new ProposerChoice(node.Settings, open.Group.Configuration);

    private void End(ulong call, Decision.Response response)
    {
        if (!pending.TryGetValue(call, out var ended))
            return;
        pendingBytes -= SizeOf(ended.Request);
        Withdraw(call, ended);
        Timers.Cancel(call);
        Timers.Cancel((call, nameof(Again)));
        // The learner of such a node may still ask for the value.
        if (!node.Settings.Self.Roles.HasFlag(NodeRoles.Proposer | NodeRoles.Acceptor))
            open!.Roles.Tell(new CallEnded(call, response));
        if (response is Decision.Undecided && ended.IfUndecided is { } refusal)
            response = refusal;
        if (ended.Caller is Caller.Nobody)
            repairing.Remove(ended.Request.Name);
        else if (response is Decision.Failed { Range: null } failed && node.Board.Decisions.Known?.IsHole(failed.Name) == true)
            response = failed with { Message = LostValue(failed.Name) };
        else if (response is Decision.Failed { Failure: Decision.Failure.NoQuorum or Decision.Failure.OutcomeUnknown } unanswered)
            response = unanswered with { Message = unanswered.Message + node.Board.Reported.QuarantineCause };
        Reply(ended.Caller, response);
        pending.Remove(call);
    }

    private static Decision.Failed Interrupted(Decision.Request request) => request is Decision.Decide or Decision.Retire
        ? new(request.Name, Decision.Failure.OutcomeUnknown, "The node stopped, or met an error. The request may still take effect.")
        : new(request.Name, Decision.Failure.NoQuorum, "The node stopped, or met an error, before it answered. Ask again.");

    private bool IsFull => !node.Board.Disk.HasRoom(node.Self.Id);

    private static string LostValue(string name) =>
        $"This node has lost the value of '{name}', and no other member has sent the value in time. The node's status has the remedy.";

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    private void Reply(Caller caller, Decision.Response response)
    {
        switch (caller)
        {
            case Caller.Local local:
                local.Observed?.TrySetResult(response);
                local.Actor.Tell(response);
                break;
            case Caller.Remote remote:
                handedOn.Remove(remote);
                open?.Group.Send(remote.Node, "", new Answer(remote.Call, response));
                break;
        }
    }

    private static Decision.Failed NoAnswer(Pending call) => call switch
    {
        { Request: Decision.Read read } => new Decision.Failed(read.Name, Decision.Failure.NoQuorum, "No answer came in time."),
        _ when call.Judge.Expire() == CallOutcome.NotProposed => new Decision.Failed(
            call.Request.Name,
            Decision.Failure.NoQuorum,
            "Nothing was proposed, because this node has no proposer and cannot reach any node that has one. Are enough nodes up?"),
        _ => new Decision.Failed(
            call.Request.Name,
            Decision.Failure.OutcomeUnknown,
            "No proposer answered in time. The value may be chosen, now or later. Ask again to find out."),
    };

    private abstract record Caller
    {
        public sealed record Local(IActorRef Actor, TaskCompletionSource<Decision.Response>? Observed) : Caller;

        public sealed record Remote(NodeId Node, ulong Call) : Caller;

        public sealed record Nobody : Caller;
    }

    private sealed record Pending(
        Decision.Request Request, Caller Caller, TimeSpan Deadline, DecisionCall Judge, Decision.Failed? IfUndecided)
    {
        public bool IsWithProposer { get; set; }
    }

    private sealed record Again(ulong Call) : INoSerializationVerificationNeeded;

    private sealed record Due(ulong Call) : INoSerializationVerificationNeeded;

    private sealed record Overdue(ulong Call) : INoSerializationVerificationNeeded;

    public static Props Props(NodeContext node) => LocalProps.Create(() => new DecisionsActor(node));
}
