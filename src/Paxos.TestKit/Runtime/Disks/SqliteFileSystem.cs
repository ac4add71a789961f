using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Microsoft.Data.Sqlite;

namespace Paxos.TestKit.Runtime;

/// <summary>
/// A file system (VFS) for SQLite that passes everything on to the real one, except the syncs. It tells the <see cref="VirtualDisk"/> of
/// each write and sync, and lets the disk fail them. See https://sqlite.org/vfs.html.
/// </summary>
internal static unsafe class SqliteFileSystem
{
    public const string Name = "paxos-virtual";

    private const string Library = "e_sqlite3";
    private const int OK = 0;
    private const int Full = 13;
    private const int FailedWrite = 10 | (3 << 8);
    private const int FailedSync = 10 | (4 << 8);

    // Offsets in sqlite3_vfs and sqlite3_io_methods, in pointers of 64 bits. SQLite guarantees this layout.
    private const int VfsSize = 21, VfsName = 3, VfsOpen = 5;
    private const int MethodsSize = 19, MethodClose = 1, MethodRead = 2, MethodWrite = 3, MethodTruncate = 4, MethodSync = 5, MethodSize = 6;

    private static readonly Lazy<nint> Real = new(Register);

    // By the address of SQLite's handle.
    private static readonly ConcurrentDictionary<nint, OpenFile> Files = [];
    private static readonly ConcurrentDictionary<nint, nint> Replacements = [];

    /// <summary>Registers the file system. Call it outside of a simulation, because the first connection starts a real timer.</summary>
    public static void Install() => _ = Real.Value;

    private static nint Register()
    {
        if (!Environment.Is64BitProcess)
            throw new PlatformNotSupportedException("A simulation needs a 64-bit process.");
        using (var first = new SqliteConnection("Data Source=:memory:"))
            first.Open();
        var real = Find(null);
        var vfs = Copy(real, VfsSize);
        vfs[VfsName] = Marshal.StringToCoTaskMemUTF8(Name);
        vfs[VfsOpen] = (nint)(delegate* unmanaged[Cdecl]<nint*, byte*, nint*, int, int*, int>)&OnOpen;
        return Register(vfs, makeDefault: 0) == OK ? (nint)real : throw new InvalidOperationException("SQLite refuses the simulated file system.");
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int OnOpen(nint* vfs, byte* name, nint* file, int flags, int* outFlags)
    {
        var real = (nint*)Real.Value;
        var result = ((delegate* unmanaged[Cdecl]<nint*, byte*, nint*, int, int*, int>)real[VfsOpen])(real, name, file, flags, outFlags);
        if (result != OK || Marshal.PtrToStringUTF8((nint)name) is not { } path || VirtualDisk.Of(path) is not { } disk)
            return result;
        var open = Files[(nint)file] = new OpenFile(file, (nint*)file[0], disk, disk.PagesOf(path), path);
        open.Pages.Truncate(open.Length());
        file[0] = Replacements.GetOrAdd(file[0], Replace);
        return OK;
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int OnClose(nint* file)
    {
        Files.Remove((nint)file, out var open);
        return ((delegate* unmanaged[Cdecl]<nint*, int>)open!.Methods[MethodClose])(file);
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int OnWrite(nint* file, byte* bytes, int count, long at)
    {
        var open = Files[(nint)file];
        if (open.Disk.IsDetached)
            return FailedWrite;
        if (at + count > open.Pages.Length && !open.Disk.TryGrow())
            return Full;
        open.Pages.BeforeWrite(at, count, open.Read);
        return ((delegate* unmanaged[Cdecl]<nint*, byte*, int, long, int>)open.Methods[MethodWrite])(file, bytes, count, at);
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int OnTruncate(nint* file, long length)
    {
        var open = Files[(nint)file];
        if (open.Disk.IsDetached)
            return FailedWrite;
        open.Pages.Truncate(length);
        return ((delegate* unmanaged[Cdecl]<nint*, long, int>)open.Methods[MethodTruncate])(file, length);
    }

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int OnSync(nint* file, int flags)
    {
        var open = Files[(nint)file];
        return open.Disk.TrySync(open.Pages, open.Path) ? OK : FailedSync;
    }

    private static nint Replace(nint methods)
    {
        var copy = Copy((nint*)methods, MethodsSize);
        copy[MethodClose] = (nint)(delegate* unmanaged[Cdecl]<nint*, int>)&OnClose;
        copy[MethodWrite] = (nint)(delegate* unmanaged[Cdecl]<nint*, byte*, int, long, int>)&OnWrite;
        copy[MethodTruncate] = (nint)(delegate* unmanaged[Cdecl]<nint*, long, int>)&OnTruncate;
        copy[MethodSync] = (nint)(delegate* unmanaged[Cdecl]<nint*, int, int>)&OnSync;
        return (nint)copy;
    }

    private static nint* Copy(nint* original, int pointers)
    {
        var copy = (nint*)NativeMemory.Alloc((nuint)pointers, (nuint)sizeof(nint));
        new ReadOnlySpan<nint>(original, pointers).CopyTo(new Span<nint>(copy, pointers));
        return copy;
    }

    [DllImport(Library, EntryPoint = "sqlite3_vfs_find", CallingConvention = CallingConvention.Cdecl)]
    private static extern nint* Find(byte* name);

    [DllImport(Library, EntryPoint = "sqlite3_vfs_register", CallingConvention = CallingConvention.Cdecl)]
    private static extern int Register(nint* vfs, int makeDefault);

    private sealed class OpenFile(nint* file, nint* methods, VirtualDisk disk, UnsyncedPages pages, string path)
    {
        public nint* Methods => methods;

        public VirtualDisk Disk => disk;

        public UnsyncedPages Pages => pages;

        public string Path => path;

        public long Length()
        {
            var length = 0L;
            ((delegate* unmanaged[Cdecl]<nint*, long*, int>)methods[MethodSize])(file, &length);
            return length;
        }

        // SQLite fills what lies beyond the end of the file with zeros.
        public void Read(byte[] buffer, long at)
        {
            fixed (byte* first = buffer)
                ((delegate* unmanaged[Cdecl]<nint*, byte*, int, long, int>)methods[MethodRead])(file, first, buffer.Length, at);
        }
    }
}
