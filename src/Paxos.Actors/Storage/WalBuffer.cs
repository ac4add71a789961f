using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using Microsoft.Data.Sqlite;
using SQLitePCL;

namespace Paxos.Actors.Storage;

/// <summary>
/// Combines SQLite's writes to the write-ahead log (WAL) of one connection. Without it, SQLite makes two system calls for each page.
/// </summary>
/// <remarks>
/// Invariant: the buffer is empty, except during a commit. SQLite writes all pages of a transaction and then syncs the log, which empties
/// the buffer. Only then does it read these pages, or let another connection see them. See https://sqlite.org/c3ref/io_methods.html.
/// </remarks>
internal sealed unsafe class WalBuffer
{
    /// <summary>The size in bytes. It must hold the largest page (64 KiB), and be below 128 KiB, the limit of a write in SQLite.</summary>
    public const int Capacity = 120 * 1024;

    private const string Library = "e_sqlite3";
    private const int OK = 0;

    // SQLITE_FCNTL_JOURNAL_POINTER
    private const int JournalPointer = 28;

    private readonly byte[] bytes = new byte[Capacity];
    private readonly SqliteFile* file;
    private readonly Methods* original;
    private long start;
    private int count;

    private WalBuffer(SqliteFile* file)
    {
        this.file = file;
        original = file->Methods;
        var replacement = (Replacement*)NativeMemory.Alloc((nuint)sizeof(Replacement));
        replacement->Buffer = new GCHandle<WalBuffer>(this);
        replacement->Methods = *original;
        replacement->Methods.Write = &OnWrite;
        replacement->Methods.Sync = &OnSync;
        replacement->Methods.Close = &OnClose;
        file->Methods = &replacement->Methods;
    }

    public bool IsEmpty => count == 0;

    /// <summary>Buffers the connection's writes until it is closed.</summary>
    /// <param name="connection">It must have synchronous = FULL, and must not share its cache with another connection.</param>
    /// <returns>Null: the file has no write-ahead log, or the app uses another SQLite library.</returns>
    public static WalBuffer? Attach(SqliteConnection connection)
    {
        if (raw.GetNativeLibraryName() != Library || SqliteFiles.Ask(connection, "PRAGMA journal_mode") is not "wal")
            return null;
        // A large transaction must not write pages before its commit. After a rollback, they would stay in the buffer, and could later
        // overwrite the commit of another connection.
        SqliteFiles.Ask(connection, "PRAGMA cache_spill = OFF");
        SqliteFile* file = null;
        var result = FileControl(connection.Handle!.DangerousGetHandle(), database: null, JournalPointer, &file);
        return result == OK && file->Methods is not null ? new WalBuffer(file) : null;
    }

    private int Write(ReadOnlySpan<byte> next, long offset)
    {
        var fits = offset == start + count && count + next.Length <= Capacity;
        if (!fits)
        {
            if (Flush() is not OK and var error)
                return error;
            start = offset;
        }
        next.CopyTo(bytes.AsSpan(count));
        count += next.Length;
        return OK;
    }

    // The bytes are dropped even if the write fails, because SQLite then rolls back the transaction.
    private int Flush()
    {
        (var length, count) = (count, 0);
        fixed (byte* first = bytes)
            return length == 0 ? OK : original->Write(file, first, length, start);
    }

    private static WalBuffer Of(SqliteFile* file) => ((Replacement*)file->Methods)->Buffer.Target;

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int OnWrite(SqliteFile* file, byte* bytes, int count, long offset) => Of(file).Write(new(bytes, count), offset);

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int OnSync(SqliteFile* file, int flags) =>
        Of(file).Flush() is not OK and var error ? error : Of(file).original->Sync(file, flags);

    [UnmanagedCallersOnly(CallConvs = [typeof(CallConvCdecl)])]
    private static int OnClose(SqliteFile* file)
    {
        var replacement = (Replacement*)file->Methods;
        file->Methods = Of(file).original;
        replacement->Buffer.Dispose();
        NativeMemory.Free(replacement);
        return file->Methods->Close(file);
    }

    [DllImport(Library, EntryPoint = "sqlite3_file_control", CallingConvention = CallingConvention.Cdecl)]
    private static extern int FileControl(nint connection, byte* database, int operation, SqliteFile** result);

    /// <summary>The beginning of sqlite3_file.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct SqliteFile
    {
        public Methods* Methods;
    }

    /// <summary>Version 3 of sqlite3_io_methods.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Methods
    {
        public int Version;
        public delegate* unmanaged[Cdecl]<SqliteFile*, int> Close;
        public nint Read;
        public delegate* unmanaged[Cdecl]<SqliteFile*, byte*, int, long, int> Write;
        public nint Truncate;
        public delegate* unmanaged[Cdecl]<SqliteFile*, int, int> Sync;
        public InlineArray13<nint> Others;
    }

    /// <summary>SQLite only knows the methods. They come first, so their address is the address of this struct.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct Replacement
    {
        public Methods Methods;
        public GCHandle<WalBuffer> Buffer;
    }
}
