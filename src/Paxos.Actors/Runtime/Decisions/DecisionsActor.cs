using Akka.Actor;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

internal sealed record GroupOpened(GroupContext Group, IActorRef Roles) : INoSerializationVerificationNeeded;

/// <summary>
/// Gives the calls for decisions to a proposer on this node or another one. Each call gets exactly one answer, by its deadline.
/// </summary>
internal sealed class DecisionsActor(NodeContext node) : UntypedActor, IWithTimers
{
    // The proposer answers at the deadline. If there is still no answer this long after the deadline, the proposer has lost the call.
    private static readonly TimeSpan Grace = TimeSpan.FromMilliseconds(500);

    private readonly Dictionary<ulong, Pending> pending = [];
    private readonly HashSet<Caller.Remote> handedOn = [];
    private GroupOpened? open;
    private long pendingBytes;

    // Random, so that a late answer from before a restart matches no new call.
    private ulong lastCall = unchecked((ulong)node.Platform.Random.NextInt64(long.MinValue, long.MaxValue));
    private uint turn;

    public ITimerScheduler Timers { get; set; } = null!;

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case GroupOpened opened:
                open = opened;
                break;
            case Decision.Request request:
                Begin(request, node.Settings.OperationTimeout, new Caller.Local(Sender));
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
            case Due due when pending.ContainsKey(due.Call):
                Timers.StartSingleTimer(due.Call, new Overdue(due.Call), Grace);
                break;
            case Overdue overdue when pending.TryGetValue(overdue.Call, out var late):
                End(overdue.Call, NoAnswer(late));
                break;
        }
    }

    private void Begin(Decision.Request request, TimeSpan timeout, Caller caller)
    {
        if (Refusal(request) is { } failed)
        {
            Reply(caller, failed);
            return;
        }
        var id = unchecked(++lastCall);
        var call = new Pending(request, caller, Now + timeout, new DecisionCall(HasProposer, turn++));
        pending.Add(id, call);
        pendingBytes += SizeOf(request);
        Timers.StartSingleTimer(id, new Due(id), timeout);
        open!.Roles.Tell(new Call(id, timeout, request));
        if (caller is Caller.Local && DecisionCall.NeedsOthers(open.Group.Configuration, node.Self.Id, HasProposer))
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
        if (call.Judge.HandOn(OtherProposers()) is { } proposer)
            open!.Group.Send(proposer, "", new Forward(id, left, call.Request));
        Timers.StartSingleTimer((id, nameof(Again)), new Again(id), node.Settings.HeartbeatInterval);
    }

    private void OnAnswer(NodeId from, Answer answer)
    {
        if (answer.Response is Decision.Decided decided)
            open?.Roles.Tell(new Delivery(from, decided.Name, new Chosen(Value.FromUtf8(decided.Value))));
        // A failure does not end the call, because another proposer may have been asked too.
        if (answer.Response is not Decision.Failed)
            End(answer.Id, answer.Response);
    }

    private void OnEnded(CallEnded ended, Pending call)
    {
        if (ended.Response is Decision.Failed { Failure: var failure })
        {
            var outcome = failure == Decision.Failure.OutcomeUnknown ? CallOutcome.Unknown : CallOutcome.NotProposed;
            if (call.Judge.ProposerFailed(outcome) == CallOutcome.Pending)
                return;
        }
        End(ended.Id, ended.Response);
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
        return pending.Count < node.Settings.MaxInFlight
            ? null
            : new Decision.Failed(
                request.Name,
                Decision.Failure.Overloaded,
                $"This node has {pending.Count} calls in progress, which is its limit (paxos.decisions.max-in-flight). Try again later.");
    }

    private static int SizeOf(Decision.Request request) =>
        (request.Name.Length + (request is Decision.Decide decide ? decide.Value.Length : 0)) * sizeof(char);

    private bool HasProposer => node.Settings.Self.Roles.HasFlag(NodeRoles.Proposer);

    // A voter that is not in this node's settings has the default roles.
    private List<NodeId> OtherProposers()
    {
        var members = node.Settings.Members;
        return members.Values.Where(member => member.Roles.HasFlag(NodeRoles.Proposer)).Select(member => member.Id)
            .Concat(open!.Group.Configuration.Voters.Select(voter => voter.Id).Where(voter => !members.ContainsKey(voter)))
            .Where(id => id != node.Self.Id && node.Board.IsHeard(id)).ToList();
    }

    private void End(ulong call, Decision.Response response)
    {
        if (!pending.Remove(call, out var ended))
            return;
        pendingBytes -= SizeOf(ended.Request);
        Timers.Cancel(call);
        Timers.Cancel((call, nameof(Again)));
        Reply(ended.Caller, response);
    }

    private static TimeSpan Now => Context.System.Scheduler.MonotonicClock;

    private void Reply(Caller caller, Decision.Response response)
    {
        switch (caller)
        {
            case Caller.Local local:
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
            "Nothing was proposed, because this node has no proposer and hears no node that has one. Are enough nodes up?"),
        _ => new Decision.Failed(
            call.Request.Name,
            Decision.Failure.OutcomeUnknown,
            "No proposer answered in time. The value may be chosen, now or later. Ask again to find out."),
    };

    private abstract record Caller
    {
        public sealed record Local(IActorRef Actor) : Caller;

        public sealed record Remote(NodeId Node, ulong Call) : Caller;
    }

    private sealed record Pending(Decision.Request Request, Caller Caller, TimeSpan Deadline, DecisionCall Judge);

    private sealed record Again(ulong Call) : INoSerializationVerificationNeeded;

    private sealed record Due(ulong Call) : INoSerializationVerificationNeeded;

    private sealed record Overdue(ulong Call) : INoSerializationVerificationNeeded;

    public static Props Props(NodeContext node) => Akka.Actor.Props.Create(() => new DecisionsActor(node));
}
