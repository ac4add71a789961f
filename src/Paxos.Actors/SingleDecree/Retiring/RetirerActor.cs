using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Decisions;
using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.Remoting;

namespace Paxos.Actors.SingleDecree;

/// <summary>Serves one retirement. It surveys the range in this node's store, and then hosts a <see cref="Retirer"/>.</summary>
/// <remarks>
/// A quorum suffices. But the actor waits a moment longer for the other members that it hears, so that none of them tells an old value
/// after the call.
/// </remarks>
internal sealed class RetirerActor(GroupContext group, Decision.Retire request, LongCall call) : UntypedActor, IWithTimers
{
    // A forced retirement needs the survey only for its report, and must end within the timeout of a client.
    private const int StepsWhenForced = 500;

    private readonly ILoggingAdapter log = Context.GetLogger();
    private RangeSurvey? survey;
    private Retirer? retirer;
    private Decision.Response? response;
    private int steps;

    private enum Due
    {
        Survey,
        Retry,
        Deadline,
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private NodeContext Node => group.Node;

    public static Props Props(GroupContext group, Decision.Retire request, LongCall call) =>
        LocalProps.Create(() => new RetirerActor(group, request, call));

    protected override void PreStart()
    {
        call.IsTaken = true;
        // A node that lags, for example on a full disk, lacks the newest names. Without them, the guard would refuse a correct bound.
        if (Node.Board is { Decisions.Store.Lags: true, StoreTakesPages: false } or { Decisions.Store.IsFarBehind: true }
            && request is { Force: false, Range: (var prefix, { } below) })
        {
            var find = new FindNames(new NameRange(prefix, below, NameRange.MaxLimit), new());
            Context.Parent.Tell(find);
            find.Done.Task.PipeTo(Self, success: found => new Listed(found.Names), failure: _ => new Listed([]));
        }
        else
        {
            BeginSurvey(ofVoters: []);
        }
    }

    protected override void PostStop() => call.End(response ?? (retirer is null
        ? Failed(Decision.Failure.NotMember, "Nothing was retired, because this node has stopped. Ask another node.")
        : retirer.HasQuorum ? survey!.Result()
        : Failed(
            Decision.Failure.OutcomeUnknown,
            $"No quorum has stored the range in time. No answer came from {string.Join(", ", retirer.Silent)}. "
            + "The range may be retired, now or later. It is safe to ask again.")));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case Listed listed:
                BeginSurvey(listed.Names);
                break;
            case Tick { Due: Due.Survey } when response is null:
                Survey();
                break;
            case Tick { Due: Due.Retry } when retirer?.HasQuorum == false:
                Ask();
                break;
            case Tick:
            case CallCanceled canceled when canceled.Call == call && retirer is null:
                Context.Stop(Self);
                break;
            case ConfigurationInForce next:
                retirer?.Move(next.Configuration);
                break;
            case Delivery { Message: RangeStored answer } delivery when retirer is not null:
                retirer.On(delivery.From, answer);
                if (retirer.HasQuorum
                    && !retirer.Silent.Any(member => member == Node.Self.Id || Node.Board.Peers.HasRecentHeartbeat(member)))
                {
                    Context.Stop(Self);
                }
                break;
        }
    }

    private void BeginSurvey(IReadOnlyList<string> ofVoters)
    {
        if (Node.Board.Decisions is not { Known: { } known, IsMigrating: false })
        {
            Fail(Decision.Failure.Forming, "Nothing was retired, because this node is still loading its decisions. Ask another node.");
            return;
        }
        survey = new RangeSurvey(known, request.Range, request.Force, ofVoters);
        Self.Tell(new Tick(Due.Survey));
    }

    private void Survey()
    {
        try
        {
            if (survey!.Step() && !(request is { Force: true, DryRun: false } && ++steps >= StepsWhenForced))
            {
                Self.Tell(new Tick(Due.Survey));
                return;
            }
        }
        catch (IOException e)
        {
            Fail(Decision.Failure.NoQuorum, $"Nothing was retired, because this node cannot read its store. Ask another node. {e.Message}");
            return;
        }
        var result = survey.Result();
        if (request.DryRun)
            End(result);
        else if (result.Refusal is { } refusal)
            Fail(Decision.Failure.RetirementRefused, $"Nothing was retired. {refusal}");
        else
            Begin(result);
    }

    private void Begin(Decision.Retirement found)
    {
        log.Info("Retiring {0}. Decisions in it: {1}.", UntrustedText.Printable(request.Range.ToString(), int.MaxValue), found.Count);
        retirer = new Retirer(new StoreRange((ulong)Node.Platform.Random.NextInt64(), request.Range), group.Configuration);
        Timers.StartPeriodicTimer(Due.Retry, new Tick(Due.Retry), Node.Settings.Retry.Max);
        Timers.StartSingleTimer(Due.Deadline, new Tick(Due.Deadline), Node.Settings.OperationTimeout);
        Ask();
    }

    private void Ask()
    {
        var effects = new Effects();
        retirer!.Ask(effects);
        foreach (var send in effects.OfType<Effect.Send>())
        {
            if (send.To == Node.Self.Id)
                Context.Parent.Tell(new Delivery(send.To, "", send.Message));
            else
                group.Send(send.To, "", send.Message);
        }
    }

    private Decision.Failed Failed(Decision.Failure failure, string message) => new(request.Name, failure, message);

    private void Fail(Decision.Failure failure, string message) => End(Failed(failure, message));

    private void End(Decision.Response result)
    {
        response = result;
        Context.Stop(Self);
    }

    private sealed record Listed(IReadOnlyList<string> Names) : INoSerializationVerificationNeeded;

    private sealed record Tick(Due Due) : INoSerializationVerificationNeeded;
}
