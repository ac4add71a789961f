namespace Paxos.Actors.Storage;

/// <summary>Checks and repairs the header of the store's SQLite file, which has no checksum (https://sqlite.org/fileformat.html).</summary>
internal static class StoreHeader
{
    public const string Mistake = "its header is wrong";

    private const int PageCountAt = 28;
    private const int SchemaFormatAt = 44;

    // The name, pages of 4 KiB, and a write-ahead log. With another byte 18, SQLite would open the file, but never write it.
    private static ReadOnlySpan<byte> Start => "SQLite format 3\0\u0010\0\u0002\u0002\0@  "u8;

    /// <summary>No connection of this process may have the file open, because closing a handle releases their locks on Unix.</summary>
    public static bool IsIntact(string file)
    {
        using var handle = File.OpenHandle(file, share: FileShare.ReadWrite);
        Span<byte> found = stackalloc byte[Start.Length];
        return RandomAccess.Read(handle, found, 0) == found.Length && found.SequenceEqual(Start);
    }

    /// <summary>Lets SQLite read the intact pages of a copy that it has refused as a whole.</summary>
    public static void Repair(string copy)
    {
        using var handle = File.OpenHandle(copy, access: FileAccess.Write);
        RandomAccess.Write(handle, Start, 0);
        // With a count of 0, SQLite uses the length of the file, which may be cut.
        RandomAccess.Write(handle, (ReadOnlySpan<byte>)[0, 0, 0, 0], PageCountAt);
        RandomAccess.Write(handle, (ReadOnlySpan<byte>)[0, 0, 0, 4], SchemaFormatAt);
    }
}
