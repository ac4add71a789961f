// Only the type Stream is used. The host decides whether it is a file or memory.
#pragma warning disable RS0030
using System.Buffers.Binary;

namespace Paxos.Protocol.Log;

/// <summary>
/// Reads and writes a snapshot in frames, so that neither side holds all of it in memory. A frame is a length and that many bytes.
/// </summary>
internal static class SnapshotFrames
{
    /// <summary>A writer ends a frame that has more bytes than this.</summary>
    public const int FrameBytes = 64 * 1024;

    /// <summary>Writes the content of the writer as one frame, and empties the writer.</summary>
    public static void Write(Stream stream, CanonicalWriter writer)
    {
        Write(stream, writer.Written);
        writer.Clear();
    }

    public static void Write(Stream stream, ReadOnlySpan<byte> frame)
    {
        Span<byte> length = stackalloc byte[4];
        BinaryPrimitives.WriteInt32LittleEndian(length, frame.Length);
        stream.Write(length);
        stream.Write(frame);
    }

    /// <exception cref="InvalidDataException">The frame's length is negative.</exception>
    /// <exception cref="EndOfStreamException">The stream ends within the frame.</exception>
    public static byte[] Read(Stream stream)
    {
        Span<byte> length = stackalloc byte[4];
        stream.ReadExactly(length);
        var size = BinaryPrimitives.ReadInt32LittleEndian(length);
        if (size < 0)
            throw new InvalidDataException("The snapshot is damaged. One of its frames has a negative length.");
        // Grows as bytes arrive, because a damaged length must not cause a huge allocation.
        var bytes = new byte[Math.Min(size, 2 * FrameBytes)];
        for (var read = 0; ;)
        {
            stream.ReadExactly(bytes.AsSpan(read));
            if (bytes.Length == size)
                return bytes;
            read = bytes.Length;
            Array.Resize(ref bytes, (int)Math.Min(size, 2L * read));
        }
    }
}
