using Microsoft.Win32.SafeHandles;

namespace Paxos.Actors.Storage;

/// <summary>Appends frames to one segment, with one sync each.</summary>
/// <remarks>Invariant: before a frame is written, everything before it is durable, and the rest of the file is durably zero.</remarks>
internal sealed class SegmentWriter : IDisposable
{
    // A sync is fastest if the file does not grow. So a small frame that reaches the end of the file adds this many zeros for the next ones.
    private const int ReserveBytes = 256 * 1024;

    // Larger frames get no preallocation, because it would double the bytes written.
    private const int SmallFrameBytes = 16 * 1024;

    private static readonly byte[] Zeros = new byte[ReserveBytes];

    private readonly SafeFileHandle file;
    private readonly string path;
    private readonly HeldFiles held;
    private int syncedBytes;

    // The place and the checksum of the last frame, now and at the previous look for the file.
    private (int At, ulong Checksum)? lastFrame, earlierFrame;

    // A write or a sync has failed, so the disk may have a part of a frame.
    private bool isInDoubt;

    public SegmentWriter(SegmentFiles files, SegmentHeader header, int end)
    {
        (Header, End) = (header, end);
        path = files.PathOf(header.Number);
        file = files.Open(header.Number, FileAccess.ReadWrite);
        held = new HeldFiles(path);
        syncedBytes = end;
    }

    public SegmentHeader Header { get; }

    /// <summary>The offset of the next frame.</summary>
    public int End { get; private set; }

    /// <summary>Creates an empty segment durably, or replaces a file of that name.</summary>
    public static void Create(SegmentFiles files, SegmentHeader header) => new DurableFile().Replace(files.PathOf(header.Number), header.Encode());

    /// <summary>
    /// Rewrites and syncs the end of a segment at startup. The previous process may have exited after a failed sync. Linux keeps such pages
    /// in its cache, but marks them as clean.
    /// </summary>
    public void TakeOver(int lastFrameAt)
    {
        var last = new byte[End - lastFrameAt];
        // The file may end inside the padding.
        SegmentFiles.TryFill(file, last, lastFrameAt);
        if (last.Length > 0 && Frames.Intact(last, Header.SeedAt(lastFrameAt)) is null)
            throw new IOException($"The end of the file {path} has changed since it was read.");
        Write(last, lastFrameAt);
        isInDoubt = true;
        Repair();
    }

    /// <summary>Erases what a failed <see cref="Append"/> may have written.</summary>
    public void Repair()
    {
        if (!isInDoubt)
            return;
        var length = (int)RandomAccess.GetLength(file);
        for (var at = End; at < length; at += Zeros.Length)
            Write(Zeros.AsSpan(0, Math.Min(Zeros.Length, length - at)), at);
        FileSync.SyncData(file, path);
        (syncedBytes, isInDoubt) = (length, false);
    }

    /// <summary>Returns the offset of the frame when it is durable.</summary>
    /// <exception cref="IOException">The frame may be on the disk until the next call.</exception>
    public int Append(FrameBuilder builder, FrameState state)
    {
        Repair();
        var at = End;
        var frame = builder.Complete(state with { SyncedBytes = syncedBytes }, Header.SeedAt(at));
        var end = checked(at + frame.Length);
        var length = Math.Max(syncedBytes, end);
        isInDoubt = true;
        Write(frame, at);
        if (end > syncedBytes && frame.Length < SmallFrameBytes && !state.IsSeal)
        {
            Write(Zeros, end);
            length += Zeros.Length;
        }
        FileSync.SyncData(file, path);
        (End, syncedBytes, isInDoubt, lastFrame) = (end, length, false, (at, Frames.ChecksumOf(frame)));
        return at;
    }

    /// <summary>Returns the path if the file was deleted or replaced, or null. A copy that overwrites the file keeps its inode.</summary>
    public string? FindLost()
    {
        var isOverwritten = Lacks(earlierFrame) || Lacks(lastFrame);
        earlierFrame = lastFrame;
        return isOverwritten ? path : held.FindLost();
    }

    public void Dispose() => file.Dispose();

    private bool Lacks((int At, ulong Checksum)? frame)
    {
        Span<byte> header = stackalloc byte[Frames.HeaderBytes];
        try
        {
            return frame is var (at, checksum) && !(SegmentFiles.TryFill(file, header, at) && Frames.ChecksumOf(header) == checksum);
        }
        catch (IOException)
        {
            // The disk may be away for a moment. The writes then fail too.
            return false;
        }
    }

    private void Write(ReadOnlySpan<byte> bytes, int at)
    {
        IVirtualDisk.Find?.Invoke(path)?.BeforeWrite(file, path, at, bytes.Length);
        RandomAccess.Write(file, bytes, at);
    }
}
