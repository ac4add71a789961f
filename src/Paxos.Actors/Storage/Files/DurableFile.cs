using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Paxos.Actors.Storage;

/// <summary>Makes a file durable. Tests use the path to check that every file is synced.</summary>
internal delegate void DiskSync(SafeFileHandle handle, string path);

/// <summary>Writes files durably. After a power failure, a file has either its old content or all of the new one.</summary>
internal sealed class DurableFile(DiskSync? sync = null)
{
    private const int OpenReadOnly = 0;
    private const int MaxTries = 40;
    private const int PauseMs = 50;

    private readonly DiskSync sync = sync ?? FileSync.Sync;

    public void Replace(string path, ReadOnlySpan<byte> bytes)
    {
        var next = path + ".new";
        // A file that a crash has left may have another mode.
        File.Delete(next);
        using var file = PrivateFiles.Open(next, FileMode.CreateNew, replaces: path);
        file.Write(bytes);
        Publish(file, path);
    }

    public void Sync(SafeFileHandle handle, string path) => sync(handle, path);

    /// <summary>Makes a new file durable, with its name.</summary>
    public void SyncNew(FileStream file)
    {
        file.Flush();
        sync(file.SafeFileHandle, file.Name);
        SyncDirectory(Path.GetDirectoryName(file.Name)!);
    }

    /// <summary>Creates a directory that only its owner can read, and its parents. Each is durable only after its parent was synced.</summary>
    public void CreateDirectory(string directory) => Create(Path.TrimEndingDirectorySeparator(directory), PrivateFiles.CreateDirectory);

    /// <summary>Syncs and closes the file, and then gives it its final name. Windows cannot rename an open file.</summary>
    public void Publish(FileStream file, string path)
    {
        var next = file.Name;
        sync(file.SafeFileHandle, next);
        file.Dispose();
        Move(next, path, overwrite: true);
    }

    /// <summary>Renames a closed file durably.</summary>
    public void Move(string from, string to, bool overwrite)
    {
        WhenFree(() => File.Move(from, to, overwrite));
        SyncDirectory(Path.GetDirectoryName(Path.GetFullPath(to))!);
        if (!OperatingSystem.IsWindows())
            return;
        // Windows cannot sync a directory, but syncs the name with the file. PostgreSQL relies on this too.
        WhenFree(() =>
        {
            using var renamed = File.OpenHandle(to, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
            sync(renamed, to);
        });
    }

    /// <summary>
    /// Without this, a new or renamed file may be gone after a power failure. It does nothing on Windows.
    /// </summary>
    public void SyncDirectory(string path)
    {
        if (OperatingSystem.IsWindows())
            return;
        // .NET cannot open directories.
        var descriptor = Open(Encoding.UTF8.GetBytes(path + '\0'), OpenReadOnly);
        if (descriptor < 0)
            throw new IOException($"The directory {path} could not be opened (error {Marshal.GetLastPInvokeError()}).");
        using var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        sync(handle, path);
    }

    // On Windows, a virus scanner or an indexer may open a new file for a moment.
    private static void WhenFree(Action action)
    {
        for (var tries = 1; ; tries++)
        {
            try
            {
                action();
                return;
            }
            catch (Exception e) when (OperatingSystem.IsWindows() && tries < MaxTries && IsInUse(e))
            {
#pragma warning disable RS0030 // The other program runs in real time.
                Thread.Sleep(PauseMs);
#pragma warning restore RS0030
            }
        }

        static bool IsInUse(Exception e) => e is UnauthorizedAccessException || (e is IOException io && StorageFault.IsLocked(io));
    }

    private void Create(string directory, Action<string> create)
    {
        var above = Path.GetDirectoryName(directory);
        if (above is not null && !Directory.Exists(above))
            Create(above, parent => Directory.CreateDirectory(parent));
        create(directory);
        if (above is not null)
            SyncDirectory(above);
    }

    [DllImport("libc", EntryPoint = "open", SetLastError = true)]
    private static extern int Open(byte[] path, int flags);
}
