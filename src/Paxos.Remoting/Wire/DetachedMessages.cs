using System.Buffers;
using System.Buffers.Binary;
using System.Runtime.InteropServices;
using System.Security.Cryptography;
using Google.Protobuf;
using Paxos.Remoting.Sockets;

namespace Paxos.Remoting.Wire;

/// <summary>
/// Stores large incoming messages, because Akka.Remote would copy each one several times. A connection detaches the
/// message from its frame, and passes a ticket through Akka.Remote instead. The serializer exchanges the ticket for the message.
/// </summary>
/// <remarks>This is the counterpart of <see cref="Attachments"/>.</remarks>
internal sealed class DetachedMessages
{
    /// <summary>If this many messages wait for their serializer, further ones are not detached.</summary>
    public const int MaxWaiting = 64;

    /// <summary>A stored message may be removed after this time, because Akka.Remote drops tickets when a connection ends.</summary>
    public const long KeepMs = 60_000;

    private const int MarkBytes = 16;

    // Unknown outside this process, so no peer can forge a ticket.
    private readonly byte[] mark = RandomNumberGenerator.GetBytes(MarkBytes);
    private readonly Dictionary<long, (ArraySegment<byte> Message, long SinceMs)> waiting = [];
    private long lastNumber;

    /// <summary>The instance that all connections and serializers of this process use.</summary>
    public static DetachedMessages Shared { get; } = new();

    /// <summary>The serializer that understands tickets. Null: nothing is detached.</summary>
    public int? SerializerId { get; set; }

    /// <summary>If the waiting messages occupy this many bytes, further ones are not detached.</summary>
    public long MaxWaitingBytes { get; set; } = long.MaxValue;

    /// <summary>Returns the frame with a ticket in place of its message, or the same frame if there is nothing to detach.</summary>
    /// <param name="frame">A frame of <see cref="FrameInput"/>. The caller must not use it afterwards.</param>
    public ByteString Detach(ByteString frame, long nowMs)
    {
        if (frame.Length < Attachments.MinBytes || MessageIn(frame) is not { } message || Keep(message, nowMs) is not { } ticket)
            return frame;
        return UnsafeByteOperations.UnsafeWrap(Replace(frame.Span, message.Offset, message.Count, ticket));
    }

    /// <summary>Returns the message of a ticket, or null if the bytes are an ordinary message.</summary>
    /// <exception cref="InvalidDataException">The message was forgotten.</exception>
    public ArraySegment<byte>? Take(ReadOnlySpan<byte> ticket)
    {
        if (ticket.Length != MarkBytes + sizeof(long) || !ticket.StartsWith(mark))
            return null;
        lock (waiting)
        {
            return waiting.Remove(BinaryPrimitives.ReadInt64LittleEndian(ticket[MarkBytes..]), out var kept)
                ? kept.Message
                : throw new InvalidDataException($"A large message was dropped after it had waited for {KeepMs / 1000} s.");
        }
    }

    /// <summary>Returns the buffer of a message to the pool. The caller must not use the message afterwards.</summary>
    public static void Release(ArraySegment<byte> message) => ArrayPool<byte>.Shared.Return(message.Array!);

    private ArraySegment<byte>? MessageIn(ByteString frame)
    {
        try
        {
            var message = MessageGuard.MessageIn(frame.Span, out var serializer, out _);
            if (serializer is null || serializer != SerializerId || !frame.Span.Overlaps(message, out var at))
                return null;
            return MemoryMarshal.TryGetArray(frame.Memory, out var whole) ? whole.Slice(at, message.Length) : default(ArraySegment<byte>?);
        }
        catch (InvalidDataException)
        {
            // Akka.Remote decides what happens to such a frame.
            return null;
        }
    }

    // Returns the ticket, or null if too many messages wait.
    private byte[]? Keep(ArraySegment<byte> message, long nowMs)
    {
        lock (waiting)
        {
            var bytes = 0L;
            foreach (var (number, other) in waiting)
            {
                if (nowMs - other.SinceMs > KeepMs)
                    waiting.Remove(number);
                else
                    bytes += other.Message.Array!.Length;
            }
            if (waiting.Count >= MaxWaiting || bytes >= MaxWaitingBytes)
                return null;
            waiting.Add(++lastNumber, (message, nowMs));
            var ticket = new byte[MarkBytes + sizeof(long)];
            mark.CopyTo(ticket, 0);
            BinaryPrimitives.WriteInt64LittleEndian(ticket.AsSpan(MarkBytes), lastNumber);
            return ticket;
        }
    }

    // Every field that encloses the replaced bytes gets a new length.
    private static byte[] Replace(ReadOnlySpan<byte> outer, int at, int length, byte[] ticket)
    {
        if (length == outer.Length)
            return ticket;
        var field = WireField.Around(outer, at);
        var inner = Replace(outer[field.ContentAt..field.End], at - field.ContentAt, length, ticket);
        return [.. outer[..field.LengthAt], .. WireField.EncodeLength(inner.Length), .. inner, .. outer[field.End..]];
    }
}
