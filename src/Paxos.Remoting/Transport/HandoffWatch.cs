using Akka.Actor;
using Akka.Remote;

namespace Paxos.Remoting;

/// <summary>
/// Repairs a fault of Akka.Remote (apache/pekko#3206). If two systems open a connection to each other, Akka.Remote reads only from the
/// second connection. When the second connection ends, Akka.Remote does not read from the first one again, although the other system may
/// send there. So this actor closes the first connection too, and both systems connect again.
/// </summary>
internal sealed class HandoffWatch(SocketTransport transport) : UntypedActor
{
    private readonly Dictionary<Address, List<Connection>> unread = [];

    protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(AssociationEvent));

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case AssociatedEvent { IsInbound: true, RemoteAddress: var other }:
                unread[other] = transport.ConnectionsTo(other);
                transport.Claims.ConnectionsFrom(other).ForEach(connection => connection.IsReadByAkka = true);
                break;
            case DisassociatedEvent { IsInbound: true, RemoteAddress: var other } when unread.Remove(other, out var connections):
                connections.ForEach(connection => connection.Close());
                break;
        }
    }
}
