using Google.Protobuf;
using Paxos.Actors.Transport;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.MultiPaxos;
using Paxos.Remoting.Dispatch;

namespace Paxos.Actors.Tests.Remoting;

public sealed class BundlerTests
{
    private static readonly Member A = new(new NodeId("a"), new Incarnation(1));
    private static readonly Member B = new(new NodeId("b"), new Incarnation(2));

    private readonly List<NodeEnvelope> sent = [];
    private readonly Bundler bundler;

    public BundlerTests() => bundler = new Bundler(sent.Add);

    private string Frames => string.Join(" | ", sent.Select(bundle => string.Join(' ', Parts(bundle).Select(part => part.Epoch))));

    [Fact]
    public void The_messages_of_all_turns_of_a_thread_share_a_frame_that_decodes_to_the_same_messages()
    {
        InTurns(() => Send(1), () => Send(2), () => Send(3));
        var bytes = EnvelopeFormat.ToProto(Assert.Single(sent)).ToByteArray();
        var received = EnvelopeFormat.FromProto(Paxos.Actors.Wire.Proto.Envelope.Parser.ParseFrom(bytes));
        Assert.Equal([Envelope(1), Envelope(2), Envelope(3)], Parts(received).Select(part => part with { More = null }));
    }

    [Fact]
    public void A_message_outside_a_turn_leaves_at_once()
    {
        Send(1);
        Assert.Equal("1", Frames);
    }

    [Fact]
    public void Large_messages_and_those_for_another_incarnation_keep_their_place_in_the_order()
    {
        InTurns(
            () => Send(1),
            () => Send(2, Bundler.FlushBytes),
            () => Send(3, Bundler.FlushBytes - 1),
            () => Send(4),
            () => Send(5),
            () => bundler.Send(Envelope(6) with { To = B with { Incarnation = new Incarnation(3) } }, 1));
        Assert.Equal("1 | 2 | 3 4 | 5 | 6", Frames);
        Assert.Equal((2 * Bundler.FlushBytes) + 3, bundler.Queue.Bytes);
    }

    [Fact]
    public void The_bundle_leaves_before_the_thread_waits_for_the_disk()
    {
        var work = new BlockingWork("disk");
        string? before = null;
        InTurns(() => work.Add(new Turn(() => before = Frames)), () => Send(1));
        Assert.Equal("1", before);
    }

    private static IEnumerable<NodeEnvelope> Parts(NodeEnvelope bundle) => [bundle, .. bundle.More ?? []];

    private static NodeEnvelope Envelope(uint number) =>
        new("cluster", new GroupId($"group-{number}"), number, A, B, "", new Accepted(new Ballot(1, A.Id), number)) { TraceParent = $"trace-{number}" };

    private static void InTurns(params Action[] turns)
    {
        var queue = new SameThreadQueue(onBroken: () => { }, isTimed: false);
        Assert.True(queue.Run(() => Array.ForEach(turns, turn => queue.TryAdd(new Turn(turn)))));
    }

    private void Send(uint number, int bytes = 1) => bundler.Send(Envelope(number), bytes);
}
