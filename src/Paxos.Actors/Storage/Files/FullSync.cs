using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Paxos.Actors.Storage;

/// <summary>
/// Makes SQLite flush the drive's cache on macOS, where fsync does not. Akka.Persistence.Sql opens its own connections, and no connection
/// string can set this. So SQLite calls this class for each new connection (https://sqlite.org/c3ref/auto_extension.html).
/// </summary>
internal static unsafe class FullSync
{
    /// <summary>It has no effect on other systems.</summary>
    public const string Pragma = "PRAGMA fullfsync = ON";

    private const string Library = "e_sqlite3";

    // Without their directories, because SQLite resolves symbolic links.
    private static readonly ConcurrentDictionary<string, bool> Names = new(StringComparer.OrdinalIgnoreCase);

    /// <summary>Every later connection of this process to a file of this name runs <see cref="Pragma"/>.</summary>
    public static void UseFor(string file)
    {
        Names[Path.GetFileName(file)] = true;
        if (AddExtension(&OnOpened) is not 0 and var error)
            throw new IOException($"SQLite cannot be made to flush the drive's cache (error {error}).");
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int OnOpened(nint connection, nint message, nint api)
    {
        fixed (byte* main = "main\0"u8, pragma = "PRAGMA fullfsync = ON\0"u8)
        {
            var name = Path.GetFileName(Marshal.PtrToStringUTF8(FileOf(connection, main))) ?? "";
            return Names.ContainsKey(name) ? Execute(connection, pragma, 0, 0, 0) : 0;
        }
    }

    [DllImport(Library, EntryPoint = "sqlite3_auto_extension", CallingConvention = CallingConvention.Cdecl)]
    private static extern int AddExtension(delegate* unmanaged[Cdecl]<nint, nint, nint, int> entry);

    [DllImport(Library, EntryPoint = "sqlite3_db_filename", CallingConvention = CallingConvention.Cdecl)]
    private static extern nint FileOf(nint connection, byte* database);

    [DllImport(Library, EntryPoint = "sqlite3_exec", CallingConvention = CallingConvention.Cdecl)]
    private static extern int Execute(nint connection, byte* sql, nint callback, nint argument, nint message);
}
