using System.Buffers;
using System.Collections.Immutable;
using Akka.Actor;
using Google.Protobuf;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Remoting.Wire;

namespace Paxos.Actors.Tests.Remoting;

public sealed class DetachedMessagesTests
{
    private const int SelectionSerializer = 6;

    private static readonly byte[] Large = RandomBytes(Attachments.MinBytes);

    private readonly DetachedMessages detached = new() { SerializerId = PaxosSerializer.Id };

    [Theory]
    [InlineData(Attachments.MinBytes, 0)]
    [InlineData(Attachments.MinBytes, 1)]
    [InlineData(2_000_000, 1)]
    public void A_ticket_replaces_the_message_and_the_rest_of_the_frame_stays(int size, int selections)
    {
        var message = RandomBytes(size);
        var frame = detached.Detach(Frame(message, selections), nowMs: 0);
        var ticket = MessageIn(frame);
        Assert.InRange(ticket.Length, 1, 100);
        Assert.Equal(Frame(ticket, selections), frame);
        Assert.Equal(message, detached.Take(ticket)!.Value.ToArray());
    }

    [Fact]
    public void Small_frames_invalid_frames_and_messages_of_other_serializers_stay_as_they_are()
    {
        ByteString[] frames = [Frame(RandomBytes(100)), ByteString.CopyFrom(Large), Frame(Large, serializer: 1)];
        Assert.All(frames, frame => Assert.Same(frame, detached.Detach(frame, nowMs: 0)));
    }

    [Fact]
    public void A_selection_inside_a_selection_is_not_unpacked()
    {
        var frame = Frame(Large, selections: 2);
        Assert.Same(frame, detached.Detach(frame, nowMs: 0));
        Assert.Throws<InvalidDataException>(() => MessageIn(frame));
    }

    [Fact]
    public void Another_process_cannot_forge_a_ticket()
    {
        var other = new DetachedMessages { SerializerId = PaxosSerializer.Id };
        detached.Detach(Frame(Large), nowMs: 0);
        Assert.Null(detached.Take(MessageIn(other.Detach(Frame(Large), nowMs: 0))));
    }

    [Fact]
    public void Lost_tickets_hold_a_limited_number_of_messages_for_a_limited_time()
    {
        var tickets = Enumerable.Range(0, DetachedMessages.MaxWaiting).Select(_ => MessageIn(detached.Detach(Frame(Large), nowMs: 0))).ToList();
        Assert.Equal(Large, MessageIn(detached.Detach(Frame(Large), DetachedMessages.KeepMs)));
        Assert.NotNull(detached.Take(tickets[0]));

        Assert.NotNull(detached.Take(MessageIn(detached.Detach(Frame(Large), DetachedMessages.KeepMs + 1))));
        Assert.Throws<InvalidDataException>(() => detached.Take(tickets[1]));
    }

    [Fact]
    public void Lost_tickets_hold_a_limited_number_of_bytes()
    {
        detached.MaxWaitingBytes = Large.Length;
        var ticket = MessageIn(detached.Detach(Frame(Large), nowMs: 0));
        var frame = Frame(Large);
        Assert.Same(frame, detached.Detach(frame, nowMs: 0));
        Assert.NotNull(detached.Take(ticket));
        Assert.NotSame(frame, detached.Detach(frame, nowMs: 0));
    }

    [Fact]
    public void The_serializer_returns_a_message_that_outlives_the_memory_of_its_frame()
    {
        using var system = ActorSystem.Create("detached");
        var serializer = new PaxosSerializer((ExtendedActorSystem)system);
        var (a, b) = (new Member(new NodeId("a"), new Incarnation(1)), new Member(new NodeId("b"), new Incarnation(2)));
        var envelope = new NodeEnvelope("cluster", GroupId.Default, 1, a, b, "", new Submit(7, ImmutableArray.Create(new Value(Large))));
        var frame = Frame(serializer.ToBinary(envelope));
        var pooled = ArrayPool<byte>.Shared.Rent(frame.Length);
        frame.CopyTo(pooled, 0);
        frame = UnsafeByteOperations.UnsafeWrap(pooled.AsMemory(0, frame.Length));
        var ticket = MessageIn(DetachedMessages.Shared.Detach(frame, Environment.TickCount64));
        Assert.InRange(ticket.Length, 1, 100);

        var received = serializer.FromBinary(ticket, "envelope");
        // The pool gives a thread the array that this thread has returned last.
        Array.Clear(ArrayPool<byte>.Shared.Rent(pooled.Length));
        Assert.Equal(envelope, received);
    }

    private static byte[] MessageIn(ByteString frame) => MessageGuard.MessageIn(frame.Span, out _, out _).ToArray();

    // The numbers are the fields of Akka.Remote's WireFormats.proto.
    private static ByteString Frame(byte[] message, int selections = 0, int serializer = PaxosSerializer.Id)
    {
        var payload = Payload(message, serializer);
        for (var i = 0; i < selections; i++)
            payload = Payload([.. Field(1, payload), .. Field(2, [.. "pattern"u8])], SelectionSerializer);
        return ByteString.CopyFrom(Field(1, Field(2, [.. Field(1, [.. "recipient"u8]), .. Field(2, payload), .. Field(4, [.. "sender"u8])])));
    }

    private static byte[] Payload(byte[] message, int serializer) =>
        [.. Field(1, message), (byte)WireFormat.MakeTag(2, WireFormat.WireType.Varint), .. WireField.EncodeLength(serializer), .. Field(3, [.. "envelope"u8])];

    private static byte[] Field(int number, byte[] content) =>
        [(byte)WireFormat.MakeTag(number, WireFormat.WireType.LengthDelimited), .. WireField.EncodeLength(content.Length), .. content];

    private static byte[] RandomBytes(int count)
    {
        var bytes = new byte[count];
        new Random(count).NextBytes(bytes);
        return bytes;
    }
}
