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

    private readonly FileStream file;

    private DirectoryLock(FileStream file) => this.file = file;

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
            using (var pid = new StreamWriter(PrivateFiles.Open(pidPath, FileMode.Create)))
                pid.Write(Environment.ProcessId.ToString(CultureInfo.InvariantCulture));
            return new DirectoryLock(file);
        }
        catch
        {
            file.Dispose();
            throw;
        }
    }

    /// <summary>
    /// Keeps all nodes from using the directory, without a change to any file. Returns null if the file for the lock is missing, because no
    /// node uses the directory then.
    /// </summary>
    public static DirectoryLock? Hold(string directory)
    {
        var path = Path.Combine(directory, Name);
        return File.Exists(path)
            ? new DirectoryLock(Open(path, FileMode.Open, FileAccess.Read) ?? throw InUse(directory, Path.Combine(directory, PidName)))
            : null;
    }

    public void Dispose() => file.Dispose();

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
