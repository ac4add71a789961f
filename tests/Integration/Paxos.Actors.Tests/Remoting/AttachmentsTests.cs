using System.Collections.Immutable;
using System.Security.Cryptography;
using Akka.Actor;
using Akka.Serialization;
using Google.Protobuf;
using Google.Protobuf.WellKnownTypes;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Remoting.Wire;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Tests.Remoting;

public sealed class AttachmentsTests : IDisposable
{
    private readonly ActorSystem system = ActorSystem.Create("attachments");

    [Theory]
    [InlineData(Attachments.MinBytes)]
    [InlineData(Attachments.MinBytes - 1, Attachments.MinBytes, 10, 300_000, 0)]
    [InlineData(2_000_000, 2_000_000)]
    public void The_frame_has_the_same_bytes_as_without_attachments(params int[] sizes)
    {
        var envelope = Envelope(sizes);
        var plain = Frame(envelope);
        Assert.Null(Attachments.Insert(plain));

        Attachments.Support(system);
        var frame = Frame(envelope);
        Assert.True(frame.Length < Attachments.MinBytes + 1000);
        var parts = Attachments.Insert(frame);
        Assert.NotNull(parts);
        Assert.Equal(plain.ToByteArray(), parts.SelectMany(part => part.ToArray()).ToArray());
        Assert.Null(Attachments.Insert(frame));
    }

    [Fact]
    public void Large_replies_have_the_same_bytes_each_time_that_they_are_serialized()
    {
        int[] sizes = [10, Attachments.MinBytes, 0, 300_000];
        var items = sizes.Select(size => new Proto.Reply { Result = ByteString.CopyFrom(RandomNumberGenerator.GetBytes(size)) });
        var replies = new Replies(new Proto.Replies { Items = { items } });
        var plain = Frame(replies).ToByteArray();

        Attachments.Support(system);
        for (var attempt = 0; attempt < 2; attempt++)
        {
            var frame = Frame(replies);
            Assert.True(frame.Length < 1000);
            Assert.Equal(plain, Attachments.Insert(frame)!.SelectMany(part => part.ToArray()).ToArray());
        }
    }

    [Fact]
    public void Another_frame_does_not_get_the_attachments_of_a_message_that_nobody_wrote()
    {
        Attachments.Support(system);
        Frame(Envelope([Attachments.MinBytes]));
        var other = ByteString.CopyFrom(1, 2, 3);
        Assert.Equal(other.ToByteArray(), Attachments.Insert(other)!.SelectMany(part => part.ToArray()).ToArray());
    }

    [Fact]
    public void A_message_that_stays_in_the_process_has_no_attachments()
    {
        Attachments.Support(system);
        var envelope = Envelope([Attachments.MinBytes]);
        var serializer = new PaxosSerializer((ExtendedActorSystem)system);
        Assert.Equal(envelope, serializer.FromBinary(serializer.ToBinary(envelope), "envelope"));
    }

    public void Dispose() => system.Dispose();

    private static NodeEnvelope Envelope(int[] sizes)
    {
        var random = new Random(1);
        var entries = sizes.Select(size =>
        {
            var bytes = new byte[size];
            random.NextBytes(bytes);
            return new Protocol.Value(bytes);
        });
        var (a, b) = (new Member(new NodeId("a"), new Incarnation(1)), new Member(new NodeId("b"), new Incarnation(2)));
        return new NodeEnvelope("cluster", GroupId.Default, 1, a, b, "", new Submit(7, entries.ToImmutableArray())) { TraceParent = "last" };
    }

    // Akka.Remote puts the serialized message into several messages of its own.
    private ByteString Frame(object envelope)
    {
        var extended = (ExtendedActorSystem)system;
        var message = Serialization.WithTransport(extended, () => new PaxosSerializer(extended).ToBinary(envelope));
        var any = new Any { TypeUrl = "before", Value = ByteString.CopyFrom(message) };
        var option = new Option { Name = "before", Value = any };
        return new EnumValue { Name = "before", Number = 5, Options = { option, new Option { Name = "after" } } }.ToByteString();
    }
}
