using Akka.Actor;
using Paxos.Actors.Transport;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Tests.Remoting;

public sealed class ReusedAddressSpec
{
    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_node_does_not_connect_to_a_name_that_leads_to_another_node(bool leadsToItself)
    {
        await using var a = new Party();
        await using var b = new Party();
        var port = (leadsToItself ? a : b).Address.Port;
        var transport = new AkkaTransport((ExtendedActorSystem)a.System);
        transport.Reach(new("b"), $"{b.Address}", isItsWord: true);
        transport.Reach(new("c"), $"localhost:{port}", isItsWord: false);

        await BeatUntilAsync(transport, () => transport.ProblemAt($"localhost:{port}") == $"the address leads to 127.0.0.1:{port}");
    }

    [Theory]
    [InlineData("localhost", "Paxos.Remoting.SocketTransport, Paxos.Remoting")]
    [InlineData("127.0.0.1", "Akka.Remote.Transport.DotNetty.TcpTransport, Akka.Remote")]
    public async Task It_reaches_a_node_with_another_spelling_or_transport(string host, string transportClass)
    {
        await using var a = new Party();
        await using var c = new Party($"akka.remote.dot-netty.tcp.transport-class = \"{transportClass}\"");
        var arrived = new TaskCompletionSource();
        c.Start(AkkaTransport.EndpointName, _ =>
        {
            arrived.TrySetResult();
            return null;
        });
        var transport = new AkkaTransport((ExtendedActorSystem)a.System);
        transport.Reach(new("c"), $"{host}:{c.Address.Port}", isItsWord: false);

        await BeatUntilAsync(transport, () => arrived.Task.IsCompleted);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Of_two_processes_with_the_address_of_a_member_the_one_that_answers_there_counts(bool isStaleFirst)
    {
        await using var a = new Party();
        await using var c = new Party();
        await using var stale = new Party($"akka.remote.dot-netty.tcp.public-port = {c.Address.Port}");
        var echo = $"{a.Address}/user/echo";
        a.Start("echo", message => message);
        await Party.ReachedAsync((isStaleFirst ? stale : c).System.ActorSelection(echo));
        new AkkaTransport((ExtendedActorSystem)a.System).Reach(new("c"), $"{c.Address}", isItsWord: false);

        if (!isStaleFirst)
        {
            stale.System.ActorSelection(echo).Tell("mine");
            await Eventually.HoldsAsync(
                () => a.Logged.Any(line => $"{line.Message}".Contains("another process has its address", StringComparison.Ordinal)),
                () => "the stale process was not refused");
        }
        await Party.ReachedAsync(c.System.ActorSelection(echo));
    }

    private static Task BeatUntilAsync(AkkaTransport transport, Func<bool> condition) => Eventually.HoldsAsync(
        () =>
        {
            var heartbeat = new Heartbeat(new Hello(null, false, 0, null), null, 1, "a:1", new Dictionary<NodeId, string>());
            transport.Send(new NodeEnvelope("shop", GroupId.Default, 0, new(new("a"), default), new(new("c"), default), "", heartbeat));
            return condition();
        },
        () => "the heartbeats to c have had no effect");
}
