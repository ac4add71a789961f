using Akka.Actor;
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
        return LocalProps.Create(() => new GatewayActor(paxos, maxWaiting));
    }
}
