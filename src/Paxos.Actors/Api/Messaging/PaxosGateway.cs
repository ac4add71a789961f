using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Exceptions;
using Paxos.Remoting;

namespace Paxos.Actors.Messaging;

/// <summary>Lets actors use registers and state machines by messages, on a member or through a <see cref="PaxosClient"/>.</summary>
/// <remarks>With Akka.Hosting, this type is the key of a gateway in the <c>ActorRegistry</c>.</remarks>
public sealed class PaxosGateway
{
    private PaxosGateway()
    {
    }

    /// <summary>Returns the props of an actor that answers each <see cref="GatewayRequest"/>. The calls of one sender run in their order.</summary>
    /// <param name="maxWaiting">How many calls of one sender may be unanswered. Further ones fail as overloaded.</param>
    public static Props Props(IPaxos paxos, int maxWaiting = GatewayActor.DefaultMaxWaiting)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(maxWaiting, 1);
        return LocalProps.Create(() => new GatewayActor(paxos, maxWaiting, null));
    }
}

/// <param name="front">The sender of the replies if another gateway forwards to this one, or null.</param>
internal sealed class GatewayActor(IPaxos paxos, int maxWaiting, IActorRef? front) : UntypedActor, IDrainable
{
    public const int DefaultMaxWaiting = 1000;

    // The queued calls of each sender. Only the first one runs, because the log may reorder calls that are in flight together.
    private readonly Dictionary<IActorRef, Queue<GatewayCall>> calls = [];

    private readonly ILoggingAdapter log = Context.GetLogger();
    private readonly OrderedCalls ordered = new(paxos);

    // The open watches of each subscriber.
    private readonly Dictionary<IActorRef, List<Watch>> watches = [];

    private TaskCompletionSource? drained;

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case GatewayCall call:
                Enqueue(call);
                break;
            case CallEnded ended:
                OnEnded(ended);
                break;
            case GatewaySubscription { Subscriber: null } or Unsubscribe { Subscriber: null }:
                Fail(Sender, (GatewayRequest)message, new ArgumentException("The subscriber is null."));
                break;
            case GatewaySubscription subscription:
                Subscribe(subscription);
                break;
            case Unsubscribe request:
                End(request.Subscriber, watch => watch.Subscription.Target == (request.Machine, request.Key));
                Reply(Sender, request, new Unsubscribed(request.Key));
                break;
            case Terminated terminated:
                End(terminated.ActorRef, _ => true);
                break;
            case Observed(var watch, var reply):
                if (!watch.Ending.IsCancellationRequested)
                    Reply(watch.Subscription.Subscriber, watch.Subscription, reply);
                if (reply is RequestFailed)
                    End(watch.Subscription.Subscriber, watch.Equals);
                break;
            case Drain drain:
                drained = drain.Done;
                break;
            default:
                Unhandled(message);
                break;
        }
        if (calls.Count == 0)
            drained?.TrySetResult();
    }

    protected override void PostStop()
    {
        ordered.Stop();
        var stopped = new NotAppliedException(NotAppliedReason.NoQuorum, "The gateway has stopped.");
        foreach (var (sender, queue) in calls)
        {
            Fail(sender, queue.Dequeue(), new OutcomeUnknownException("The gateway stopped during the call."));
            foreach (var waiting in queue)
                Fail(sender, waiting, stopped);
        }
        foreach (var (subscription, ending) in watches.Values.SelectMany(each => each))
        {
            ending.Cancel();
            Fail(subscription.Subscriber, subscription, stopped);
        }
    }

    private void Reply(IActorRef to, GatewayRequest request, GatewayReply reply) =>
        to.Tell(reply with { Request = request.Request }, front ?? Self);

    private void Fail(IActorRef to, GatewayRequest request, Exception cause) => Reply(to, request, new RequestFailed(request, cause));

    private void Enqueue(GatewayCall call)
    {
        if (!calls.TryGetValue(Sender, out var queue))
        {
            calls.Add(Sender, new([call]));
            _ = RunAsync(call, Sender, Self);
        }
        else if (queue.Count < maxWaiting)
        {
            queue.Enqueue(call);
        }
        else
        {
            Fail(Sender, call, new NotAppliedException(NotAppliedReason.Overloaded, $"{maxWaiting} calls of this sender are unanswered. Try again later."));
        }
    }

    private void OnEnded(CallEnded ended)
    {
        // After a restart of this actor, the sender already has a reply.
        if (ended.Gateway != this)
            return;
        var queue = calls[ended.Sender];
        Reply(ended.Sender, queue.Dequeue(), ended.Reply);
        if (queue.TryPeek(out var next))
            _ = RunAsync(next, ended.Sender, Self);
        else
            calls.Remove(ended.Sender);
    }

    private async Task RunAsync(GatewayCall call, IActorRef sender, IActorRef self)
    {
        GatewayReply reply;
        try
        {
            reply = await ordered.RunAsync(call, sender).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            reply = new RequestFailed(call, e);
        }
        self.Tell(new CallEnded(this, sender, reply), ActorRefs.NoSender);
    }

    private void Subscribe(GatewaySubscription subscription)
    {
        // A restarted actor subscribes again, and needs the current state.
        End(subscription.Subscriber, earlier => earlier.Subscription == subscription);
        var watch = new Watch(subscription, new CancellationTokenSource());
        watches.TryAdd(Context.Watch(subscription.Subscriber), []);
        watches[subscription.Subscriber].Add(watch);
        Reply(Sender, subscription, new Subscribed(subscription.Target.Key));
        _ = FollowAsync(watch, Self);
    }

    private async Task FollowAsync(Watch watch, IActorRef self)
    {
        var (subscription, ct) = (watch.Subscription, watch.Ending.Token);
        var (needsReset, isFailing) = (false, false);
        while (!ct.IsCancellationRequested)
        {
            try
            {
                var events = (needsReset ? subscription.FromReset() : subscription).WatchAsync(paxos, ct);
                await foreach (var @event in events.ConfigureAwait(false))
                {
                    (needsReset, isFailing) = (true, false);
                    self.Tell(new Observed(watch, @event), ActorRefs.NoSender);
                }
                throw new NotAppliedException(NotAppliedReason.NoQuorum, "The watch has ended.");
            }
            catch (Exception e) when (subscription.AutoResume && (e is FormatException || Outages.MayPass(paxos, e)))
            {
                if (!isFailing)
                    Outages.Warn(log, $"The watch of '{subscription.Target.Key}' failed, and is opened again.", e);
                // An unreadable value stays in the history, so only a reset can get past it.
                (needsReset, isFailing) = (needsReset || e is FormatException, true);
                await Outages.PauseAsync(paxos, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            catch (Exception e)
            {
                self.Tell(new Observed(watch, new RequestFailed(subscription, e)), ActorRefs.NoSender);
                return;
            }
        }
    }

    private void End(IActorRef subscriber, Predicate<Watch> matches)
    {
        if (!watches.TryGetValue(subscriber, out var all))
            return;
        foreach (var watch in all.FindAll(matches))
            watch.Ending.Cancel();
        all.RemoveAll(matches);
        if (all.Count == 0)
            watches.Remove(Context.Unwatch(subscriber));
    }

    private sealed record Watch(GatewaySubscription Subscription, CancellationTokenSource Ending);

    private sealed record CallEnded(GatewayActor Gateway, IActorRef Sender, GatewayReply Reply) : INoSerializationVerificationNeeded, IDeadLetterSuppression;

    private sealed record Observed(Watch Watch, GatewayReply Event) : INoSerializationVerificationNeeded, IDeadLetterSuppression;
}
