using Paxos.Actors.Storage;
using Paxos.TestKit.Runtime;

namespace Paxos.Verification.Campaign;

/// <summary>Damages one file of a node that is down, as a bad disk does.</summary>
internal static class ByteDamage
{
    // Damage this close to the end looks most like a torn write.
    private const int EndBytes = 600;

    // Early damage is in the first of this many parts of a file.
    private const int EarlyShare = 4;

    /// <summary>Returns the file, relative to the directory, and what has happened to it.</summary>
    public static (string File, string What) Strike(string directory, SeededRandom random)
    {
        var (path, used) = Choose(directory, random);
        var at = random.Chance(0.6) ? used - 1 - random.NextInt64(Math.Min(used, EndBytes)) : random.NextInt64(used);
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite);
        var (block, length) = (random.Pick([512, 4096]), RandomAccess.GetLength(file));
        var start = at - (at % block);
        return (Path.GetRelativePath(directory, path).Replace('\\', '/'), random.Next(4) switch
        {
            0 => Zero(Math.Min(start + block, length)),
            1 => Zero(length),
            2 => Flip(random.Next(8)),
            _ => Cut(random.Pick([at, start])),
        });

        string Zero(long end)
        {
            RandomAccess.Write(file, new byte[end - start], start);
            return $"has zeros from byte {start} to byte {end}";
        }

        string Flip(int bit)
        {
            var one = new byte[1];
            RandomAccess.Read(file, one, at);
            one[0] ^= (byte)(1 << bit);
            RandomAccess.Write(file, one, at);
            return $"has bit {bit} of byte {at} flipped";
        }

        string Cut(long end)
        {
            RandomAccess.SetLength(file, end);
            return $"is cut from {length} to {end} bytes";
        }
    }

    // Returns a file and the length of the part that may be damaged. The files with the newest records are chosen more often.
    private static (string Path, long Used) Choose(string directory, SeededRandom random)
    {
        var store = Path.Combine(directory, DataDirectory.StoreName);
        // SQLite ignores its log from the first damaged page on. The last pages rarely hold a row, so only early damage takes some.
        if (Whole($"{store}-wal") is { Used: >= EarlyShare } log && random.Chance(0.25))
            return (log.Path, log.Used / EarlyShare);
        var journal = Path.Combine(directory, DataDirectory.JournalName);
        List<(string Path, long Used)> files = [Whole(journal), Whole($"{journal}-wal"), Whole($"{journal}-wal")];
        files.AddRange([Whole(store), Whole($"{store}-wal")]);
        if (Directory.Exists(Path.Combine(directory, DataDirectory.Segments)))
        {
            using var reader = new SegmentReader(Path.Combine(directory, DataDirectory.Segments));
            var segments = reader.Segments.Select(segment => (reader.Files.PathOf(segment.Header.Number), (long)segment.End)).ToList();
            files.AddRange([random.Pick(segments), .. Enumerable.Repeat(segments[^1], 6)]);
        }
        var snapshots = SnapshotFiles.Find(Path.Combine(directory, DataDirectory.Snapshots))
            .OrderBy(each => each.Slot).ThenBy(each => each.Path, StringComparer.Ordinal).Select(each => Whole(each.Path)).ToList();
        if (snapshots.Count > 0)
            files.AddRange([random.Pick(snapshots), snapshots[^1]]);
        return random.Pick(files.FindAll(file => file.Used > 0));
    }

    private static (string Path, long Used) Whole(string path) => (path, new FileInfo(path) is { Exists: true } file ? file.Length : 0);
}
