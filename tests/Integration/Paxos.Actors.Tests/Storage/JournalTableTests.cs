using Microsoft.Data.Sqlite;
using Paxos.Actors.Storage;

namespace Paxos.Actors.Tests.Storage;

public sealed class JournalTableTests : IDisposable
{
    private const string Actor = "one";
    private const int LargeBytes = 120 * 1024;

    private readonly TemporaryDirectory temporary = new();
    private readonly string file;
    private readonly BadDisk disk;
    private readonly List<byte[]> committed = [];
    private readonly Random random = new(1);

    public JournalTableTests()
    {
        file = temporary["journal.db"];
        SqliteFiles.Prepare(file, mayCreate: true);
        disk = new BadDisk(temporary.Path);
    }

    public void Dispose()
    {
        disk.Dispose();
        temporary.Dispose();
    }

    [Fact]
    [Trait("Tier", "ci")]
    public void A_crash_after_any_commit_keeps_all_records()
    {
        using var table = Open();
        // The largest record does not fit into SQLite's cache. It also causes a checkpoint, after which the log begins anew.
        foreach (var size in (int[])[1, LargeBytes, 300, 1 << 20, 17 << 20, 1, 3 * LargeBytes])
        {
            Commit(table, size);
            AssertThatCrashKeepsCommitted();
        }
    }

    [Fact]
    [Trait("Tier", "ci")]
    public void A_full_disk_at_any_write_fails_the_commit_and_loses_no_other_record()
    {
        using var table = Open();
        var allowed = 0;
        for (; ; allowed++)
        {
            disk.FullAfter = disk.Writes + allowed;
            if (Record.Exception(() => Commit(table, 4 * LargeBytes)) is not { } failure)
                break;
            Assert.True(StorageFault.IsDiskFull(failure), failure.ToString());
            Assert.True(table.TryGoOn(failure));
            AssertThatCrashKeepsCommitted();
            disk.FullAfter = int.MaxValue;
            Commit(table, 100);
            AssertThatCrashKeepsCommitted();
        }
        // SQLite makes two writes for each page.
        Assert.InRange(allowed, 66, 69);
        Assert.Equal(allowed, disk.Failed);
        AssertThatCrashKeepsCommitted();
    }

    [Fact]
    public void A_transaction_that_is_rolled_back_never_overwrites_the_commit_of_another_connection()
    {
        using var table = Open();
        using var other = Open();
        Commit(table, 100);
        var large = NewWrite(number: 2, 9 << 20);
        var taken = NewWrite(number: 1, 100);
        Assert.True(table.TryGoOn(Assert.Throws<SqliteException>(() => table.Insert([large, taken]))));
        // This record is too small to cause a checkpoint, so it is only in the write-ahead log.
        Commit(other, 4 << 20);
        Commit(table, 100);
        AssertThatCrashKeepsCommitted();
    }

    private JournalTable Open() => JournalTable.Open(SqliteFiles.ConnectionString(file), mayInitialize: true);

    private PendingWrite NewWrite(long number, int size)
    {
        var bytes = new byte[size];
        random.NextBytes(bytes);
        return new PendingWrite { Rows = { new JournalRow(Actor, number, bytes, "", 1, 0, "", "writer") } };
    }

    private void Commit(JournalTable table, int size)
    {
        var write = NewWrite(committed.Count + 1, size);
        table.Insert([write]);
        committed.Add(write.Rows[0].Message);
    }

    // A copy of the open files holds what a crash of the process would leave.
    private void AssertThatCrashKeepsCommitted()
    {
        using var afterCrash = new TemporaryDirectory();
        var copy = afterCrash["journal.db"];
        File.Copy(file, copy);
        File.Copy(file + "-wal", copy + "-wal");
        using var table = JournalTable.Open(SqliteFiles.ConnectionString(copy), mayInitialize: false);
        Assert.Null(table.Mistake());
        var read = table.Read(Actor, 1, long.MaxValue, long.MaxValue).Select(row => row.Message);
        Assert.Equal<byte[]>(committed, read, (left, right) => left.SequenceEqual(right));
    }
}
