using System.Globalization;
using Paxos.Actors.Exceptions;

namespace Paxos.Actors.Storage;

/// <summary>
/// Lets only one process use a data directory. The operating system releases the lock when the process ends, even after a crash. The
/// process id is in a separate file, because a locked file cannot be read.
/// </summary>
internal sealed class DirectoryLock : IDisposable
{
    public const string Name = "lock";
    public const string PidName = "pid";

    private readonly string directory;
    private readonly List<FileStream?> links = [];
    private FileStream? file;

    private DirectoryLock(string directory, FileStream? file) => (this.directory, this.file) = (directory, file);

    public static DirectoryLock Take(string directory)
    {
        var path = Path.Combine(directory, Name);
        var pidPath = Path.Combine(directory, PidName);
        var file = Open(path) ?? throw InUse(directory, pidPath);
        try
        {
            // If this succeeds, the file system has no locks, or .NET was told not to use them.
            if (Open(path) is { } second)
            {
                second.Dispose();
                throw new PaxosConfigurationException(
                    $"The data directory {directory} cannot be locked. Its file system has no file locks, or they are switched off "
                    + "(DOTNET_SYSTEM_IO_DISABLEFILELOCKING). Put it on a local disk. Two processes in one directory would destroy it.");
            }
            if (SharedFiles.IsShared(pidPath))
                File.Delete(pidPath);
            using (var pid = new StreamWriter(PrivateFiles.Open(pidPath, FileMode.Create)))
                pid.Write(Environment.ProcessId.ToString(CultureInfo.InvariantCulture));
            return new DirectoryLock(directory, file);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Keeps all nodes from using the directory, without a change to any file. If the file for the lock is missing, no node uses it.
    /// </summary>
    public static DirectoryLock Hold(string directory)
    {
        var path = Path.Combine(directory, Name);
        return new DirectoryLock(directory, File.Exists(path)
            ? Open(path, FileMode.Open, FileAccess.Read) ?? throw InUse(directory, Path.Combine(directory, PidName))
            : null);
    }

    /// <summary>Extends the lock to the target of a link, for reading. Returns the <see cref="LinkedPart.Conflict"/>.</summary>
    /// <exception cref="PaxosConfigurationException">The target is in use.</exception>
    public string? HoldLinked(LinkedPart part)
    {
        links.Add(part.Hold());
        return part.Conflict(links[^1]);
    }

    /// <summary>
    /// Makes sure that no write to this directory changes the files of another one. Call it before the journal is opened.
    /// </summary>
    /// <param name="parts">The links through which the caller writes.</param>
    /// <param name="writesSegments">False: the caller only reads or deletes segments.</param>
    /// <exception cref="PaxosConfigurationException">A link leads to the data of another directory.</exception>
    public void Own(IReadOnlyList<LinkedPart> parts, bool writesSegments = true)
    {
        // All are checked first, so that a copy that is refused takes none from the original.
        foreach (var part in parts)
        {
            using var held = part.Hold();
            part.Refuse(held);
        }
        foreach (var part in parts)
            links.Add(part.Take());
        SharedFiles.SeparateSqlite(Path.Combine(directory, DataDirectory.JournalName));
        SharedFiles.SeparateSqlite(Path.Combine(directory, DataDirectory.StoreName));
        SharedFiles.SeparateEnds(directory);
        if (writesSegments)
            SharedFiles.SeparateSegments(Path.Combine(directory, DataDirectory.Segments));
        SeparateLock();
    }

    public void Dispose()
    {
        links.ForEach(link => link?.Dispose());
        file?.Dispose();
    }

    // A copy with hard links has the same lock. Windows cannot replace an open file, so there the two directories run only in turns.
    private void SeparateLock()
    {
        var path = Path.Combine(directory, Name);
        if (OperatingSystem.IsWindows() || FileNode.Of(path)?.Names is not > 1)
            return;
        File.Delete($"{path}.new");
        using var shared = file;
        file = PrivateFiles.Open($"{path}.new", FileMode.CreateNew, FileShare.None, replaces: path);
        File.Move(file.Name, path, overwrite: true);
        new DurableFile().SyncDirectory(directory);
    }

    private static FileStream? Open(string path, FileMode mode = FileMode.OpenOrCreate, FileAccess access = FileAccess.ReadWrite)
    {
        try
        {
            return access == FileAccess.Read ? new FileStream(path, mode, access, FileShare.None) : PrivateFiles.Open(path, mode, FileShare.None);
        }
        catch (IOException e) when (StorageFault.IsLocked(e))
        {
            return null;
        }
    }

    private static PaxosConfigurationException InUse(string directory, string pidPath)
    {
        string pid;
        try
        {
            pid = File.ReadAllText(pidPath);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            pid = "unknown";
        }
        return new PaxosConfigurationException(
            $"The data directory {directory} is in use by another process (pid {pid}). Stop that process, or give this node a directory "
            + "of its own.");
    }
}
