using Akka.Actor;
using Akka.Event;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Messaging;
using Paxos.Remoting;

namespace Paxos.Coordination.Messaging;

/// <summary>
/// Lets actors hold locks, leaderships and ephemeral keys by messages, on a member or through a <see cref="PaxosClient"/>. It also takes
/// all messages of a <see cref="PaxosGateway"/>, so an actor needs only one gateway.
/// </summary>
/// <remarks>With Akka.Hosting, this type is the key of a gateway in the <c>ActorRegistry</c>.</remarks>
public sealed class CoordinationGateway
{
    private CoordinationGateway()
    {
    }

    /// <summary>Returns the props of the gateway. It must outlive the holders, so start it as a top-level actor.</summary>
    public static Props Props(IPaxos paxos) => LocalProps.Create(() => new CoordinationGatewayActor(paxos));
}

/// <remarks>Invariant: a grant says that it is held only while this instance of the actor keeps its request.</remarks>
internal sealed class CoordinationGatewayActor(IPaxos paxos) : UntypedActor, IDrainable
{
    private readonly Dictionary<IActorRef, List<Hold>> holds = [];
    private readonly ILoggingAdapter log = Context.GetLogger();
    private IActorRef? calls;

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case HoldRequest request when ProblemOf(request) is { } problem:
                Reply(request, new RequestFailed(request, new ArgumentException(problem)));
                break;
            case HoldRequest request:
                Reply(request, new HoldRequested(request.Name));
                Begin(request);
                break;
            case Release { Holder: null } release:
                Reply(release, new RequestFailed(release, new ArgumentException("The holder is null.")));
                break;
            case Release release:
                Remove(release.Holder, hold => hold.Request.Name == release.Name).ForEach(hold => hold.Release());
                Reply(release, new Released(release.Name));
                break;
            case Terminated terminated:
                Remove(terminated.ActorRef, _ => true).ForEach(hold => hold.Release());
                break;
            case Hold.Report { Hold.HasEnded: true }:
                break;
            case Hold.Acquired(var hold, var held):
                hold.OnGranted(held);
                break;
            case Hold.Lost(var hold):
                hold.OnLost();
                break;
            case Hold.Failed(var hold, var cause):
                Remove(hold.Request.Holder, hold.Equals);
                hold.Fail(cause);
                break;
            case Drain drain when calls is null:
                drain.Done.TrySetResult();
                break;
            case GatewayRequest or Drain:
                calls ??= Context.ActorOf(LocalProps.Create(() => new GatewayActor(paxos, GatewayActor.DefaultMaxWaiting, Self)), "calls");
                calls.Forward(message);
                break;
            default:
                Unhandled(message);
                break;
        }
    }

    // Akka also calls this before a restart.
    protected override void PostStop()
    {
        foreach (var hold in holds.Values.SelectMany(ofHolder => ofHolder))
            hold.Fail(new NotAppliedException(NotAppliedReason.NoQuorum, "The gateway has stopped."));
    }

    private static string? ProblemOf(HoldRequest request) => request switch
    {
        { Name: null } or { Options: null } => "The name and the options must not be null.",
        { Holder: IActorRefScope { IsLocal: true } and not MinimalActorRef } => null,
        _ => "The holder must be an actor of this process, such as Self. The sender of an Ask "
            + "is a temporary actor that stops after the first reply, so it cannot be a holder.",
    };

    private void Reply(GatewayRequest request, GatewayReply reply) => Sender.Tell(reply with { Request = request.Request });

    private void Begin(HoldRequest request)
    {
        holds.TryAdd(Context.Watch(request.Holder), []);
        var ofHolder = holds[request.Holder];
        if (ofHolder.Find(each => each.Request.Name == request.Name && each.Request.Kind == request.Kind) is { } earlier)
        {
            earlier.Repeat(request);
            return;
        }
        var hold = new Hold(paxos, request, Self, log);
        ofHolder.Add(hold);
        hold.Start();
    }

    private List<Hold> Remove(IActorRef holder, Predicate<Hold> matches)
    {
        if (!holds.TryGetValue(holder, out var ofHolder))
            return [];
        var removed = ofHolder.FindAll(matches);
        ofHolder.RemoveAll(matches);
        if (ofHolder.Count == 0)
            holds.Remove(Context.Unwatch(holder));
        return removed;
    }
}
