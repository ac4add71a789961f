using System.Buffers;
using System.Buffers.Binary;
using Google.Protobuf;
using Paxos.Remoting.Wire;

namespace Paxos.Remoting.Sockets;

/// <summary>Finds the frames in the received bytes. A frame is its length in four bytes, little-endian, and then its bytes.</summary>
internal sealed class FrameInput(long maxFrameBytes)
{
    public const int HeaderBytes = sizeof(int);

    private const int ChunkBytes = 64 * 1024;

    private readonly byte[] buffer = new byte[ChunkBytes];
    private int start;
    private int end;

    // A frame that does not fit into the buffer, and the number of its bytes that have been received.
    private Memory<byte> large;
    private int largeEnd;

    /// <summary>True if a whole frame has been received.</summary>
    public bool HasBegun { get; private set; }

    /// <summary>The buffer for the next received bytes. It is never empty after <see cref="Next"/> has returned null.</summary>
    public Span<byte> Free
    {
        get
        {
            if (large.IsEmpty && end - start >= HeaderBytes && IsFrame(Length) && HeaderBytes + Length > buffer.Length)
            {
                large = Allocate(Length);
                largeEnd = end - start - HeaderBytes;
                buffer.AsSpan(start + HeaderBytes, largeEnd).CopyTo(large.Span);
                start = end = 0;
            }
            if (!large.IsEmpty)
                return large.Span[largeEnd..];
            if (start > 0)
            {
                buffer.AsSpan(start, end - start).CopyTo(buffer);
                (start, end) = (0, end - start);
            }
            return buffer.AsSpan(end);
        }
    }

    // The first frame only introduces the other system. Without TLS, anyone can send it, so it must fit into the buffer.
    private long MaxBytes => HasBegun ? maxFrameBytes : Math.Min(maxFrameBytes, ChunkBytes - HeaderBytes);

    private int Length => BinaryPrimitives.ReadInt32LittleEndian(buffer.AsSpan(start));

    public void Advance(int count)
    {
        if (large.IsEmpty)
            end += count;
        else
            largeEnd += count;
    }

    /// <summary>Returns the next frame, without its length, or null if it is not complete yet.</summary>
    /// <exception cref="InvalidDataException">The frame is invalid, so the rest cannot be read either.</exception>
    public ByteString? Next()
    {
        if (large is { IsEmpty: false } whole)
        {
            if (largeEnd < whole.Length)
                return null;
            large = default;
            return UnsafeByteOperations.UnsafeWrap(whole);
        }
        if (end - start < HeaderBytes)
            return null;
        var length = Length;
        var isComplete = IsFrame(length) && end - start >= HeaderBytes + length;
        if (!isComplete && !HasBegun && SocketStream.IsTls(buffer.AsSpan(start, end - start)))
            throw new InvalidDataException("it uses TLS, but this system does not (akka.remote.dot-netty.tcp.enable-ssl)");
        if (!IsFrame(length))
            throw new InvalidDataException($"it sent a frame of {length} bytes. The limit is {MaxBytes} (maximum-frame-size)");
        if (!isComplete)
            return null;
        HasBegun = true;
        var frame = Allocate(length);
        buffer.AsSpan(start + HeaderBytes, length).CopyTo(frame.Span);
        start += HeaderBytes + length;
        return UnsafeByteOperations.UnsafeWrap(frame);
    }

    // A large frame returns to the pool through DetachedMessages. If its message is not detached, the garbage collector frees the frame.
    private static Memory<byte> Allocate(int length) => length < Attachments.MinBytes
        ? GC.AllocateUninitializedArray<byte>(length)
        : ArrayPool<byte>.Shared.Rent(length).AsMemory(0, length);

    private bool IsFrame(int length) => length >= 0 && length <= MaxBytes;
}
