using Akka.Actor;

namespace Paxos.Actors.Messaging;

/// <summary>Passes each request to the <see cref="ActorRequests"/> of the actor that it is for.</summary>
internal class GatewayActor(IPaxos paxos, int maxWaiting) : UntypedActor, IDrainable
{
    public const int DefaultMaxWaiting = 1000;

    private TaskCompletionSource? drained;

    protected GatewayContext Gateway { get; } = new(paxos, Context, maxWaiting);

    protected sealed override void OnReceive(object message)
    {
        switch (message)
        {
            case GatewayRequest request:
                OnRequest(request);
                break;
            case GatewayContext.Posted posted:
                // After a restart of this actor, every request of the earlier instance already has its reply.
                if (posted.Owner == Gateway)
                    posted.Action();
                break;
            case Terminated terminated:
                Gateway.Find(terminated.ActorRef)?.OnStopped();
                break;
            case Drain drain:
                drained = drain.Done;
                break;
            default:
                Unhandled(message);
                break;
        }
        if (Gateway.UnansweredCalls == 0)
            drained?.TrySetResult();
    }

    protected virtual void OnRequest(GatewayRequest request)
    {
        switch (request)
        {
            case GatewayCall call:
                Gateway.Of(Sender).Call(call);
                break;
            case GatewaySubscription { Subscriber: null } or Unsubscribe { Subscriber: null }:
                Refuse(request, "The subscriber is null.");
                break;
            case GatewaySubscription subscription:
                Reply(request, new Subscribed(subscription.Target.Key));
                Gateway.Of(subscription.Subscriber).Ask(new Subscription(subscription, Gateway));
                break;
            case Unsubscribe unsubscribe:
                Gateway.Find(unsubscribe.Subscriber)?.Unsubscribe(unsubscribe.Machine, unsubscribe.Key);
                Reply(request, new Unsubscribed(unsubscribe.Key));
                break;
            default:
                Unhandled(request);
                break;
        }
    }

    // Akka also calls this before a restart.
    protected override void PostStop() => Gateway.Stop();

    protected void Reply(GatewayRequest request, GatewayReply reply) => Gateway.Tell(Sender, request, reply);

    protected void Refuse(GatewayRequest request, string problem) =>
        Reply(request, new RequestFailed(request, new ArgumentException(problem)));
}
