using Microsoft.Win32.SafeHandles;

namespace Paxos.Actors.Storage;

/// <summary>
/// Keeps the <see cref="DurableEnd"/> of a journal, without which lost frames at its end would look like a torn write. The file is next to
/// the directory of the segments, so an older copy of that directory does not bring its own.
/// </summary>
/// <remarks>
/// Invariant: the file only gets places whose sync has succeeded. So every content that it has ever had stays true, and a commit need not
/// sync it. If the file is missing, old or damaged, it proves less, but it stops no node.
/// </remarks>
/// <param name="segments">The directory of the segments.</param>
internal sealed class DurableEndFile(string segments) : IDisposable
{
    public const string Name = "durable-end";

    private const FileShare Shared = FileShare.ReadWrite | FileShare.Delete;

    private (FileStream Stream, SafeFileHandle Handle)? open;
    private DurableEnd latest;

    // The file may be new, so its name needs a sync too.
    private bool isNameInDoubt = true;

    public string Path { get; } = PathOf(segments);

    /// <summary>True if a power loss may take back a part of what the file says.</summary>
    public bool NeedsSync { get; private set; }

    public static string PathOf(string segments) => System.IO.Path.GetFullPath(System.IO.Path.Combine(segments, "..", Name));

    /// <summary>Returns null if the file is missing, damaged or unreadable, because a power loss can leave it so.</summary>
    public static DurableEnd? Read(string segments) =>
        EndRecord.Read(PathOf(segments), DurableEnd.Bytes) is { } bytes ? DurableEnd.Decode(bytes) : null;

    /// <summary>Writes and syncs the first place. After a failure, <see cref="NeedsSync"/> is true.</summary>
    public void Begin(DurableEnd end)
    {
        Advance(end);
        // A write into a sector that cannot be read would fail too.
        if (Read(segments) is null)
            Try(() => File.Delete(Path));
        Try(Sync);
    }

    /// <summary>Writes a later place without a sync. After a failure, <see cref="BeginSync"/> writes it again, or throws.</summary>
    public void Advance(DurableEnd end)
    {
        (latest, NeedsSync) = (end, true);
        try
        {
            if (open is { } file)
                Write(file.Handle);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            Close();
        }
    }

    /// <summary>Returns the slow part of a sync, which any thread may run. If that part throws, call <see cref="OnSyncFailed"/>.</summary>
    /// <exception cref="IOException">The file cannot be written.</exception>
    public Action BeginSync()
    {
        // The file may have been deleted. It is written again, because Linux gives up the page of a failed sync.
        Close();
        isNameInDoubt |= !File.Exists(Path);
        var stream = PrivateFiles.Open(Path, FileMode.OpenOrCreate, Shared);
        open = (stream, stream.SafeFileHandle);
        Write(open.Value.Handle);
        var syncsName = isNameInDoubt;
        (NeedsSync, isNameInDoubt) = (false, false);
        return () =>
        {
            using var file = File.OpenHandle(Path, FileMode.Open, FileAccess.ReadWrite, Shared);
            FileSync.SyncData(file, Path);
            if (syncsName)
                new DurableFile().SyncDirectory(System.IO.Path.GetDirectoryName(Path)!);
        };
    }

    public void OnSyncFailed() => (NeedsSync, isNameInDoubt) = (true, true);

    /// <summary>Syncs the file, even if another thread is still doing so. A failure is no worse than a crash at this moment.</summary>
    public void Dispose()
    {
        if (NeedsSync || open is not null)
            Try(Sync);
        Close();
        NeedsSync = false;
    }

    private void Sync() => BeginSync()();

    private void Try(Action work)
    {
        try
        {
            work();
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            OnSyncFailed();
        }
    }

    private void Write(SafeFileHandle file)
    {
        Span<byte> bytes = stackalloc byte[DurableEnd.Bytes];
        latest.Encode(bytes);
        IVirtualDisk.Find?.Invoke(Path)?.BeforeWrite(file, Path, 0, bytes.Length);
        RandomAccess.Write(file, bytes, 0);
    }

    private void Close()
    {
        open?.Stream.Dispose();
        open = null;
    }
}
