using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Paxos.Actors.Storage;

/// <summary>
/// Syncs a file or a directory, and throws if the disk has failed. Use it instead of <see cref="RandomAccess.FlushToDisk"/> and
/// <see cref="FileStream.Flush(bool)"/>, because .NET has no fdatasync, and its calls bypass an <see cref="IVirtualDisk"/>.
/// </summary>
internal static unsafe class FileSync
{
    private const int Interrupted = 4;
    private const int Invalid = 22;
    private const int NotATerminal = 25;
    private const int NotSupportedMac = 45;
    private const int NotSupportedLinux = 95;

    // On macOS, fsync leaves the data in the drive's cache.
    private const int FullSyncMac = 51;

    // Looked up in the whole process, as for SQLite's calls. DllImport would bypass a library that LD_PRELOAD puts in front of the C library.
    private static readonly nint Fsync = OperatingSystem.IsWindows() ? 0 : NativeLibrary.GetExport(NativeLibrary.GetMainProgramHandle(), "fsync");

    private static readonly nint Fdatasync = OperatingSystem.IsLinux() ? NativeLibrary.GetExport(NativeLibrary.GetMainProgramHandle(), "fdatasync") : Fsync;

    /// <exception cref="IOException">The data may not be on the disk.</exception>
    public static void Sync(SafeFileHandle handle, string path) => Sync(handle, path, Fsync);

    /// <summary>Syncs the content and the length of a file. On Linux, it saves the write of the modification time.</summary>
    /// <exception cref="IOException">The data may not be on the disk.</exception>
    public static void SyncData(SafeFileHandle handle, string path) => Sync(handle, path, Fdatasync);

    private static void Sync(SafeFileHandle handle, string path, nint function)
    {
        var error = IVirtualDisk.Find?.Invoke(path)?.Sync(handle, path) ?? ErrorOfSync(handle, function);
        // Some file systems cannot sync directories, and need not. PostgreSQL ignores this error too.
        if (error != 0 && !(IsUnsupported(error) && Directory.Exists(path)))
            throw new IOException($"{path} could not be synced to the disk: {Marshal.GetPInvokeErrorMessage(error)}.", error);
    }

    private static int ErrorOfSync(SafeFileHandle handle, nint function)
    {
        if (OperatingSystem.IsWindows())
        {
            RandomAccess.FlushToDisk(handle);
            return 0;
        }

        var error = OperatingSystem.IsMacOS() ? ErrorOf(() => Control(handle, FullSyncMac)) : Invalid;
        return IsUnsupported(error) ? ErrorOf(() => Call(function, handle)) : error;
    }

    private static bool IsUnsupported(int error) => error is Invalid or NotATerminal or NotSupportedMac or NotSupportedLinux;

    private static int ErrorOf(Func<int> call)
    {
        while (call() != 0)
        {
            if (Marshal.GetLastPInvokeError() is not Interrupted and var error)
                return error;
        }
        return 0;
    }

    private static int Call(nint function, SafeFileHandle file)
    {
        var result = ((delegate* unmanaged<int, int>)function)((int)file.DangerousGetHandle());
        Marshal.SetLastPInvokeError(Marshal.GetLastSystemError());
        GC.KeepAlive(file);
        return result;
    }

    [DllImport("libc", EntryPoint = "fcntl", SetLastError = true)]
    private static extern int Control(SafeFileHandle file, int command);
}
