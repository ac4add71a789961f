using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;

namespace Paxos.Actors.Storage;

/// <summary>The inode behind a path, which .NET does not report.</summary>
/// <param name="Names">The number of hard links.</param>
internal readonly record struct FileNode(ulong Device, ulong Number, uint Names)
{
    private const int CurrentDirectory = -100;
    private const uint NamesNumberAndOwner = 0x11C;
    private const uint Unchanged = uint.MaxValue;

    // FILE_FLAG_BACKUP_SEMANTICS, without which Windows opens no directory.
    private const FileOptions AlsoDirectories = (FileOptions)0x02000000;

    /// <summary>Follows symbolic links. Returns null if there is no such file, or if the operating system does not tell.</summary>
    public static FileNode? Of(string path) => FactsOf(path) switch
    {
        null => null,
        var facts when OperatingSystem.IsWindows() => new(At<uint>(facts, 28), At<ulong>(facts, 44), At<uint>(facts, 40)),
        var facts when OperatingSystem.IsMacOS() => new(At<uint>(facts, 0), At<ulong>(facts, 8), At<ushort>(facts, 6)),
        var facts => new(At<ulong>(facts, 136), At<ulong>(facts, 32), At<uint>(facts, 16)),
    };

    /// <summary>Gives an open file the owner and the group of another one, as far as this process may. Does nothing on Windows.</summary>
    public static void CopyOwner(string from, SafeFileHandle to)
    {
        if (OperatingSystem.IsWindows() || FactsOf(from) is not { } facts)
            return;
        var offset = OperatingSystem.IsMacOS() ? 16 : 20;
        // Separate calls, because a process may have the right to only one of the changes.
        _ = ChangeOwner((int)to.DangerousGetHandle(), Unchanged, At<uint>(facts, offset + sizeof(uint)));
        _ = ChangeOwner((int)to.DangerousGetHandle(), At<uint>(facts, offset), Unchanged);
    }

    /// <summary>Returns true if both paths lead to one file or directory, also through links or a bind mount.</summary>
    public static bool AreSame(string one, string other) => (Of(one), Of(other)) is ({ } first, { } second)
        ? (first.Device, first.Number) == (second.Device, second.Number)
        : RealPath.Of(one) == RealPath.Of(other);

    private static byte[]? FactsOf(string path)
    {
        var facts = new byte[256];
        try
        {
            if (OperatingSystem.IsWindows())
            {
                // BY_HANDLE_FILE_INFORMATION
                using var file = File.OpenHandle(path, share: FileShare.ReadWrite | FileShare.Delete, options: AlsoDirectories);
                return GetFileInformationByHandle(file, facts) != 0 ? facts : null;
            }
            var name = Encoding.UTF8.GetBytes(path + '\0');
            if (OperatingSystem.IsMacOS())
            {
                var error = RuntimeInformation.ProcessArchitecture == Architecture.X64 ? StatOnIntel(name, facts) : Stat(name, facts);
                return error == 0 ? facts : null;
            }
            // Unlike struct stat, struct statx has the same layout on all processors.
            return Statx(CurrentDirectory, name, 0, NamesNumberAndOwner, facts) == 0 ? facts : null;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or EntryPointNotFoundException)
        {
            return null;
        }
    }

    private static T At<T>(byte[] facts, int offset)
        where T : struct => MemoryMarshal.Read<T>(facts.AsSpan(offset));

    [DllImport("libc", EntryPoint = "fchown")]
    private static extern int ChangeOwner(int descriptor, uint user, uint group);

    [DllImport("libc", EntryPoint = "statx")]
    private static extern int Statx(int directory, byte[] path, int flags, uint mask, [Out] byte[] facts);

    [DllImport("libc", EntryPoint = "stat")]
    private static extern int Stat(byte[] path, [Out] byte[] facts);

    [DllImport("libc", EntryPoint = "stat$INODE64")]
    private static extern int StatOnIntel(byte[] path, [Out] byte[] facts);

    [DllImport("kernel32")]
    private static extern int GetFileInformationByHandle(SafeFileHandle file, [Out] byte[] facts);
}
