using Paxos.Actors.Exceptions;

namespace Paxos.Actors.Storage;

/// <summary>
/// Fills the data directory of a restored or recovered node. It works in place, because the directory may be a mount point or a link, and
/// its parent may belong to another user.
/// </summary>
/// <remarks>Invariant: the file <see cref="Marker"/> exists while the data is incomplete, and no node starts while it exists.</remarks>
internal static class NewDirectory
{
    /// <summary>A directory inside for temporary files.</summary>
    public const string Scratch = "survivor";

    public const string Marker = "unfinished";

    // File systems, operating systems and people put these into an empty directory.
    private static readonly string[] Harmless =
        ["lost+found", ".snapshot", ".zfs", ".DS_Store", ".gitkeep", ".keep", "System Volume Information", "$RECYCLE.BIN", "desktop.ini", "Thumbs.db"];

    private static readonly string[] Ours =
    [
        DataDirectory.IdentityName, DataDirectory.JournalName, $"{DataDirectory.JournalName}-wal", $"{DataDirectory.JournalName}-shm",
        $"{DataDirectory.JournalName}-journal", DataDirectory.Snapshots, DataDirectory.AddressesName, ProtocolsFile.Name, RegisterGroupsFile.Name,
        Scratch, DataDirectory.JournalName + SqliteEnd.Suffix, AssumedSettingsFile.Name, ShapesFile.Name,
        DataDirectory.StoreName, $"{DataDirectory.StoreName}-wal", $"{DataDirectory.StoreName}-shm", $"{DataDirectory.StoreName}-journal",
    ];

    /// <exception cref="IOException">The directory is not empty.</exception>
    public static void Require(string directory)
    {
        var target = RealPath.FullPath(directory);
        if (new FileInfo(target).LinkTarget is { } link && !Directory.Exists(target))
            throw new IOException($"{target} is a link to {link}, which is not a directory. Create that directory, or mount its disk.");
        if (File.Exists(target))
            throw new IOException($"{target} is not empty. Use a new directory, because the old data would be lost.");
        if (!Directory.Exists(target))
            return;
        var isInterrupted = File.Exists(Path.Combine(target, Marker));
        var other = Directory.EnumerateFileSystemEntries(target).Select(Path.GetFileName)
            .FirstOrDefault(name => !Harmless.Contains(name) && !IsLock(name!) && !(isInterrupted && (name == Marker || IsOurs(name!))));
        if (other is not null)
            throw new IOException($"{target} is not empty: it has '{other}'. Use a new directory, because the old data would be lost.");
    }

    /// <exception cref="PaxosConfigurationException">The directory is incomplete.</exception>
    public static void RefuseUnfinished(string directory)
    {
        if (File.Exists(Path.Combine(directory, Marker)))
        {
            throw new PaxosConfigurationException(
                $"The data directory {directory} is incomplete, because a restore or a recovery is running or was interrupted (file "
                + $"'{Marker}'). Wait for that command, or run it again.");
        }
    }

    /// <param name="fill">Writes the data. If it fails, the directory is empty again, or does not exist if it did not before.</param>
    public static async Task FillAsync(string directory, Func<string, Task> fill)
    {
        Require(directory);
        var target = RealPath.FullPath(directory);
        var isNew = !Directory.Exists(target);
        var files = new DurableFile();
        try
        {
            if (isNew)
                files.CreateDirectory(target);
            await FillMarkedAsync(target, files, fill).ConfigureAwait(false);
        }
        catch (Exception e)
        {
            // This fails unless the directory is empty.
            if (isNew)
                CleanUp.Try(() => Directory.Delete(target));
            // .NET reports a file that is too large as an argument out of range.
            if (e is IOException or UnauthorizedAccessException or InvalidDataException or PaxosConfigurationException
                or OperationCanceledException or (ArgumentException and not ArgumentOutOfRangeException))
            {
                throw;
            }
            throw new IOException($"{target} could not be filled: {e.Message}", e);
        }
    }

    private static async Task FillMarkedAsync(string target, DurableFile files, Func<string, Task> fill)
    {
        var marker = Path.Combine(target, Marker);
        var isInterrupted = File.Exists(marker);
        using var held = Hold(marker, isInterrupted);
        // A node or another command may have taken the directory since it was checked. A node that comes later sees the marker.
        if (IsLocked(target) || (!isInterrupted && Directory.EnumerateFileSystemEntries(target).Any(entry => IsOurs(Path.GetFileName(entry)))))
        {
            if (!isInterrupted)
                Remove(held);
            throw new IOException($"{target} is in use by a node or another command. Stop that one, or use a new directory.");
        }
        try
        {
            files.SyncNew(held);
            Empty(target);
            await fill(target).ConfigureAwait(false);
            files.SyncDirectory(target);
            Remove(held);
            files.SyncDirectory(target);
        }
        catch
        {
            // If a step fails, the marker stays, and the next attempt deletes the rest.
            CleanUp.Try(() =>
            {
                using var again = File.Exists(marker) ? null : Hold(marker, exists: false);
                Empty(target);
                Remove(again ?? held);
            });
            throw;
        }
    }

    private static FileStream Hold(string marker, bool exists)
    {
        try
        {
            return PrivateFiles.Open(marker, exists ? FileMode.Open : FileMode.CreateNew, FileShare.None);
        }
        catch (IOException e) when (StorageFault.IsLocked(e))
        {
            throw new IOException($"Another restore or recovery is filling {Path.GetDirectoryName(marker)}.", e);
        }
    }

    // Deletes the marker before closing it, so that no other command can lock it and erase the complete data. Windows cannot delete an
    // open file.
    private static void Remove(FileStream marker)
    {
        if (OperatingSystem.IsWindows())
            marker.Dispose();
        File.Delete(marker.Name);
    }

    // The identity goes first, because a node does not start with a journal but no identity.
    private static void Empty(string target)
    {
        File.Delete(Path.Combine(target, DataDirectory.IdentityName));
        foreach (var entry in new DirectoryInfo(target).GetFileSystemInfos().Where(entry => IsOurs(entry.Name) || IsLock(entry.Name)))
        {
            if (entry is DirectoryInfo directory)
                directory.Delete(recursive: true);
            else
                entry.Delete();
        }
    }

    // A node leaves these behind if it is started on an empty directory, and refuses it.
    private static bool IsLock(string name) => name is DirectoryLock.Name or DirectoryLock.PidName;

    private static bool IsLocked(string target)
    {
        try
        {
            DirectoryLock.Hold(target).Dispose();
            return false;
        }
        catch (PaxosConfigurationException)
        {
            return true;
        }
    }

    private static bool IsOurs(string name) => Ours.Any(ours => name == ours || name == $"{ours}.new");
}
