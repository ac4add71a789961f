using System.Buffers.Binary;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Akka.Actor;
using Akka.Serialization;
using Google.Protobuf;

namespace Paxos.Remoting.Wire;

/// <summary>
/// Sends large byte strings without copying them. Akka.Remote copies each message four times. So a serializer attaches its large bytes
/// here, and puts placeholders into the message. The connection replaces them when it writes the frame, so the receiver sees an ordinary
/// message.
/// </summary>
/// <remarks>
/// Akka.Remote serializes a message and writes it at once, on the same thread. The speed-up is measured by paxos bench with four clients
/// and values of 1 MiB.
/// </remarks>
internal sealed class Attachments
{
    /// <summary>Fewer bytes are cheaper to copy than to attach.</summary>
    public const int MinBytes = 16 * 1024;

    private const int PlaceholderBytes = 24;

    // Unknown outside this process, so no value contains it by chance or on purpose.
    private static readonly byte[] Mark = RandomNumberGenerator.GetBytes(PlaceholderBytes - sizeof(int));

    // The systems whose messages all go through this project's transport.
    private static readonly ConditionalWeakTable<ActorSystem, object> Systems = [];

    [ThreadStatic]
    private static Attachments? Current;

    [ThreadStatic]
    private static bool IsSerializing;

    private readonly List<ReadOnlyMemory<byte>> items = [];

    public static void Support(ActorSystem system)
    {
        // With akka.actor.serialize-messages, a local receiver gets a deserialized copy of each message. It would have the placeholders.
        if (!system.Settings.SerializeAllMessages)
            Systems.AddOrUpdate(system, Mark);
    }

    /// <summary>Serializes a message for Akka.Remote. Meanwhile, <see cref="Wrap"/> attaches large bytes.</summary>
    public static byte[] Serialize<T>(ActorSystem system, T message, Func<T, IMessage> format)
    {
        // If the last message was too large, Akka.Remote did not write it, and its attachments are still here.
        Current = null;
        IsSerializing = Systems.TryGetValue(system, out _) && IsForRemoting();
        try
        {
            return format(message).ToByteArray();
        }
        finally
        {
            IsSerializing = false;
        }
    }

    /// <summary>Returns the bytes for a field of a message, without copying them. They must never change.</summary>
    public static ByteString Wrap(ReadOnlyMemory<byte> bytes)
    {
        if (!IsSerializing || bytes.Length < MinBytes)
            return UnsafeByteOperations.UnsafeWrap(bytes);
        var items = (Current ??= new Attachments()).items;
        var placeholder = new byte[PlaceholderBytes];
        Mark.CopyTo(placeholder, 0);
        BinaryPrimitives.WriteInt32LittleEndian(placeholder.AsSpan(Mark.Length), items.Count);
        items.Add(bytes);
        return UnsafeByteOperations.UnsafeWrap(placeholder);
    }

    /// <summary>Returns the parts of a frame with its attached bytes in place, or null if nothing is attached.</summary>
    public static List<ReadOnlyMemory<byte>>? Insert(ByteString frame)
    {
        if (Current is not { } attachments)
            return null;
        Current = null;
        var parts = new List<ReadOnlyMemory<byte>>();
        attachments.Insert(frame.Memory, parts);
        return parts;
    }

    // No connection writes the bytes if an app calls the serializer itself.
    private static bool IsForRemoting()
    {
        try
        {
            Serialization.GetCurrentTransportInformation();
            return true;
        }
        catch (InvalidOperationException)
        {
            return false;
        }
    }

    // In Protocol Buffers, a field can be a message with fields of its own. Every field that encloses a placeholder gets a new length.
    private int Insert(ReadOnlyMemory<byte> message, List<ReadOnlyMemory<byte>> parts)
    {
        var length = 0;
        while (message.Span.IndexOf(Mark) is >= 0 and var mark)
        {
            if (mark == 0)
            {
                var item = items[BinaryPrimitives.ReadInt32LittleEndian(message.Span[Mark.Length..])];
                parts.Add(item);
                return item.Length;
            }
            var field = WireField.Around(message.Span, mark);
            parts.Add(message[..field.LengthAt]);
            var place = parts.Count;
            var inner = Insert(message[field.ContentAt..field.End], parts);
            var prefix = WireField.EncodeLength(inner);
            parts.Insert(place, prefix);
            length += field.LengthAt + prefix.Length + inner;
            message = message[field.End..];
        }
        parts.Add(message);
        return length + message.Length;
    }
}
