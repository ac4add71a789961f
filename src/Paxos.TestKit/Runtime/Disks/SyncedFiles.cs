using System.IO.Hashing;
using Microsoft.Win32.SafeHandles;
using Paxos.Actors.Storage;

namespace Paxos.TestKit.Runtime;

/// <summary>
/// Knows which names and contents below a directory are durable. A content is durable if a file with exactly these bytes was synced, so
/// renames need no tracking. The journal's files count only by their names, because <see cref="UnsyncedPages"/> tracks their content.
/// </summary>
internal sealed class SyncedFiles(string root)
{
    private readonly HashSet<UInt128> contents = [];

    // The files as they were at the last sync of their directory.
    private readonly Dictionary<string, byte[]> named = [];

    /// <summary>Returns true for the files that the segment journal writes in place.</summary>
    public static bool IsOfSegments(string path) =>
        path.EndsWith(SegmentFiles.Extension, StringComparison.Ordinal) || Path.GetFileName(path) == DurableEndFile.Name;

    public void OnFileSynced(SafeFileHandle handle, string path)
    {
        // Windows syncs a name with its file, through a handle that cannot read.
        if (OperatingSystem.IsWindows() && TryRead(handle) is null)
        {
            named[path] = Read(path);
            return;
        }

        var bytes = TryRead(handle)!;
        contents.Add(XxHash128.HashToUInt128(bytes));
        if (named.ContainsKey(path))
            named[path] = bytes;
    }

    public void OnDirectorySynced(string directory)
    {
        foreach (var gone in named.Keys.Where(path => Path.GetDirectoryName(path) == directory).ToList())
            named.Remove(gone);
        foreach (var path in Tracked(directory, SearchOption.TopDirectoryOnly))
            named[path] = ReadUnlessLocked(path);
    }

    /// <summary>Takes all files as durable, as they are now.</summary>
    public void SyncAll()
    {
        var files = Tracked(root, SearchOption.AllDirectories).ToDictionary(path => path, ReadUnlessLocked);
        named.Clear();
        contents.Clear();
        foreach (var (path, bytes) in files)
            contents.Add(XxHash128.HashToUInt128(named[path] = bytes));
    }

    /// <summary>Undoes half of the changes to names that were not synced, and cuts contents that were not. Returns the number of files.</summary>
    public int Lose(SeededRandom random)
    {
        var lost = 0;
        foreach (var path in Tracked(root, SearchOption.AllDirectories).Union(named.Keys).Order(StringComparer.Ordinal).ToList())
        {
            var (now, before) = (File.Exists(path) ? Read(path) : null, named.GetValueOrDefault(path));
            var kept = AreSame(now, before) || !MayGoBack(path, now) || random.Chance(0.5) ? now : before;
            if (kept is { Length: > 0 } && !contents.Contains(XxHash128.HashToUInt128(kept)))
                kept = kept[..random.Next(kept.Length)];
            if (AreSame(kept, now))
                continue;
            lost++;
            if (kept is null)
                File.Delete(path);
            else
                File.WriteAllBytes(path, kept);
        }

        return lost;
    }

    // The content of a deleted journal file is unknown, and Windows has no sync for the names of new files.
    private static bool MayGoBack(string path, byte[]? now) =>
        Directory.Exists(Path.GetDirectoryName(path)) && !(IsOfJournal(path) && (now is null || OperatingSystem.IsWindows()));

    private static bool AreSame(byte[]? one, byte[]? other) => one is null || other is null ? one == other : one.AsSpan().SequenceEqual(other);

    // The other files are locked while their process runs, and mean nothing after it.
    private static IEnumerable<string> Tracked(string directory, SearchOption depth) => Directory.EnumerateFiles(directory, "*", depth)
        .Where(path => Path.GetFileName(path) is not (DirectoryLock.Name or DirectoryLock.PidName or NewDirectory.Marker)
            && !path.EndsWith(LinkedPart.OwnerExtension, StringComparison.Ordinal)
            && !path.EndsWith("-shm", StringComparison.Ordinal));

    private static bool IsOfJournal(string path) =>
        Path.GetFileName(path).StartsWith(DataDirectory.JournalName, StringComparison.Ordinal)
        || Path.GetFileName(path).StartsWith(DataDirectory.StoreName, StringComparison.Ordinal)
        || IsOfSegments(path);

    // A spec may lock a file, as a backup program does. The lock must affect only the node, and not the simulated disk.
    private byte[] ReadUnlessLocked(string path)
    {
        try
        {
            return Read(path);
        }
        catch (IOException) when (named.TryGetValue(path, out var known))
        {
            return known;
        }
    }

    private static byte[] Read(string path)
    {
        if (IsOfJournal(path))
            return [];
        using var file = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete);
        return TryRead(file)!;
    }

    private static byte[]? TryRead(SafeFileHandle file)
    {
        try
        {
            var bytes = new byte[RandomAccess.GetLength(file)];
            RandomAccess.Read(file, bytes, fileOffset: 0);
            return bytes;
        }
        catch (UnauthorizedAccessException) when (OperatingSystem.IsWindows())
        {
            return null;
        }
    }
}
