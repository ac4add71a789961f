using System.Collections.Concurrent;
using Microsoft.Win32.SafeHandles;
using Paxos.Actors.Storage;

namespace Paxos.TestKit.Runtime;

/// <summary>
/// The disk of one machine. Its files are real, and the node uses them with its production code. But a sync only marks what it would have
/// made durable, so that a power loss can undo the rest.
/// </summary>
internal sealed class VirtualDisk : IVirtualDisk, IDisposable
{
    public static readonly TimeSpan NormalLatency = TimeSpan.FromMicroseconds(400);

    // Error numbers of Unix.
    private const int InputOutputError = 5;
    private const int NoSpace = 28;

    private static readonly ConcurrentDictionary<string, VirtualDisk> ByRoot = [];

    private readonly string root;
    private readonly SeededRandom random;
    private readonly SyncedFiles files;
    private readonly Dictionary<string, UnsyncedPages> pages = [];

    /// <param name="root">A full path without links. The constructor creates the directory.</param>
    public VirtualDisk(string root, SeededRandom random)
    {
        (this.root, this.random) = (root, random);
        files = new SyncedFiles(root);
        Directory.CreateDirectory(root);
        ByRoot[root] = this;
        IVirtualDisk.Find = Of;
    }

    /// <summary>The data directory of the node. It exists when the node has created it.</summary>
    public string DataDirectory => Path.Combine(root, "data");

    /// <summary>The longest time that a write takes. Each one takes at least a quarter of it.</summary>
    public TimeSpan Latency { get; set; } = NormalLatency;

    /// <summary>The time that a snapshot takes in addition to <see cref="Latency"/>.</summary>
    public TimeSpan SnapshotDelay { get; set; }

    /// <summary>Returns true if the sync of this path is to fail. Null: none fails.</summary>
    public Func<string, bool>? FailsSync { get; set; }

    /// <summary>Returns true if the read of a record from this segment is to fail. Null: none fails.</summary>
    public Func<string, bool>? FailsRead { get; set; }

    /// <summary>Returns true if the deletion of this segment is to fail. Null: none fails.</summary>
    public Func<string, bool>? FailsDelete { get; set; }

    /// <summary>Called between the writes to a file and their sync. It may end the process.</summary>
    public Action? BeforeSync { get; set; }

    /// <summary>True: the journal cannot grow, and no other file can be completed.</summary>
    public bool IsFull { get; set; }

    public DiskSpace Space { get; set; } = new(FreeBytes: 1L << 39, TotalBytes: 1L << 40);

    /// <summary>True while the actors of a dead process stop. They can change nothing.</summary>
    public bool IsDetached { get; set; }

    /// <summary>The number of writes and syncs that have failed.</summary>
    public int Failures { get; private set; }

    string IVirtualDisk.SqliteFileSystem => SqliteFileSystem.Name;

    /// <summary>Returns the disk of a path, or null.</summary>
    public static VirtualDisk? Of(string? path)
    {
        for (; !string.IsNullOrEmpty(path) && !ByRoot.IsEmpty; path = Path.GetDirectoryName(path))
        {
            if (ByRoot.TryGetValue(path, out var disk))
                return disk;
        }

        return null;
    }

    public TimeSpan DrawLatency() => random.Between(Latency / 4, Latency);

    public void Heal() =>
        (Latency, SnapshotDelay, FailsSync, FailsRead, FailsDelete, IsFull) = (NormalLatency, TimeSpan.Zero, null, null, null, false);

    public UnsyncedPages PagesOf(string path) => pages.TryGetValue(path, out var known) ? known : pages[path] = new UnsyncedPages();

    public bool TryGrow() => !Fails(IsFull);

    public bool TrySync(UnsyncedPages file, string path)
    {
        BeforeSync?.Invoke();
        if (IsDetached)
            return false;
        var fails = Fails(FailsSync?.Invoke(path) == true);
        if (fails)
            file.OnSyncFailed();
        else
            file.OnSynced();
        return !fails;
    }

    void IVirtualDisk.BeforeWrite(SafeFileHandle handle, string path, long at, int count)
    {
        if (IsDetached)
            throw new IOException($"{path} could not be written.", InputOutputError);
        var file = PagesOf(path);
        file.Truncate(RandomAccess.GetLength(handle));
        if (at + count > file.Length && !TryGrow())
            throw new IOException($"{path} could not be written, because the disk is full.", NoSpace);
        file.BeforeWrite(at, count, (page, offset) => RandomAccess.Read(handle, page, offset));
    }

    void IVirtualDisk.BeforeRead(string path)
    {
        if (Fails(FailsRead?.Invoke(path) == true))
            throw new IOException($"{path} could not be read.", InputOutputError);
    }

    void IVirtualDisk.BeforeDelete(string path)
    {
        if (Fails(FailsDelete?.Invoke(path) == true))
            throw new IOException($"{path} could not be deleted.", InputOutputError);
    }

    int IVirtualDisk.Sync(SafeFileHandle handle, string path)
    {
        // Windows syncs the name of a new segment through a handle of its own, before any write.
        if (SyncedFiles.IsOfSegments(path) && pages.TryGetValue(path, out var segment))
            return TrySync(segment, path) ? 0 : InputOutputError;
        BeforeSync?.Invoke();
        if (IsDetached || Fails(FailsSync?.Invoke(path) == true))
            return InputOutputError;
        if (Directory.Exists(path))
            files.OnDirectorySynced(path);
        else if (Fails(IsFull))
            return NoSpace;
        else
            files.OnFileSynced(handle, path);
        return 0;
    }

    /// <summary>Undoes what was not synced, as far as the seed wants it. No process may use the disk.</summary>
    /// <returns>The number of pages and files that were lost.</returns>
    public int LosePower()
    {
        var lost = pages.Sum(file => file.Value.Lose(file.Key, random)) + files.Lose(random);
        SyncAll();
        return lost;
    }

    /// <summary>Takes all files as durable, as they are now. No process may use the disk.</summary>
    public void SyncAll()
    {
        pages.Clear();
        files.SyncAll();
    }

    public void Dispose() => ByRoot.TryRemove(root, out _);

    private bool Fails(bool fails)
    {
        Failures += fails ? 1 : 0;
        return fails;
    }
}
