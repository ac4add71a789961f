using Akka.Actor;
using Akka.Remote;

namespace Paxos.Remoting.Sockets;

/// <summary>
/// Ensures that a connection that Akka.Remote has stopped reading does not outlive the connection that it reads instead. When a second
/// connection from a system arrives, Akka.Remote stops reading the first one, whichever system has opened it. It does not resume when the
/// second one ends, although the other system may still send on the first one (apache/pekko#3206). So this actor closes the first
/// connection too, and both systems connect again.
/// </summary>
/// <remarks>
/// The events name only an address, so the end of any incoming connection counts. That cannot close connections in a loop, because only
/// those are closed that were there when another one arrived, and each arrival counts once.
/// </remarks>
internal sealed class HandoffWatch(SocketTransport transport) : UntypedActor
{
    private readonly Dictionary<Address, List<Connection>> unread = [];

    /// <summary>Subscribes before it returns, because the actor may start only after the first connection has arrived.</summary>
    public static void Start(SocketTransport transport)
    {
        var system = (ExtendedActorSystem)transport.System;
        system.EventStream.Subscribe(system.SystemActorOf(LocalProps.Create(() => new HandoffWatch(transport))), typeof(AssociationEvent));
    }

    protected override void OnReceive(object message)
    {
        switch (message)
        {
            case AssociatedEvent { IsInbound: true, RemoteAddress: var other }:
                OnArrival(other);
                break;
            case DisassociatedEvent { IsInbound: true, RemoteAddress: var other } when unread.Remove(other, out var connections):
                connections.ForEach(connection => connection.Close());
                break;
        }
    }

    private void OnArrival(Address other)
    {
        // The new connection is left out, because after a restart of the other system, the end of the old one must not close it.
        var incoming = transport.Claims.ConnectionsFrom(other);
        unread[other] = [.. transport.ConnectionsTo(other), .. incoming.Where(connection => connection.IsReadByAkka)];
        incoming.ForEach(connection => connection.IsReadByAkka = true);
    }
}
