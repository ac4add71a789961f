using System.Net;
using System.Net.Sockets;
using Akka.Remote;

namespace Paxos.Actors.Tests.Remoting;

public sealed class AbandonedConnectionSpec
{
    [Fact]
    [Trait("Tier", "ci")]
    public async Task A_peer_that_restarts_and_calls_while_it_is_being_called_gets_later_messages()
    {
        // The peer announces this port before and after its restart, so the spec decides when a connection reaches the peer.
        using var front = new TcpListener(IPAddress.Loopback, 0);
        front.Start();
        var ports = FreePorts.Take(2);
        await using var caller = new Party("akka.remote { handshake-timeout = 60s, dot-netty.tcp.connection-timeout = 60s }");
        await using var before = PeerAt(ports[0]);
        await using var after = PeerAt(ports[1]);
        foreach (var party in (Party[])[caller, before, after])
            party.Start("echo", message => message);
        var peer = caller.System.ActorSelection($"{before.Address}/user/echo");
        var reaching = Party.ReachedAsync(peer);
        using (var first = await AcceptAsync())
        {
            _ = RelayAsync(first, ports[0]);
            await reaching;
        }

        // The caller connects again, and waits for the handshake. Meanwhile, the restarted peer calls.
        var accepting = AcceptAsync();
        await Eventually.HoldsAsync(
            () =>
            {
                peer.Tell("there?");
                return accepting.IsCompleted;
            },
            () => "the caller does not connect again");
        await Party.ReachedAsync(after.System.ActorSelection($"{caller.Address}/user/echo"));

        // The handshake ends, and the peer stops reading the connection on which the caller sends.
        var switched = new TaskCompletionSource();
        var events = after.Start("events", message =>
        {
            if (message is AssociatedEvent { IsInbound: true })
                switched.TrySetResult();
            return null;
        });
        after.System.EventStream.Subscribe(events, typeof(AssociatedEvent));
        _ = RelayAsync(await accepting, ports[1]);
        await switched.Task.WaitAsync(Eventually.Bound);
        _ = RelayAllAsync();

        await Party.ReachedAsync(peer);

        Party PeerAt(int port) =>
            new($"akka.remote.dot-netty.tcp {{ port = {port}, public-port = {((IPEndPoint)front.LocalEndpoint).Port} }}");

        Task<TcpClient> AcceptAsync() => front.AcceptTcpClientAsync().WaitAsync(Eventually.Bound);

        async Task RelayAllAsync()
        {
            while (true)
                _ = RelayAsync(await AcceptAsync(), ports[1]);
        }
    }

    // Closes both connections when one of them ends.
    private static async Task RelayAsync(TcpClient client, int port)
    {
        using var from = client;
        using var to = new TcpClient();
        await to.ConnectAsync(IPAddress.Loopback, port);
        await Task.WhenAny(from.GetStream().CopyToAsync(to.GetStream()), to.GetStream().CopyToAsync(from.GetStream()));
    }
}
