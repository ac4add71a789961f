using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Paxos.Actors;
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
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle, and holds may use it after the actor has stopped.")]
internal sealed class CoordinationGatewayActor(IPaxos paxos) : GatewayActor(paxos, DefaultMaxWaiting)
{
    // After an outage, all keys must be written again. If they did so at once, they would use up the app's calls.
    private const int MaxKeysCreatedAtOnce = 32;

    private readonly SemaphoreSlim keyCreations = new(MaxKeysCreatedAtOnce);

    protected override void OnRequest(GatewayRequest request)
    {
        switch (request)
        {
            case HoldRequest asked:
                OnHoldRequest(asked, new Requester(Sender, asked, Gateway));
                break;
            case Release { Holder: null }:
                Refuse(request, "The holder is null.");
                break;
            case Release release:
                Gateway.Find(release.Holder)?.Named<Hold>(release.Name).ForEach(hold => hold.Release(Sender));
                Reply(release, new Released(release.Name));
                break;
            default:
                base.OnRequest(request);
                break;
        }
    }

    private void OnHoldRequest(HoldRequest asked, Requester requester)
    {
        if (ProblemOf(asked) is { } problem)
            requester.Fail(new ArgumentException(problem));
        else if (requester is { IsAsk: true, Ask: null })
            requester.Fail(new NotSupportedException("This version of Akka.NET hides whether an Ask has timed out. Use Tell."));
        else
            Gateway.Of(asked.Holder).Ask(new Hold(asked, requester, Gateway, keyCreations));
    }

    private static string? ProblemOf(HoldRequest request) => request switch
    {
        { Name: null } or { Options: null } => "The name and the options must not be null.",
        { Holder: IActorRefScope { IsLocal: true } and not MinimalActorRef } => null,
        _ => "The holder must be an actor of this process, such as Self. The sender of an Ask "
            + "is a temporary actor that stops after the first reply, so it cannot be a holder.",
    };
}
