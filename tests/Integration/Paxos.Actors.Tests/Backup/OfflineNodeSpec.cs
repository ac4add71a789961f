using Paxos.Actors.Exceptions;
using Paxos.Actors.Offline;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.MultiPaxos;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>Reads the directory of a node that was killed, intact and with damaged files.</summary>
[Trait("Tier", "ci")]
public sealed class OfflineNodeSpec : IAsyncLifetime, IDisposable
{
    private readonly TemporaryDirectory copies = new();
    private string killed = "";

    // The files are copied while the node is up, so the last records are only in the write-ahead log, as after kill -9.
    public Task InitializeAsync() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(
            Simulated.OnSqlJournal + "\npaxos.log { snapshot-every-slots = 20, retain-slots = 1000 }", nodes: 1);
        for (var i = 0; i < 50; i++)
            await cluster["a"].Register<int>("number").WriteAsync(i);
        for (var i = 0; i < 5; i++)
            await cluster["a"].DecideAsync($"decision/{i}", $"{i}");
        await Eventually.HoldsAsync(() => Snapshots(cluster.DirectoryOf("a")).Length == 2, () => "there are no two snapshots");
        killed = Copy(cluster.DirectoryOf("a"), "killed");
        Assert.True(new FileInfo(Path.Combine(killed, "journal.db-wal")).Length > 0);
    });

    public Task DisposeAsync()
    {
        return Task.CompletedTask;
    }

    public void Dispose() => copies.Dispose();

    [Fact]
    public void Nothing_in_the_directory_changes()
    {
        var before = Describe();
        var (node, _, _) = Read(killed);
        Assert.Empty(node.Problems);
        Assert.True(node.Records > 50);
        Assert.Equal(2, node.Format);
        Assert.Equal((1, 5), (node.Logs.Count, node.Decisions!.Count));
        Assert.Equal(before, Describe());

        List<string> Describe() =>
        [
            .. Directory.EnumerateFileSystemEntries(killed, "*", SearchOption.AllDirectories).Append(killed).Order().Select(path =>
                $"{path} {File.GetLastWriteTimeUtc(path):O} {(File.Exists(path) ? Convert.ToHexString(File.ReadAllBytes(path)) : "")}"),
        ];
    }

    [Fact]
    public void Damage_is_named_and_never_gives_other_data()
    {
        var (whole, decisions) = (ReadAll(), Read(killed).Decisions);
        var random = new Random(1);
        var (refused, partial) = (0, 0);
        for (var i = 0; i < 60; i++)
        {
            var damaged = Copy(killed, $"damaged-{i}");
            string[] files = [Path.Combine(damaged, "identity"), Path.Combine(damaged, "journal.db"), Path.Combine(damaged, "journal.db-wal"), Snapshots(damaged)[0]];
            var file = files[i % files.Length];
            var bytes = File.ReadAllBytes(file);
            var isCut = i % 3 == 0;
            if (isCut)
                bytes = bytes[..random.Next(bytes.Length)];
            else
                bytes[random.Next(bytes.Length)] ^= (byte)(1 << random.Next(8));
            File.WriteAllBytes(file, bytes);
            var what = $"{Path.GetFileName(file)}, {(isCut ? "cut" : "altered")}, try {i}";
            OfflineNode node;
            Dictionary<ulong, Entry> entries;
            Dictionary<string, string> found;
            try
            {
                (node, entries, found) = Read(damaged);
            }
            catch (PaxosConfigurationException e)
            {
                Assert.Contains("damaged", e.Message, StringComparison.Ordinal);
                refused++;
                continue;
            }
            Assert.All(entries, entry => Assert.True(whole[entry.Key] == entry.Value, $"{what}: slot {entry.Key}"));
            foreach (var (name, value) in found)
                Assert.True(decisions[name] == value, $"{what}: {name}");
            var isWhole = node.Logs is [var log] && log.Through == whole.Keys.Max() && node.Decisions?.Count == decisions.Count;
            Assert.True(isWhole || node.Problems.Any(problem => problem.Loses is not null), what);
            partial += isWhole ? 0 : 1;
        }
        Assert.True(partial > 5, $"{refused} {partial}");
    }

    [Fact]
    public void A_directory_without_a_node_is_refused()
    {
        var empty = Directory.CreateDirectory(copies["empty"]).FullName;
        Assert.Contains("not the data directory of a node", Assert.Throws<PaxosConfigurationException>(() => Read(empty)).Message, StringComparison.Ordinal);
        File.Copy(Path.Combine(killed, "identity"), Path.Combine(empty, "identity"));
        File.WriteAllText(Path.Combine(empty, "identity"), File.ReadAllText(Path.Combine(empty, "identity")).Replace("format 2", "format 3", StringComparison.Ordinal));
        Assert.Contains("newer version", Assert.Throws<PaxosConfigurationException>(() => Read(empty)).Message, StringComparison.Ordinal);
    }

    [Fact]
    [Trait("Protocol", "paxos")]
    public void A_log_with_newer_rules_is_refused()
    {
        var newer = Copy(killed, "newer");
        var log = Read(newer).Node.Logs[0];
        var (ballot, slot) = (log.Ballot, log.Through + 1);
        EquatableArray<Value> commands = new([new Command.UseRules(LogRules.Newest + 1).Encode()]);
        var entry = new StoredEntry(slot, ballot, Entry.Of(new Batch(ballot, TimeMs: 0, WallMs: 0, commands)));
        using (var table = JournalTable.Open(SqliteFiles.ConnectionString(Path.Combine(newer, "journal.db")), mayInitialize: false))
        {
            var id = table.PersistenceIds().Single(id => id.EndsWith("/log-acceptor", StringComparison.Ordinal));
            var stored = EventFormat.Encode(id, new MultiPaxosProtocol().Begin(0, Ballot.None, log.Newest!, [entry]).Last());
            var write = new PendingWrite();
            write.Rows.Add(new JournalRow(
                id, table.HighestSequenceNumber(id) + 1, stored.Bytes, PaxosSerializer.EventPrefix + stored.Manifest, PaxosSerializer.Id, 0, Tags: "", Writer: ""));
            table.Insert([write]);
        }
        Assert.Contains($"uses rules {LogRules.Newest + 1}", Assert.Throws<PaxosConfigurationException>(() => Read(newer)).Message, StringComparison.Ordinal);
    }

    // The entries of all slots after the older snapshot.
    private Dictionary<ulong, Entry> ReadAll()
    {
        var older = Copy(killed, "older");
        File.Delete(Snapshots(older)[0]);
        return Read(older).Entries;
    }

    private static (OfflineNode Node, Dictionary<ulong, Entry> Entries, Dictionary<string, string> Decisions) Read(string directory)
    {
        using var scratch = new TemporaryDirectory();
        using var node = OfflineNode.Open(directory, scratch.Path);
        var entries = node.Logs.SelectMany(log => log.Entries).ToDictionary(stored => stored.Slot, stored => stored.Entry);
        return (node, entries, node.Decisions?.Read().ToDictionary() ?? []);
    }

    // The newest first.
    private static string[] Snapshots(string directory) =>
        [.. Directory.GetFiles(Path.Combine(directory, "snapshots"), "*.snapshot").OrderByDescending(path => path.Length).ThenByDescending(path => path, StringComparer.Ordinal)];

    private string Copy(string source, string name)
    {
        var target = copies[name];
        foreach (var path in Directory.EnumerateFiles(source, "*", SearchOption.AllDirectories).Where(path => !path.EndsWith("-shm", StringComparison.Ordinal)))
        {
            var copy = Path.Combine(target, Path.GetRelativePath(source, path));
            Directory.CreateDirectory(Path.GetDirectoryName(copy)!);
            // The node holds this file, which is empty.
            if (Path.GetFileName(path) == "lock")
                File.WriteAllText(copy, "");
            else
                File.Copy(path, copy);
        }
        return target;
    }
}
