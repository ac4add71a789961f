using System.Net;
using System.Net.Sockets;
using Akka.Actor;
using Akka.Remote;
using Paxos.Actors.Decisions;
using Paxos.Remoting.Sockets;

namespace Paxos.Actors.Tests.Remoting;

[Trait("Tier", "ci")]
public sealed class SilenceSpec
{
    [Fact]
    public async Task A_silent_connection_to_a_member_is_closed_and_an_older_one_to_another_system_stays()
    {
        // Akka.Remote itself would never give up.
        await using var party = new Party("akka.remote.handshake-timeout = 1h\nakka.remote.dot-netty.tcp.connection-timeout = 1h");
        var links = new PeerLinks((ExtendedActorSystem)party.System, "paxos", Connections.Real);
        using var toOther = await AcceptAsync(_ => { });
        using var toMember = await AcceptAsync(address => links.To(address));

        await Party.EndsAsync(toMember);
        while (toOther.Available > 0)
            toOther.Client.Receive(new byte[toOther.Available]);
        // The next heartbeat or the end of the connection is all that could follow.
        Assert.False(toOther.Client.Poll(0, SelectMode.SelectRead) && toOther.Available == 0);

        async Task<TcpClient> AcceptAsync(Action<Address> announce)
        {
            using var listener = new TcpListener(IPAddress.Loopback, 0);
            listener.Start();
            var address = party.Address.WithPort(((IPEndPoint)listener.LocalEndpoint).Port);
            announce(address);
            party.System.ActorSelection($"{address}/user/anybody").Tell("there?");
            return await listener.AcceptTcpClientAsync().WaitAsync(TimeSpan.FromSeconds(60));
        }
    }

    [Fact]
    public async Task A_silent_connection_of_a_caller_is_closed()
    {
        await using var member = new Party();
        await using var caller = new Party("akka.remote.transport-failure-detector.heartbeat-interval = 1h");
        var ended = new TaskCompletionSource();
        var asked = new TaskCompletionSource();
        member.System.EventStream.Subscribe(member.Start("ends", Completes(ended)), typeof(DisassociatedEvent));
        member.Start("desk", Completes(asked));

        caller.System.ActorSelection($"{member.Address}/user/desk").Tell(new Decision.Read("color"));
        // Akka.Remote itself would wait for 120 s.
        await Task.WhenAll(asked.Task, ended.Task).WaitAsync(TimeSpan.FromSeconds(90));
    }

    private static Func<object, object?> Completes(TaskCompletionSource source) => _ =>
    {
        source.TrySetResult();
        return null;
    };
}
