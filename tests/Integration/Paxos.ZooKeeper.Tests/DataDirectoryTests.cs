using System.Text.Json;
using Paxos.ZooKeeper.Apache;
using Paxos.ZooKeeper.Records;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Tests;

/// <summary>Reads data directories of real servers, which tests/External/ZooKeeper/import-data.sh has made.</summary>
public sealed class DataDirectoryTests : IDisposable
{
    private const string Newest = "3.8";
    private const string Oldest = "3.5";

    private readonly TemporaryDirectory directory = new();
    private readonly List<string> warnings = [];

    public void Dispose() => directory.Dispose();

    [Theory]
    [InlineData(Newest, "snapshot.0")]
    [InlineData(Newest, "snapshot.34")]
    [InlineData(Oldest, "snapshot.0")]
    [InlineData(Oldest, "snapshot.34")]
    [InlineData(Oldest, "snapshot.34.gz")]
    [InlineData(Oldest, "snapshot.34.snappy")]
    public void The_nodes_are_those_that_clients_saw(string version, string snapshot)
    {
        Copy(version, snapshot);
        var stored = Read();
        Assert.Equal(Seen(version), Describe(stored.Tree));
        Assert.Equal((snapshot, 2, 0x35, 1L << 32), (stored.Snapshot, stored.Ephemerals, stored.LastZxid, stored.NextZxid));
        Assert.Empty(warnings);
    }

    /// <summary>
    /// A server copies one node after the other into a snapshot, and goes on with its requests meanwhile. So each node can be from a later
    /// moment than the one before.
    /// </summary>
    [Fact]
    public void A_snapshot_may_have_the_effects_of_some_later_transactions()
    {
        Copy(Newest, "snapshot.0");
        var transactions = Transactions("log.1");
        var moments = new List<ZNodeTree>();
        for (var count = 0; count <= transactions.Count; count++)
        {
            var tree = new ReplayedTree();
            transactions.Take(count).ToList().ForEach(transaction => Apply(tree, transaction));
            moments.Add(tree.Nodes);
        }
        var expected = Describe(moments[^1]);
        var random = new Random(1);
        var mixed = 0;
        for (var run = 0; run < 500; run++)
        {
            var begin = random.Next(moments.Count);
            var now = begin;
            var known = moments[begin].Freeze().Select(node => string.Join(' ', node.Acl.AsEnumerable())).ToHashSet();
            var tree = new ReplayedTree();
            Write(PathRules.Root);
            mixed += now > begin ? 1 : 0;
            transactions.Skip(begin).ToList().ForEach(transaction => Apply(tree, transaction));
            Assert.Equal(expected, Describe(tree.Nodes));

            void Write(string path)
            {
                if (moments[now].Find(path) is not { } node)
                    return;
                var stored = new StoredNode(
                    node.Data, 0, node.Czxid, node.Mzxid, node.Ctime, node.Mtime,
                    node.Version, node.Creates, node.Aversion, OwnerOf(node), node.Pzxid);
                // The lists are copied first.
                tree.Add(path, stored, known.Contains(string.Join(' ', node.Acl.AsEnumerable())) ? node.Acl : []);
                foreach (var child in moments[now].ChildrenOf(path).OrderBy(_ => random.Next()).ToList())
                {
                    now = Math.Min(now + (random.Next(3) == 0 ? random.Next(12) : 0), moments.Count - 1);
                    Write($"{path.TrimEnd('/')}/{child}");
                }
            }
        }
        Assert.True(mixed > 100);
    }

    [Theory]
    [InlineData("snapshot.34")]
    [InlineData("log.1")]
    public void No_damaged_byte_changes_a_node(string name)
    {
        Copy(Newest, "snapshot.0", "snapshot.34");
        if (name == "log.1")
            File.Delete(At("snapshot.34"));
        var (file, seen) = (File.ReadAllBytes(At(name)), Seen(Newest));
        var refused = 0;
        for (var at = 0; at < file.Length; at += 17)
        {
            file[at] ^= 0x21;
            File.WriteAllBytes(At(name), file);
            file[at] ^= 0x21;
            try
            {
                // If the last snapshot is damaged, there is another one before it.
                Assert.Equal(seen, Describe(Read().Tree));
            }
            catch (ImportException)
            {
                refused++;
            }
        }
        Assert.Equal(name == "log.1", refused > 0);
        Assert.NotEmpty(warnings);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(5000)]
    public void An_incomplete_transaction_at_the_end_is_left_out(int zeros)
    {
        Copy(Newest, "snapshot.0");
        File.Delete(At("log.35"));
        var complete = Read();
        var log = File.ReadAllBytes(At("log.1"));
        File.WriteAllBytes(At("log.1"), [.. log[..^20], .. new byte[zeros]]);
        Assert.Empty(warnings);
        Assert.Equal(complete.LastZxid - 1, Read().LastZxid);
        Assert.Contains("log.1 ends in an incomplete transaction", Assert.Single(warnings));
    }

    [Fact]
    public void Transactions_behind_a_damaged_one_are_not_ignored()
    {
        Copy(Newest, "snapshot.0");
        File.Delete(At("log.35"));
        var log = File.ReadAllBytes(At("log.1"));
        Array.Clear(log, 3000, 512);
        File.WriteAllBytes(At("log.1"), log);
        Assert.Contains("log.1 is damaged at byte", Refusal());
    }

    [Fact]
    public void A_missing_file_is_noticed()
    {
        Copy(Newest, "snapshot.0");
        File.Delete(At("log.1"));
        Assert.Contains("The transaction logs begin at zxid 0x35", Refusal());
        File.Delete(At("snapshot.0"));
        Assert.Contains("The transaction logs begin at zxid 0x35", Refusal());
        File.Delete(At("log.35"));
        Assert.Contains("neither snapshots nor transaction logs", Refusal());

        Copy(Newest, "snapshot.34");
        File.Delete(At("log.1"));
        File.Delete(At("log.35"));
        Assert.Contains("--logs", Refusal());
        Assert.Equal(0x34, new DataDirectory(directory.Path, directory.Path, warnings.Add).Read().LastZxid);
    }

    [Fact]
    public void Without_a_snapshot_the_logs_are_enough_if_they_begin_at_the_beginning()
    {
        Copy(Newest);
        Assert.Equal(Seen(Newest), Describe(Read().Tree));
    }

    [Fact]
    public void Logs_can_be_in_another_directory()
    {
        Copy(Newest, "snapshot.0");
        var logs = Directory.CreateDirectory(At("logs/version-2")).FullName;
        foreach (var log in Directory.GetFiles(directory.Path, "log.*"))
            File.Move(log, Path.Combine(logs, Path.GetFileName(log)));
        Assert.Equal(Seen(Newest), Describe(new DataDirectory(directory.Path, At("logs"), warnings.Add).Read().Tree));
    }

    [Fact]
    public void Zxids_go_on_after_the_last_epoch_of_the_servers()
    {
        Copy(Newest, "snapshot.0");
        File.WriteAllText(At("currentEpoch"), "4");
        File.WriteAllText(At("acceptedEpoch"), "5\n");
        Assert.Equal(6L << 32, Read().NextZxid);
    }

    [Fact]
    public void Directories_of_other_programs_and_versions_are_refused()
    {
        Assert.Contains("neither snapshots nor transaction logs", Refusal());
        Directory.CreateDirectory(At("version-1"));
        Assert.Contains("before ZooKeeper 3", Assert.Throws<ImportException>(() => Read()).Message);
        Directory.Delete(At("version-1"));
        File.WriteAllText(At("log.1"), "2026-12-20 something has happened");
        Assert.Contains("log.1 is not a transaction log", Refusal());
        File.WriteAllText(At("snapshot.1"), "not a snapshot");
        Assert.Contains("All snapshots", Refusal());
    }

    private string At(string name) => directory[name];

    private void Copy(string version, params string[] snapshots)
    {
        foreach (var file in Directory.GetFiles(Path.Combine(AppContext.BaseDirectory, "Apache", version)))
        {
            if (Path.GetFileName(file) is var name && (name.StartsWith("log.", StringComparison.Ordinal) || snapshots.Contains(name)))
                File.Copy(file, At(name));
        }
    }

    private StoredEnsemble Read() => new DataDirectory(directory.Path, null, warnings.Add).Read();

    private string Refusal() => Assert.Throws<ImportException>(() => Read()).Message;

    private List<byte[]> Transactions(string log) => [.. TransactionLog.Read(File.OpenRead(At(log)), log, () => Assert.Fail("torn"))];

    private static void Apply(ReplayedTree tree, byte[] transaction)
    {
        var reader = new RecordReader(transaction);
        tree.Apply(TransactionHeader.Read(ref reader), ref reader);
    }

    private static long OwnerOf(ZNode node) => node.Kind switch
    {
        ZNodeKind.Container => long.MinValue,
        ZNodeKind.Ttl => unchecked((long)0xff00_0000_0000_0000) | node.Owner,
        _ => node.Owner,
    };

    // The children's part of a Stat depends on the ephemeral nodes, which an import deletes.
    private static List<string> Describe(ZNodeTree tree)
    {
        var nodes = tree.Freeze().Where(node => node.Path != PathRules.Config).OrderBy(node => node.Path, StringComparer.Ordinal);
        return [.. nodes.Select(node => Line(node.Path, node.Data, node.Acl, tree.StatOf(node)))];
    }

    private static List<string> Seen(string version)
    {
        var lines = File.ReadAllLines(Path.Combine(AppContext.BaseDirectory, "Apache", version, "nodes.json"));
        var nodes = lines.Select(line => JsonElement.Parse(line)).ToDictionary(node => node.GetProperty("path").GetString()!);
        var ephemerals = nodes.Keys.Where(path => nodes[path].GetProperty("owner").GetInt64() != 0).ToList();
        return
        [
            .. nodes.Keys.Except(ephemerals).Where(path => path != PathRules.Config).Order(StringComparer.Ordinal).Select(path =>
            {
                var node = nodes[path];
                var lost = ephemerals.Count(child => PathRules.ParentOf(child) == path);
                var acl = node.GetProperty("acl").EnumerateArray()
                    .Select(entry => new AclEntry(entry[0].GetInt32(), entry[1].GetString(), entry[2].GetString()));
                var stat = new Stat(
                    Number("czxid"), Number("mzxid"), Number("ctime"), Number("mtime"),
                    (int)Number("version"), (int)Number("cversion") + lost, (int)Number("aversion"), 0,
                    (int)Number("dataLength"), (int)Number("numChildren") - lost, lost > 0 ? 1L << 32 : Number("pzxid"));
                return Line(path, node.GetProperty("data").GetString() is { } data ? Convert.FromBase64String(data) : null, acl, stat);

                long Number(string name) => node.GetProperty(name).GetInt64();
            }),
        ];
    }

    private static string Line(string path, byte[]? data, IEnumerable<AclEntry> acl, Stat stat) =>
        $"{path} {(data is null ? "null" : Convert.ToHexString(data))} {string.Join(' ', acl)} {stat}";
}
