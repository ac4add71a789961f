using System.Buffers.Binary;
using System.Security.Authentication;
using System.Text;
using Google.Protobuf;

namespace Paxos.Remoting.Wire;

/// <summary>Finds the message in a frame of Akka.Remote (its WireFormats.proto), and applies a rule to it.</summary>
internal static class MessageGuard
{
    // The serializer of messages to an ActorSelection. Such a message contains the actual one.
    private const int SelectionSerializer = 6;

    /// <exception cref="AuthenticationException">The rule refuses the message.</exception>
    /// <exception cref="InvalidDataException">The frame is invalid.</exception>
    public static void Check(ReadOnlySpan<byte> frame, IPeerRule rule)
    {
        var message = MessageIn(frame, out var serializer, out var manifest);
        if (serializer is { } id && rule.RefuseMessage(id, manifest, message) is { } problem)
            throw new AuthenticationException(problem);
    }

    /// <summary>Returns the serialized message that an actor will get.</summary>
    /// <param name="serializer">Null: the frame has no message.</param>
    /// <exception cref="InvalidDataException">The frame is invalid.</exception>
    public static ReadOnlySpan<byte> MessageIn(ReadOnlySpan<byte> frame, out int? serializer, out ReadOnlySpan<byte> manifest)
    {
        // The numbers are fields of AkkaProtocolMessage, AckAndEnvelopeContainer, RemoteEnvelope, Payload and SelectionEnvelope.
        var envelope = Find(Find(frame, 1), 2);
        var payload = Find(envelope, 2);
        if ((int)FindNumber(payload, 2) == SelectionSerializer)
            payload = Find(Find(payload, 1), 1);
        serializer = payload.IsEmpty ? null : (int)FindNumber(payload, 2);
        // Akka.Remote never sends a selection inside a selection. Deeply nested ones would cause a stack overflow.
        if (serializer == SelectionSerializer)
            throw WireField.Invalid();
        manifest = Find(payload, 3);
        return Find(payload, 1);
    }

    /// <summary>Returns the address that the sender of a frame claims. Null: the frame is no handshake of Akka.Remote.</summary>
    /// <exception cref="InvalidDataException">The frame is invalid.</exception>
    public static (string Host, int Port)? AddressIn(ReadOnlySpan<byte> frame)
    {
        // The numbers are fields of AkkaProtocolMessage, AkkaControlMessage, AkkaHandshakeInfo and AddressData.
        var origin = Find(Find(Find(frame, 2), 2), 1);
        return origin.IsEmpty ? null : (Encoding.UTF8.GetString(Find(origin, 2)), (int)FindNumber(origin, 3));
    }

    /// <summary>Returns that address with the uid of the sender's actor system. Null: the frame is no valid handshake.</summary>
    public static (string Host, int Port, ulong Uid)? HandshakeIn(ReadOnlySpan<byte> frame)
    {
        try
        {
            var info = Find(Find(frame, 2), 2);
            return AddressIn(frame) is var (host, port) && Find(info, 2, WireFormat.WireType.Fixed64) is { } uid
                ? (host, port, BinaryPrimitives.ReadUInt64LittleEndian(info[(uid.End - sizeof(ulong))..]))
                : null;
        }
        catch (InvalidDataException)
        {
            return null;
        }
    }

    /// <summary>Returns the bytes of a field of a Protocol Buffers message, or none if the message lacks it.</summary>
    /// <exception cref="InvalidDataException">The message is invalid, or has the field twice. No serializer writes it twice.</exception>
    public static ReadOnlySpan<byte> Find(ReadOnlySpan<byte> message, int field) =>
        Find(message, field, WireFormat.WireType.LengthDelimited) is { } found ? message[found.ContentAt..found.End] : default;

    private static ulong FindNumber(ReadOnlySpan<byte> message, int field)
    {
        if (Find(message, field, WireFormat.WireType.Varint) is not { ContentAt: var at })
            return 0;
        return WireField.Varint(message, ref at);
    }

    private static WireField? Find(ReadOnlySpan<byte> message, int number, WireFormat.WireType type)
    {
        WireField? found = null;
        for (var at = 0; at < message.Length;)
        {
            var field = WireField.Next(message, ref at);
            if (field.Type != type || field.Number != number)
                continue;
            if (found is not null)
                throw WireField.Invalid();
            found = field;
        }
        return found;
    }
}

/// <summary>
/// Decides what the owner of a certificate may do. Each method returns null, or why the owner may not. Any thread may call it.
/// </summary>
internal interface IPeerRule
{
    /// <param name="serializer">The id of the message's serializer.</param>
    string? RefuseMessage(int serializer, ReadOnlySpan<byte> manifest, ReadOnlySpan<byte> message);

    /// <summary>Akka.Remote sends the messages for an address over any connection whose other side claims this address.</summary>
    string? RefuseAddress(string host, int port);
}
