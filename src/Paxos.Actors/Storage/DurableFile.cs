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

    private readonly DiskSync sync = sync ?? FileSync.Sync;

    public void Replace(string path, ReadOnlySpan<byte> bytes)
    {
        var next = path + ".new";
        using (var handle = File.OpenHandle(next, FileMode.Create, FileAccess.Write))
        {
            RandomAccess.Write(handle, bytes, 0);
            sync(handle, next);
        }
        File.Move(next, path, overwrite: true);
        SyncDirectory(Path.GetDirectoryName(path)!);
    }

    public void Sync(SafeFileHandle handle, string path) => sync(handle, path);

    /// <summary>Makes a new file durable, with its name.</summary>
    public void SyncNew(FileStream file)
    {
        file.Flush();
        sync(file.SafeFileHandle, file.Name);
        SyncDirectory(Path.GetDirectoryName(file.Name)!);
    }

    /// <summary>Creates a directory and its parents. Each is durable only after its parent was synced.</summary>
    public void CreateDirectory(string directory)
    {
        var above = Path.GetDirectoryName(directory);
        if (above is not null && !Directory.Exists(above))
            CreateDirectory(above);
        Directory.CreateDirectory(directory);
        if (above is not null)
            SyncDirectory(above);
    }

    public void Publish(SafeFileHandle handle, string next, string path)
    {
        sync(handle, next);
        File.Move(next, path, overwrite: true);
        SyncDirectory(Path.GetDirectoryName(path)!);
    }

    /// <summary>
    /// Without this, a new or renamed file may be gone after a power failure. The file systems of Windows do not need it.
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

    [DllImport("libc", EntryPoint = "open", SetLastError = true)]
    private static extern int Open(byte[] path, int flags);
}
