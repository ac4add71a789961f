using Microsoft.Win32.SafeHandles;

namespace Paxos.Actors.Storage;

/// <summary>A simulated disk below a directory. The files are real, but the disk decides what a sync makes durable.</summary>
internal interface IVirtualDisk
{
    /// <summary>Returns the disk of a path, or null for a real one. It is null until a simulation runs in this process.</summary>
    static Func<string, IVirtualDisk?>? Find { get; set; }

    /// <summary>The name of the file system (VFS) through which SQLite reaches the disk.</summary>
    string SqliteFileSystem { get; }

    /// <summary>What the disk reports. It does not follow the size of the files.</summary>
    DiskSpace Space { get; }

    /// <summary>Called before bytes of a segment are written.</summary>
    /// <exception cref="IOException">The write must fail.</exception>
    void BeforeWrite(SafeFileHandle handle, string path, long at, int count);

    /// <summary>Called before a record of a segment is read.</summary>
    /// <exception cref="IOException">The read must fail.</exception>
    void BeforeRead(string path);

    /// <summary>Called before a segment is deleted.</summary>
    /// <exception cref="IOException">The deletion must fail.</exception>
    void BeforeDelete(string path);

    /// <summary>Stands in for fsync on a file or a directory, and returns its error number, or 0.</summary>
    int Sync(SafeFileHandle handle, string path);
}
