using Akka.Actor;
using Paxos.Actors.Exceptions;

namespace Paxos.Actors.Messaging;

/// <summary>Owns what one actor has asked of one gateway: its calls, its subscriptions and its holds.</summary>
/// <remarks>
/// <para>The calls run in order. A subscription or a hold (a <see cref="StandingRequest"/>) begins at once, and delays no call.</para>
/// <para>Invariant: the actor has at most one standing request for each thing, however often it restarts and asks again.</para>
/// <para>A hold that ends waits for the actor's earlier calls (<see cref="CallsEndedAsync"/>), for at most its own timeout.</para>
/// </remarks>
internal sealed class ActorRequests(IActorRef actor, GatewayContext gateway, ICanWatch watcher)
{
    // Only the first call runs, because the log may reorder calls that are in flight together.
    private readonly Queue<QueuedCall> calls = [];

    // By name. A request that has just failed stays for a moment, because a repetition must inherit its pace.
    private readonly Dictionary<string, List<StandingRequest>> standing = new(StringComparer.Ordinal);

    private QueuedCall? lastCall;
    private RepeatPace.Shared? paces;

    // When a repetition has last shown that the actor keeps failing, or null.
    private long? failedAt;

    // True while the other repetitions of that restart may still arrive.
    private bool IsRestarting => failedAt is { } at && gateway.Time.GetElapsedTime(at) < RepeatPace.ReactionTime;

    public void Call(GatewayCall call)
    {
        if (calls.Count >= gateway.MaxWaiting)
        {
            var message = $"{gateway.MaxWaiting} calls of this sender are unanswered. Try again later.";
            gateway.Tell(actor, call, new RequestFailed(call, new NotAppliedException(NotAppliedReason.Overloaded, message)));
            return;
        }
        calls.Enqueue(lastCall = new QueuedCall(call, gateway.Indirect.Add(call, actor)));
        gateway.UnansweredCalls++;
        if (calls.Count == 1)
            _ = RunAsync(call);
    }

    /// <summary>Completes when the calls that the actor has made so far have their replies. It does not wait for later calls.</summary>
    public Task CallsEndedAsync() =>
        lastCall is null ? Task.CompletedTask : (lastCall.Ended ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    /// <summary>Begins a standing request, or lets it replace the earlier request for the same thing.</summary>
    public void Ask(StandingRequest asked)
    {
        if (standing.Count == 0)
            watcher.Watch(actor);
        standing.TryAdd(asked.Name, []);
        var ofName = standing[asked.Name];
        var earlier = ofName.Find(asked.IsSameAs);
        if (earlier is not null)
        {
            OnRepeat(earlier);
            if (!earlier.HasEnded)
            {
                earlier.Repeat(asked);
                return;
            }
            ofName.Remove(earlier);
        }
        ofName.Add(asked);
        asked.Begin(this, earlier?.Pace ?? new RepeatPace(paces ??= new(gateway.Time)));
    }

    public void Unsubscribe(string? machine, string key)
    {
        foreach (var subscription in Named<Subscription>(key).Where(each => each.Target == (machine, key)))
        {
            subscription.End();
            Forget(subscription);
        }
    }

    /// <summary>Returns a copy of the list of requests with this name and type.</summary>
    public List<T> Named<T>(string? name)
        where T : StandingRequest => [.. standing.GetValueOrDefault(name ?? "")?.OfType<T>() ?? []];

    /// <summary>Forgets a request that has failed, unless the actor repeats it right away.</summary>
    public void ForgetSoon(StandingRequest request) => gateway.After(RepeatPace.ReactionTime, () => Forget(request));

    public void Forget(StandingRequest request)
    {
        if (!standing.TryGetValue(request.Name, out var ofName) || !ofName.Remove(request))
            return;
        if (ofName.Count == 0)
            standing.Remove(request.Name);
        if (standing.Count == 0)
            watcher.Unwatch(actor);
        LeaveIfIdle();
    }

    /// <summary>Ends the standing requests of an actor that has stopped. Its calls still run.</summary>
    public void OnStopped()
    {
        foreach (var request in standing.Values.SelectMany(ofName => ofName))
            request.End();
        standing.Clear();
        LeaveIfIdle();
    }

    public void OnGatewayStopped()
    {
        var stopped = new NotAppliedException(NotAppliedReason.NoQuorum, "The gateway has stopped.");
        if (calls.Count > 0)
            Answer(new RequestFailed(calls.Peek().Call, new OutcomeUnknownException("The gateway stopped during the call.")));
        while (calls.TryPeek(out var waiting))
            Answer(new RequestFailed(waiting.Call, stopped));
        foreach (var request in standing.Values.SelectMany(ofName => ofName).Where(request => !request.HasEnded))
            request.Fail(stopped);
    }

    private async Task RunAsync(GatewayCall call)
    {
        GatewayReply reply;
        try
        {
            reply = await gateway.Calls.RunAsync(call, actor).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            reply = new RequestFailed(call, e);
        }
        gateway.Post(() => OnCallEnded(reply));
    }

    private void OnCallEnded(GatewayReply reply)
    {
        Answer(reply);
        if (calls.TryPeek(out var next))
            _ = RunAsync(next.Call);
        else
            LeaveIfIdle();
    }

    private void Answer(GatewayReply reply)
    {
        var first = calls.Dequeue();
        if (first == lastCall)
            lastCall = null;
        gateway.UnansweredCalls--;
        if (reply is not RequestFailed { Cause: OutcomeUnknownException })
            IndirectCalls.Remove(first.Marks, actor);
        gateway.Tell(actor, first.Call, reply);
        first.Ended?.SetResult();
    }

    // An actor that fails at one answer cannot do any of its work. So it makes way with each request that its restart repeats.
    private void OnRepeat(StandingRequest request)
    {
        request.Pace.OnRepeat();
        if (IsRestarting)
        {
            request.MakeWay();
        }
        else if (request.Pace.HasJustFailed)
        {
            if (failedAt is null)
                WarnOfFailures(request.Name);
            failedAt = gateway.Time.GetTimestamp();
            foreach (var repeated in standing.Values.SelectMany(ofName => ofName).Where(each => each.Pace.IsJustRepeated))
                repeated.MakeWay();
        }
    }

    private void WarnOfFailures(string name) => Outages.Warn(
        gateway.Log,
        $"The actor {actor.Path} keeps repeating its request for '{name}' right after the answer, so it probably fails and restarts each "
        + "time. Its answers are delayed, and a lock or a leadership that it keeps asking for passes to the next candidate. Look for the "
        + "actor's exception in this log.");

    private void LeaveIfIdle()
    {
        if (calls.Count == 0 && standing.Count == 0)
            gateway.Forget(actor);
    }

    private sealed class QueuedCall(GatewayCall call, IndirectCalls.MarkUse[] marks)
    {
        public GatewayCall Call => call;

        public IndirectCalls.MarkUse[] Marks => marks;

        /// <summary>Null unless a release waits for this call.</summary>
        public TaskCompletionSource? Ended { get; set; }
    }
}
