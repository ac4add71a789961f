namespace Paxos.TestKit.Runtime;

/// <summary>
/// The pages of a file that are only in the cache, each with what the disk still holds. As on Linux, a failed sync gives up its pages: they
/// can still be read, but no later sync writes them (Rebello et al., "Can Applications Recover from fsync Failures?", 2020).
/// </summary>
internal sealed class UnsyncedPages
{
    private const int PageBytes = 4096;

    private static readonly byte[] Zeros = new byte[PageBytes];

    // By the number of the page.
    private readonly Dictionary<long, byte[]> dirty = [];
    private readonly Dictionary<long, byte[]> givenUp = [];

    /// <summary>The length of the file, in bytes.</summary>
    public long Length { get; private set; }

    /// <param name="read">Fills a buffer from an offset in the file.</param>
    public void BeforeWrite(long at, int count, Action<byte[], long> read)
    {
        for (var page = at / PageBytes; page * PageBytes < at + count; page++)
        {
            if (dirty.ContainsKey(page))
                continue;
            if (!givenUp.Remove(page, out var old) && page * PageBytes < Length)
                read(old = new byte[PageBytes], page * PageBytes);
            dirty.Add(page, old ?? Zeros);
        }

        Length = Math.Max(Length, at + count);
    }

    public void Truncate(long length)
    {
        Length = length;
        foreach (var page in dirty.Keys.Concat(givenUp.Keys).Where(page => page * PageBytes >= length).ToList())
            _ = dirty.Remove(page) || givenUp.Remove(page);
    }

    public void OnSynced() => dirty.Clear();

    public void OnSyncFailed()
    {
        foreach (var (page, old) in dirty)
            givenUp[page] = old;
        dirty.Clear();
    }

    /// <summary>Puts back the old content of all pages that were given up, and of half of the others. Returns the number of pages.</summary>
    public int Lose(string path, SeededRandom random)
    {
        var lost = dirty.Where(_ => random.Chance(0.5)).Concat(givenUp).ToList();
        if (lost.Count == 0 || !File.Exists(path))
            return 0;
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Write);
        var length = RandomAccess.GetLength(file);
        foreach (var (page, old) in lost.Where(each => each.Key * PageBytes < length))
            RandomAccess.Write(file, old.AsSpan(0, (int)Math.Min(PageBytes, length - page * PageBytes)), page * PageBytes);
        return lost.Count;
    }
}
