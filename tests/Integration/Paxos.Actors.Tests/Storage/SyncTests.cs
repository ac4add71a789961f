using System.IO.Pipes;
using Microsoft.Data.Sqlite;
using Microsoft.Win32.SafeHandles;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Registers;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Storage;

public sealed class SyncTests : IDisposable
{
    private readonly TemporaryDirectory directory = new();

    public void Dispose() => directory.Dispose();

    // No system can sync a pipe. tests/External/Faults/failed-syncs.sh makes the syncs of real files fail.
    [Fact]
    public void A_sync_that_the_system_refuses_is_an_error()
    {
        if (OperatingSystem.IsWindows())
            return;
        using var pipe = new AnonymousPipeServerStream(PipeDirection.Out);
        using var handle = new SafeFileHandle(pipe.SafePipeHandle.DangerousGetHandle(), ownsHandle: false);
        var failure = Assert.Throws<IOException>(() => new DurableFile().Sync(handle, "a pipe"));
        Assert.StartsWith("a pipe could not be synced", failure.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void A_snapshot_whose_name_was_not_synced_is_neither_reported_nor_loaded_as_durable()
    {
        if (OperatingSystem.IsWindows())
            return;
        using var files = new SnapshotFiles(directory.Path, "paxos", GroupId.Default, new NodeId("a"), TimeProvider.System, (_, path) =>
        {
            if (path == directory.Path)
                throw new IOException("The disk has failed.");
        });
        var replica = new Replica(new RegisterMachine(), LogSettings.Default);
        Assert.Throws<IOException>(() => files.Write(5, replica.Freeze()));
        Assert.Throws<IOException>(() => files.Load(replica.Restore, (_, damage) => Assert.Fail(damage.Message)));
    }

    [Fact]
    public void Connections_that_a_library_opens_to_the_journal_flush_the_cache_of_the_drive()
    {
        Assert.Equal(0L, FullSyncOf("other.db"));
        FullSync.UseFor("flushed.db");
        Assert.Equal((1L, 0L), (FullSyncOf("flushed.db"), FullSyncOf("other.db")));
    }

    [Fact]
    public Task A_node_that_starts_again_in_an_emptied_directory_writes_to_the_new_file() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Simulated.OnSqlJournal, nodes: 1);
        await cluster["a"].Register<string>("lamp").WriteAsync("old");
        await cluster.CrashAsync("a");
        cluster.Wipe("a");
        await cluster.Start("a").ReadyAsync();
        await cluster["a"].Register<string>("lamp").WriteAsync("new");
        await cluster.CrashAsync("a");
        Assert.True(SqliteFiles.HighestOrdering(cluster.JournalFileOf("a")) > 0);
    });

    [Fact]
    public void An_actor_that_reads_fewer_records_than_were_confirmed_has_lost_them()
    {
        using var journal = new JournalInDirectory("journal", "plugin", events: 0) { Findings = [] };
        journal.OnWriteFailed("acceptor", durable: 7);
        Assert.Equal((true, false, false), (journal.HasLost("acceptor", 6), journal.HasLost("acceptor", 7), journal.HasLost("other", 0)));
    }

    private long FullSyncOf(string file)
    {
        using var connection = new SqliteConnection($"Data Source={directory[file]};Pooling=False");
        connection.Open();
        return (long)SqliteFiles.Ask(connection, "PRAGMA fullfsync")!;
    }
}
