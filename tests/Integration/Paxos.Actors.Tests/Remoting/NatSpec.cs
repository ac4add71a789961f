using System.Net;
using System.Net.Sockets;

namespace Paxos.Actors.Tests.Remoting;

public sealed class NatSpec
{
    [Fact]
    public async Task A_system_that_accepts_no_connections_is_answered_again_after_its_own_has_broken()
    {
        // Bound, so that no other process gets the port. It refuses connections, because it does not listen.
        using var unreachable = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        unreachable.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        await using var member = new Party();
        await using var hidden = new Party($"akka.remote.dot-netty.tcp.public-port = {((IPEndPoint)unreachable.LocalEndPoint!).Port}");
        member.Start("echo", message => message);
        var echo = hidden.System.ActorSelection($"{member.Address}/user/echo");
        await Party.ReachedAsync(echo);

        for (var outage = 0; outage < 2; outage++)
        {
            Assert.True(Paxos.Remoting.Sockets.AddressQuery.Of(hidden.System)!.TryClose(member.Address));
            await Party.ReachedAsync(echo);
        }
    }
}
