using System.Text;
using Microsoft.Data.Sqlite;
using Paxos.Actors.Storage;

namespace Paxos.Actors.Tests;

/// <summary>One kind of file of a running node. The damage always hits bytes that the node needs.</summary>
/// <param name="kind">decisions, journal, segment, snapshot or identity.</param>
internal sealed class DamagedFile(string directory, string kind)
{
    /// <summary>The names of the decisions, and the values of the registers, begin with this.</summary>
    public const string Mark = "precious";

    private const int PageBytes = 4096;

    private byte[] earlier = [];

    public string Path => kind switch
    {
        "decisions" or "journal" => In($"{kind}.db"),
        "segment" => Directory.GetFiles(In(DataDirectory.Segments)).Max()!,
        "snapshot" => SnapshotFiles.Find(In(DataDirectory.Snapshots)).First().Path,
        _ => In(kind),
    };

    /// <summary>A stale page gets its content from this moment.</summary>
    public void Remember()
    {
        earlier = Read();
        if (kind is "identity")
            earlier = IdentityFile.Encode(IdentityFile.Decode(earlier)!.Value.Identity, isFormed: false);
    }

    public void Strike(string damage)
    {
        var bytes = Read();
        var at = damage is "stale" ? LastStale(bytes) : Target(bytes);
        var (start, count) = (at - (at % PageBytes), Math.Min(PageBytes, bytes.Length - at + (at % PageBytes)));
        var page = new byte[count];
        if (damage is "stale")
            earlier.AsSpan(start, Math.Min(count, earlier.Length - start)).CopyTo(page);
        else if (damage is "bit")
            (page, start) = ([(byte)(bytes[at] ^ 1)], at);
        Assert.NotEqual(bytes.AsSpan(start, page.Length).ToArray(), page);
        using var file = File.OpenHandle(Path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite | FileShare.Delete);
        RandomAccess.Write(file, page, start);
    }

    // The last text is in a row or a record that is in use.
    private int Target(byte[] bytes) => kind switch
    {
        "identity" => bytes.Length / 2,
        "journal" => bytes.AsSpan().IndexOf("/formation"u8),
        _ => bytes.AsSpan().LastIndexOf(Encoding.UTF8.GetBytes($"{Mark}-value")),
    };

    private int LastStale(byte[] bytes)
    {
        var changed = Enumerable.Range(0, Math.Min(bytes.Length, earlier.Length)).Where(at => bytes[at] != earlier[at]);
        // A segment's first change is before its newest frames, whose loss looks like a replaced file.
        return kind is "segment" ? changed.First() : changed.Last();
    }

    private byte[] Read()
    {
        if (kind is "decisions" or "journal")
        {
            using var connection = new SqliteConnection($"Data Source={Path};Pooling=False");
            connection.Open();
            SqliteFiles.Ask(connection, "PRAGMA wal_checkpoint(TRUNCATE)");
        }
        using var file = SnapshotFiles.Open(Path);
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return bytes;
    }

    private string In(string name) => System.IO.Path.Combine(directory, name);
}
