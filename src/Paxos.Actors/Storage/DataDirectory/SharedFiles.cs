namespace Paxos.Actors.Storage;

/// <summary>
/// Separates a data directory from a copy that was made with links to single files (<c>cp -al</c>). Only the files that are written in
/// place matter. All others are replaced or deleted by name.
/// </summary>
internal static class SharedFiles
{
    // The newest segment, its predecessor, and a successor that a crash has left.
    private const int WritableSegments = 3;

    private static readonly string[] SqliteSuffixes = ["", "-wal", "-shm"];

    public static bool IsShared(string file) =>
        new FileInfo(file) is { Exists: true } found && (found.LinkTarget is not null || FileNode.Of(file)?.Names > 1);

    /// <param name="file">SQLite keeps its other files next to the target of a link.</param>
    public static void SeparateSqlite(string file)
    {
        var real = RealPath.Of(file);
        foreach (var suffix in SqliteSuffixes)
            Separate(real + suffix);
    }

    public static void SeparateSegments(string folder)
    {
        using var files = new SegmentFiles(folder);
        foreach (var number in files.Numbers().TakeLast(WritableSegments))
            Separate(files.PathOf(number));
    }

    /// <summary>Separates the files that say how far the journals and the stores of the peers are durable.</summary>
    public static void SeparateEnds(string directory)
    {
        Separate(Path.Combine(directory, DurableEndFile.Name));
        Separate(Path.Combine(directory, DataDirectory.JournalName + SqliteEnd.Suffix));
        Separate(Path.Combine(directory, PeerStoresFile.Name));
    }

    private static void Separate(string file)
    {
        if (!IsShared(file) || !File.Exists(RealPath.Of(file)))
            return;
        var next = file + ".new";
        File.Delete(next);
        try
        {
            using var copy = PrivateFiles.Open(next, FileMode.CreateNew, replaces: file);
            using (var shared = new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite))
                shared.CopyTo(copy);
            new DurableFile().Publish(copy, file);
        }
        catch
        {
            File.Delete(next);
            throw;
        }
    }
}
