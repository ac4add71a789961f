using Akka.Actor;
using Akka.Event;
using Akka.Remote.Transport;

namespace Paxos.Remoting.Sockets;

/// <summary>
/// Closes the connections that Akka.Remote has opened and forgotten. If a restarted peer connects while this system is connecting to it,
/// Akka.Remote stops its writer and sends on the peer's connection. The writer's connection still completes, and its heartbeats keep it
/// open. The peer reads only that newer connection, so it would never get a message again.
/// </summary>
/// <remarks>The peer's <see cref="HandoffWatch"/> then closes the other connection too, and both systems connect again.</remarks>
internal sealed class AbandonedConnections : UntypedActor
{
    /// <summary>Subscribes before it returns, so that no connection is missed.</summary>
    public static void Start(ExtendedActorSystem system) =>
        system.EventStream.Subscribe(system.SystemActorOf(LocalProps.Create(() => new AbandonedConnections())), typeof(DeadLetter));

    protected override void OnReceive(object message)
    {
        // The only trace of such a connection is this internal message of Akka.Remote to the stopped writer.
        if (message is DeadLetter { Message: { } lost }
            && lost.GetType() is { FullName: "Akka.Remote.EndpointWriter+Handle" } type
            && type.GetProperty("ProtocolHandle")?.GetValue(lost) is AssociationHandle connection)
        {
            connection.Disassociate("its writer has stopped", Context.GetLogger());
        }
    }
}
