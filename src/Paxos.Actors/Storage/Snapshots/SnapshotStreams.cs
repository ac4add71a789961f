using System.Buffers.Binary;
using System.IO.Hashing;
using Paxos.Protocol;

namespace Paxos.Actors.Storage;

internal sealed record SnapshotHeader(string Cluster, GroupId Group, NodeId Node, ulong Slot)
{
    public byte[] Encode()
    {
        var writer = new CanonicalWriter();
        writer.Text("paxos snapshot, format 1");
        writer.Text(Cluster);
        writer.Text(Group.ToString());
        writer.Node(Node);
        writer.Number(Slot);
        return writer.Written.ToArray();
    }

    public static SnapshotHeader Decode(ReadOnlySpan<byte> bytes)
    {
        try
        {
            var reader = new CanonicalReader(bytes);
            return reader.Text() is "paxos snapshot, format 1"
                ? new SnapshotHeader(reader.Text(), new GroupId(reader.Text()), reader.Node(), reader.Number())
                : throw new InvalidDataException("its first bytes are not those of a snapshot");
        }
        catch (FormatException e)
        {
            throw new InvalidDataException("its header is not valid", e);
        }
    }
}

/// <summary>
/// A snapshot file consists of frames. Each checksum depends on the one before, so a missing, repeated or moved frame is found. An empty
/// frame ends the file.
/// </summary>
internal static class SnapshotFrame
{
    public const int MaxBytes = 64 * 1024;
    public const int PrefixSize = sizeof(uint) + sizeof(ulong);

    public static ulong Checksum(ulong before, ReadOnlySpan<byte> bytes) => XxHash3.HashToUInt64(bytes, unchecked((long)(before + (ulong)bytes.Length)));
}

internal sealed class SnapshotWriter : Stream
{
    /// <summary>Without a sync after this many bytes, a sync of the journal might have to wait for the whole snapshot.</summary>
    public const int SyncEvery = 1024 * 1024;

    private readonly Stream file;
    private readonly Action sync;
    private readonly CancellationToken cancelled;
    private readonly byte[] frame = new byte[SnapshotFrame.PrefixSize + SnapshotFrame.MaxBytes];
    private int used;
    private int unsynced;

    // After a failed write, the snapshot must not be completed, even if the state machine ignores the exception.
    private bool isBroken;
    private ulong checksum;

    public SnapshotWriter(Stream file, SnapshotHeader header, Action sync, CancellationToken cancelled)
    {
        this.file = file;
        this.sync = sync;
        this.cancelled = cancelled;
        Write(header.Encode());
        Flush();
    }

    public override bool CanRead => false;

    public override bool CanSeek => false;

    public override bool CanWrite => true;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public void Complete()
    {
        Flush();
        WriteFrame();
    }

    public override void Write(byte[] buffer, int offset, int count) => Write(buffer.AsSpan(offset, count));

    public override void Write(ReadOnlySpan<byte> buffer)
    {
        while (!buffer.IsEmpty)
        {
            var part = buffer[..Math.Min(buffer.Length, SnapshotFrame.MaxBytes - used)];
            part.CopyTo(frame.AsSpan(SnapshotFrame.PrefixSize + used));
            used += part.Length;
            buffer = buffer[part.Length..];
            if (used == SnapshotFrame.MaxBytes)
                WriteFrame();
        }
    }

    public override void Flush()
    {
        if (used > 0)
            WriteFrame();
    }

    private void WriteFrame()
    {
        cancelled.ThrowIfCancellationRequested();
        if (isBroken)
            throw new IOException("A part of the snapshot could not be written.");
        isBroken = true;
        var whole = frame.AsSpan(0, SnapshotFrame.PrefixSize + used);
        checksum = SnapshotFrame.Checksum(checksum, whole[SnapshotFrame.PrefixSize..]);
        BinaryPrimitives.WriteUInt32BigEndian(whole, (uint)used);
        BinaryPrimitives.WriteUInt64BigEndian(whole[sizeof(uint)..], checksum);
        file.Write(whole);
        used = 0;
        unsynced += whole.Length;
        if (unsynced >= SyncEvery)
        {
            file.Flush();
            sync();
            unsynced = 0;
        }
        isBroken = false;
    }

    public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();
}

/// <summary>Reads a snapshot file. Throws <see cref="InvalidDataException"/> if the file is damaged.</summary>
internal sealed class SnapshotReader : Stream
{
    private readonly Stream file;
    private readonly byte[] prefix = new byte[SnapshotFrame.PrefixSize];
    private readonly byte[] frame = new byte[SnapshotFrame.MaxBytes];
    private int length;
    private int position;
    private ulong checksum;
    private bool isAtEnd;

    public SnapshotReader(Stream file)
    {
        this.file = file;
        try
        {
            ReadFrame();
            Header = SnapshotHeader.Decode(frame.AsSpan(0, length));
            position = length;
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    public SnapshotHeader Header { get; }

    public override bool CanRead => true;

    public override bool CanSeek => false;

    public override bool CanWrite => false;

    public override long Length => throw new NotSupportedException();

    public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

    public override int Read(byte[] buffer, int offset, int count) => Read(buffer.AsSpan(offset, count));

    public override int Read(Span<byte> buffer)
    {
        if (position == length && !isAtEnd)
            ReadFrame();
        var count = Math.Min(buffer.Length, length - position);
        frame.AsSpan(position, count).CopyTo(buffer);
        position += count;
        return count;
    }

    private void ReadFrame()
    {
        if (file.ReadAtLeast(prefix, prefix.Length, throwOnEndOfStream: false) < prefix.Length)
            throw new InvalidDataException("it ends too soon");
        var size = BinaryPrimitives.ReadUInt32BigEndian(prefix);
        if (size > SnapshotFrame.MaxBytes)
            throw new InvalidDataException($"a part of {size} bytes is too long");
        length = (int)size;
        position = 0;
        if (file.ReadAtLeast(frame.AsSpan(0, length), length, throwOnEndOfStream: false) < length)
            throw new InvalidDataException("it ends too soon");
        checksum = SnapshotFrame.Checksum(checksum, frame.AsSpan(0, length));
        if (checksum != BinaryPrimitives.ReadUInt64BigEndian(prefix.AsSpan(sizeof(uint))))
            throw new InvalidDataException("a checksum does not match");
        isAtEnd = length == 0;
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing)
            file.Dispose();
        base.Dispose(disposing);
    }

    public override void Flush() { }

    public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

    public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

    public override void SetLength(long value) => throw new NotSupportedException();
}
