using System.Collections.Concurrent;
using System.Globalization;
using Paxos.Actors.Settings;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Storage;

internal readonly record struct SnapshotPiece(ulong Slot, ulong Offset, ulong Total, byte[] Bytes);

/// <summary>The snapshot files of one group. The two newest are kept, and also those that other nodes are reading.</summary>
internal sealed class SnapshotFiles : IDisposable
{
    /// <summary>A snapshot may be deleted if no other node has requested a part of it for this time.</summary>
    public static readonly TimeSpan ServedFor = TimeSpan.FromMinutes(1);

    /// <summary>Stands for the node in the header of a snapshot that comes from a backup.</summary>
    public static readonly NodeId FromBackup;

    /// <summary>The ballot in such a snapshot. Every ballot of the new cluster is higher.</summary>
    public static readonly Ballot BallotOfBackup = new(1, default);

    /// <summary>The suffix of the snapshot of an orderly stop, which lies <see cref="Beside"/> the ordinary ones.</summary>
    public const string AtStop = ".stop";

    private const int Kept = 2;
    private const int ScrubBytes = 16 * 1024;
    private const string Extension = ".snapshot";
    private const string Unfinished = ".new";
    private const string KeptCopy = ".kept";

    private readonly string directory;
    private readonly string cluster;
    private readonly GroupId group;
    private readonly NodeId node;
    private readonly DurableFile files;
    private readonly string incoming;
    private readonly Lock writing = new();
    private readonly CancellationTokenSource closing = new();
    private readonly CancellationToken closed;
    private readonly TimeProvider time;

    // When another node has last read from each snapshot.
    private readonly ConcurrentDictionary<ulong, long> served = new();

    public SnapshotFiles(string directory, string cluster, GroupId group, NodeId node, TimeProvider time, DiskSync? sync = null)
    {
        files = new DurableFile(sync);
        this.time = time;
        this.directory = directory;
        this.cluster = cluster;
        this.group = group;
        this.node = node;
        closed = closing.Token;
        incoming = Path.Combine(directory, $"{group}.incoming");
        Digest = new DigestFile(Path.Combine(directory, $"{group}.digest"));
        PrivateFiles.CreateDirectory(directory);
        // Deletes files that a killed process has left incomplete.
        File.Delete(incoming);
        foreach (var slot in Slots(Extension + Unfinished))
            File.Delete(PathOf(slot) + Unfinished);
    }

    /// <summary>For an operator. It has no wildcard, because "stock-*" also matches the files of a group "stock-eu".</summary>
    public string Names =>
        $"the files {Path.Combine(directory, $"{group}-N{Extension}")} and {group}-N{Extension}{AtStop}, where N is a number";

    public DigestFile Digest { get; }

    /// <summary>
    /// Any thread may call this method. One write waits for the other, because a learner that was stopped may still be writing.
    /// </summary>
    public long Write(ulong slot, ISnapshotView view)
    {
        lock (writing)
            return WriteNext(slot, view);
    }

    /// <summary>A write in progress leaves no file, and no other write starts.</summary>
    public void Dispose()
    {
        closing.Cancel();
        lock (writing)
            closing.Dispose();
    }

    /// <summary>Writes a state to a file that is no snapshot of the node, because its name has this suffix.</summary>
    public void WriteBeside(ulong slot, string suffix, ISnapshotView view, CancellationToken ct = default)
    {
        lock (writing)
        {
            closed.ThrowIfCancellationRequested();
            using var either = CancellationTokenSource.CreateLinkedTokenSource(closed, ct);
            WriteFile(slot, PathOf(slot) + suffix, view, either.Token);
        }
    }

    /// <summary>Returns the files whose names are that of a snapshot and this suffix, the newest first.</summary>
    public List<(ulong Slot, string Path)> Beside(string suffix) =>
        [.. Slots(Extension + suffix).Select(slot => (slot, PathOf(slot) + suffix))];

    private long WriteFile(ulong slot, string path, ISnapshotView view, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        long size;
        var next = PathOf(slot) + Unfinished;
        try
        {
            using (var file = PrivateFiles.Open(next, FileMode.Create))
            using (var stream = new SnapshotWriter(file, new SnapshotHeader(cluster, group, node, slot), () => files.Sync(file.SafeFileHandle, next), ct))
            {
                view.Write(stream);
                stream.Complete();
                file.Flush();
                size = file.Length;
                files.Publish(file, path);
            }
        }
        catch
        {
            File.Delete(next);
            throw;
        }
        return size;
    }

    private long WriteNext(ulong slot, ISnapshotView view)
    {
        var size = WriteFile(slot, PathOf(slot), view, closed);
        foreach (var old in Slots().Skip(Kept))
        {
            if (served.TryGetValue(old, out var at) && time.GetElapsedTime(at) < ServedFor)
                continue;
            try
            {
                File.Delete(PathOf(old));
                served.TryRemove(old, out _);
            }
            catch (Exception e) when (OperatingSystem.IsWindows() && e is IOException or UnauthorizedAccessException)
            {
                // Another program has opened the file. The next snapshot deletes it.
            }
        }
        return size;
    }

    /// <summary>Restores the newest snapshot that is intact, and returns its slot, or 0.</summary>
    /// <param name="damaged">Called for each newer snapshot that could not be used.</param>
    public ulong Load(Action<Stream> restore, Action<string, Exception> damaged)
    {
        // The files are listed for each try, because a stopped learner may still finish a newer one and delete the oldest.
        var tried = new HashSet<ulong>();
        while (Slots().Find(each => !tried.Contains(each)) is > 0 and var slot)
        {
            tried.Add(slot);
            if (!TryRestore(slot, restore, damaged))
                continue;
            SyncDirectory();
            return slot;
        }
        return 0;
    }

    /// <summary>Call this before the log is trimmed up to a snapshot of an earlier process, which may have failed to sync.</summary>
    public void SyncDirectory() => files.SyncDirectory(directory);

    /// <summary>Reads the beginning of a snapshot. Returns null if that part is damaged or unreadable.</summary>
    public static ReplicaState? StateIn(string path)
    {
        try
        {
            using var stream = new SnapshotReader(Open(path));
            return ReplicaSnapshot.ReadState(stream);
        }
        catch (Exception e) when (e is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    public long SizeOf(ulong slot) => new FileInfo(PathOf(slot)) is { Exists: true } file ? file.Length : 0;

    public ulong Newest => Slots().FirstOrDefault();

    /// <summary>The slot of the newest snapshot if it comes from a backup, or 0.</summary>
    public ulong Restored
    {
        get
        {
            if (Newest is not (> 0 and var slot))
                return 0;
            try
            {
                using var stream = new SnapshotReader(Open(PathOf(slot)));
                return stream.Header.Node == FromBackup ? slot : 0;
            }
            catch (InvalidDataException)
            {
                // The learner will report the damage. Without this slot, the group would begin with an empty state instead.
                return slot;
            }
        }
    }

    public SnapshotPiece? Read(ulong slot, ulong offset, int maxBytes)
    {
        served[slot] = time.GetTimestamp();
        try
        {
            using var file = File.OpenHandle(PathOf(slot), share: FileShare.Read | FileShare.Write | FileShare.Delete);
            var total = (ulong)RandomAccess.GetLength(file);
            if (offset >= total)
                return null;
            var bytes = new byte[Math.Min((ulong)maxBytes, total - offset)];
            return RandomAccess.Read(file, bytes, (long)offset) == bytes.Length ? new SnapshotPiece(slot, offset, total, bytes) : null;
        }
        catch (IOException)
        {
            // A newer snapshot has replaced this one. The other node asks again.
            return null;
        }
    }

    public void Receive(ulong offset, ReadOnlySpan<byte> bytes)
    {
        using var file = PrivateFiles.Open(incoming, offset == 0 ? FileMode.Create : FileMode.Open);
        RandomAccess.Write(file.SafeFileHandle, bytes, (long)offset);
        if (offset / SnapshotWriter.SyncEvery != (offset + (ulong)bytes.Length) / SnapshotWriter.SyncEvery)
            files.Sync(file.SafeFileHandle, incoming);
    }

    /// <summary>Restores a received snapshot after its last piece has arrived. Returns false if it is damaged.</summary>
    /// <param name="onIntact">Called before the snapshot replaces anything.</param>
    public bool Accept(ulong slot, Action<Stream> restore, Action<string, Exception> damaged, Action? onIntact = null)
    {
        if (Mistake(incoming, cluster, group, slot) is { } mistake)
        {
            damaged(incoming, mistake);
            return false;
        }
        onIntact?.Invoke();
        try
        {
            using var file = PrivateFiles.Open(incoming, FileMode.Open);
            files.Publish(file, PathOf(slot));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            damaged(incoming, e);
            return false;
        }
        try
        {
            return TryRestore(slot, restore, damaged);
        }
        catch
        {
            // The state machine cannot restore this intact file, and the node would try it again at every start.
            File.Delete(PathOf(slot));
            throw;
        }
    }

    /// <summary>Checks the whole file before any state is replaced. Returns false if it is damaged.</summary>
    public bool TryRestore(ulong slot, Action<Stream> restore, Action<string, Exception> damaged, string suffix = "")
    {
        var path = PathOf(slot) + suffix;
        if (Mistake(path, cluster, group, slot) is { } mistake)
        {
            // A file that was deleted after it was listed is not damaged.
            if (mistake is not FileNotFoundException)
                damaged(path, mistake);
            return false;
        }
        using var stream = new SnapshotReader(Open(path));
        restore(stream);
        return true;
    }

    /// <summary>Returns the snapshots of all groups in a directory, the newest of each group first. They may be damaged.</summary>
    /// <param name="suffix">Finds the files <see cref="Beside"/> the snapshots instead.</param>
    public static IEnumerable<(GroupId Group, ulong Slot, string Path)> Find(string directory, string suffix = "")
    {
        if (!Directory.Exists(directory))
            return [];
        return
            from path in Directory.EnumerateFiles(directory, $"*{Extension}{suffix}")
            let name = Path.GetFileNameWithoutExtension(path[..^suffix.Length])
            let dash = name.LastIndexOf('-')
            where dash > 0 && NodeId.IsValid(name[..dash]) && ulong.TryParse(name[(dash + 1)..], NumberStyles.None, CultureInfo.InvariantCulture, out _)
            let slot = ulong.Parse(name[(dash + 1)..], CultureInfo.InvariantCulture)
            orderby slot descending
            select (new GroupId(name[..dash]), slot, path);
    }

    /// <summary>Reads the whole file. Returns null if it is the intact snapshot of this slot.</summary>
    public static Exception? Mistake(string path, string cluster, GroupId group, ulong slot)
    {
        try
        {
            _ = Scrub(path, cluster, group, slot).Sum();
            return null;
        }
        catch (Exception e) when (e is InvalidDataException or IOException or UnauthorizedAccessException)
        {
            return e;
        }
    }

    /// <summary>Reads the whole file. Returns 0 when it is open, and then the size of each part.</summary>
    /// <exception cref="InvalidDataException">It is not the intact snapshot of this slot.</exception>
    public static IEnumerable<long> Scrub(string path, string cluster, GroupId group, ulong slot)
    {
        using var file = Open(path);
        yield return 0;
        using var stream = new SnapshotReader(file);
        if (stream.Header.Cluster != cluster || stream.Header.Group != group || stream.Header.Slot != slot)
            throw new InvalidDataException(
                $"it belongs to slot {stream.Header.Slot} of group '{stream.Header.Group}' of cluster '{stream.Header.Cluster}'");
        var buffer = new byte[ScrubBytes];
        while (stream.Read(buffer) is > 0 and var count)
            yield return count;
    }

    /// <summary>Creates the folder again if it was deleted. A data directory that is gone stays so.</summary>
    public void RestoreDirectory()
    {
        if (!Directory.Exists(directory) && File.Exists(Path.Combine(Path.GetDirectoryName(directory)!, DataPath.IdentityName)))
            files.CreateDirectory(directory);
    }

    /// <summary>Copies a snapshot to a file that compaction leaves alone, unless the group has such a file. Returns that file.</summary>
    public (ulong Slot, string Path) KeepOne(ulong slot)
    {
        lock (writing)
        {
            // The first one has the most data, because later snapshots are made from the restored state.
            if (Slots(Extension + KeptCopy) is [var earlier, ..])
                return (earlier, PathOf(earlier) + KeptCopy);
            var path = PathOf(slot);
            try
            {
                using var original = Open(File.Exists(path) ? path : path + AtStop);
                using var copy = PrivateFiles.Open(path + Unfinished, FileMode.Create);
                original.CopyTo(copy);
                copy.Flush();
                files.Publish(copy, path + KeptCopy);
                return (slot, path + KeptCopy);
            }
            finally
            {
                File.Delete(path + Unfinished);
            }
        }
    }

    /// <summary>Deletes a damaged snapshot that a newer one has replaced.</summary>
    public void Delete(ulong slot) => File.Delete(PathOf(slot));

    public static string PathOf(string directory, GroupId group, ulong slot) =>
        Path.Combine(directory, string.Create(CultureInfo.InvariantCulture, $"{group}-{slot}{Extension}"));

    public static FileStream Open(string path) => new(path, FileMode.Open, FileAccess.Read, FileShare.ReadWrite | FileShare.Delete);

    public string PathOf(ulong slot) => PathOf(directory, group, slot);

    // The newest first. Files of a group "stock-eu" match the pattern of "stock" too, but have no number in that place.
    private List<ulong> Slots(string extension = Extension)
    {
        var prefix = $"{group}-";
        var slots = new List<ulong>();
        foreach (var path in Directory.EnumerateFiles(directory, $"{prefix}*{extension}"))
        {
            var number = Path.GetFileName(path.AsSpan())[prefix.Length..^extension.Length];
            if (ulong.TryParse(number, NumberStyles.None, CultureInfo.InvariantCulture, out var slot))
                slots.Add(slot);
        }
        slots.Sort((one, other) => other.CompareTo(one));
        return slots;
    }
}
