using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using System.Threading.Channels;
using Akka.Actor;
using Paxos.Actors.Limits;
using Paxos.Actors.Transport;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Remoting.Sockets;

namespace Paxos.Actors.Tests.Remoting;

public sealed class SendQueueSpec
{
    private const string Limit = "paxos.limits.nodes.max-queued-bytes = 300000";

    private static readonly Member From = new(new NodeId("a"), new Incarnation(1));
    private static readonly Member To = new(new NodeId("b"), new Incarnation(2));

    [Fact]
    public void A_message_that_is_sent_also_releases_the_lost_ones_before_it()
    {
        var queue = new SendQueue();
        var (first, second) = (queue.Add(100), queue.Add(20));
        queue.Add(3);
        second.OnSent();
        Assert.Equal(3, queue.Bytes);
        first.OnSent();
        Assert.Equal(3, queue.Bytes);
    }

    [Fact]
    public async Task Messages_to_a_node_that_takes_none_are_dropped_and_the_large_ones_first()
    {
        await using var one = new Party(Limit);
        // It never answers the handshake, so Akka.Remote keeps all messages.
        using var silent = new TcpListener(IPAddress.Loopback, 0);
        silent.Start();
        var transport = new AkkaTransport((ExtendedActorSystem)one.System);
        transport.Reach(To.Id, $"{silent.LocalEndpoint}", isItsWord: true);

        for (var i = 0; i < 10; i++)
            transport.Send(Envelope(100_000));
        Assert.Equal(7, Dropped(one));
        transport.Send(Envelope(1000));
        Assert.Equal(7, Dropped(one));
        for (var i = 0; i < 300; i++)
            transport.Send(Envelope(1000));
        Assert.InRange(Dropped(one), 8, 100);
    }

    [Fact]
    public async Task A_node_that_takes_its_messages_gets_more_than_the_limit()
    {
        await using var one = new Party(Limit);
        await using var other = new Party();
        var arrived = Channel.CreateUnbounded<object>();
        other.Start(AkkaTransport.EndpointName, message =>
        {
            arrived.Writer.TryWrite(message);
            return null;
        });
        var transport = new AkkaTransport((ExtendedActorSystem)one.System);
        transport.Reach(To.Id, $"{other.Address}", isItsWord: true);

        for (var i = 0; i < 10; i++)
        {
            transport.Send(Envelope(100_000));
            Assert.Equal(0, Dropped(one));
            Assert.IsType<NodeEnvelope>(await arrived.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Bound));
        }
    }

    private static long Dropped(Party party) => PortCounts.Of(party.System).RefusalsOf(PortCounts.Nodes, "max-queued-bytes").Count;

    private static NodeEnvelope Envelope(int bytes) =>
        new("cluster", GroupId.Default, 1, From, To, "", new Submit(7, ImmutableArray.Create(new Value(new byte[bytes]))));
}
