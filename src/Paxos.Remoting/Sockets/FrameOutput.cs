using System.Buffers.Binary;
using System.Runtime.InteropServices;
using Paxos.Remoting.Wire;

namespace Paxos.Remoting.Sockets;

/// <summary>
/// Keeps frames that wait to be sent. Small frames share a buffer, so that one call sends many of them. Large frames and parts of frames
/// are not copied.
/// </summary>
internal sealed class FrameOutput
{
    private const int BufferBytes = 4 * Attachments.MinBytes;

    private readonly List<ArraySegment<byte>> waiting = [];

    // A full buffer is replaced, and lives until it has been sent.
    private byte[] buffer = new byte[BufferBytes];
    private int end;

    /// <summary>The bytes to send, in order. At most a few hundred segments.</summary>
    public IList<ArraySegment<byte>> Waiting => waiting;

    /// <summary>The number of waiting bytes.</summary>
    public long Length { get; private set; }

    public void Add(ReadOnlyMemory<byte> frame)
    {
        AddLength(frame.Length);
        AddPart(frame);
    }

    /// <summary>Adds a frame that consists of these parts.</summary>
    public void Add(List<ReadOnlyMemory<byte>> parts)
    {
        AddLength(parts.Sum(part => part.Length));
        foreach (var part in parts)
            AddPart(part);
    }

    /// <summary>Removes bytes that have been sent.</summary>
    public void Advance(int count)
    {
        Length -= count;
        var sent = 0;
        while (sent < waiting.Count && waiting[sent].Count <= count)
            count -= waiting[sent++].Count;
        waiting.RemoveRange(0, sent);
        if (count > 0)
            waiting[0] = waiting[0][count..];
        if (Length == 0)
            end = 0;
    }

    private void AddLength(int length)
    {
        Span<byte> bytes = stackalloc byte[FrameInput.HeaderBytes];
        BinaryPrimitives.WriteInt32LittleEndian(bytes, length);
        AddSmall(bytes);
    }

    private void AddPart(ReadOnlyMemory<byte> part)
    {
        if (part.Length < Attachments.MinBytes)
        {
            AddSmall(part.Span);
            return;
        }
        waiting.Add(MemoryMarshal.TryGetArray(part, out var bytes) ? bytes : part.ToArray());
        Length += part.Length;
    }

    private void AddSmall(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length > buffer.Length - end)
        {
            buffer = new byte[BufferBytes];
            end = 0;
        }
        bytes.CopyTo(buffer.AsSpan(end));
        if (waiting is [.., var last] && last.Array == buffer && last.Offset + last.Count == end)
            waiting[^1] = new ArraySegment<byte>(buffer, last.Offset, last.Count + bytes.Length);
        else
            waiting.Add(new ArraySegment<byte>(buffer, end, bytes.Length));
        end += bytes.Length;
        Length += bytes.Length;
    }
}
