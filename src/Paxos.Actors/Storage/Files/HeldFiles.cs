namespace Paxos.Actors.Storage;

/// <summary>
/// Files that this process has open. If one is deleted or replaced, writes to it still succeed, but no restart would find them.
/// </summary>
/// <remarks>The number of an inode cannot be reused while its file is open.</remarks>
internal sealed class HeldFiles(params IReadOnlyList<string> paths)
{
    /// <summary>How often a node looks for its files.</summary>
    public static readonly TimeSpan CheckInterval = TimeSpan.FromSeconds(2);

    private readonly List<(string Path, FileNode? Node)> files = [.. paths.Select(path => (path, FileNode.Of(path)))];

    /// <param name="file">A database with a write-ahead log, which SQLite keeps next to the target of a link.</param>
    public static HeldFiles OfSqlite(string file) => new(file, $"{RealPath.Of(file)}-wal");

    /// <summary>Returns false if the disk gives no clear answer, because a passing error must not stop a node.</summary>
    public static bool IsGone(string path)
    {
        try
        {
            File.GetAttributes(RealPath.Of(path));
            return false;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return e is FileNotFoundException or DirectoryNotFoundException;
        }
    }

    /// <summary>Returns a path that leads to no file or to another one, or null.</summary>
    public string? FindLost() => files.Find(file => (file.Node, FileNode.Of(file.Path)) is ({ } held, { } found)
        ? (held.Device, held.Number) != (found.Device, found.Number)
        : IsGone(file.Path)).Path;
}
