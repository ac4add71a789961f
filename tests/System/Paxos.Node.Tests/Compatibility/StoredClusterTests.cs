using Paxos.Actors;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Offline;
using Paxos.Actors.Platforms;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.TestKit.Clusters;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>The files that an earlier release has written about an older copy or a differing state keep their meaning.</summary>
[Trait("Tier", "ci")]
[Trait("Gate", "compatibility")]
public sealed class StoredClusterTests : IDisposable
{
    private readonly TemporaryDirectory scratch = new();

    private string Copies => scratch["copies"];

    public void Dispose() => scratch.Dispose();

    [Theory]
    [InlineData("38da1c0")]
    [InlineData("e9e3bb9")]
    [InlineData("2ca5c5a")]
    public async Task The_refusal_of_an_older_copy_by_a_release_lasts_until_the_newest_data_is_back(string release)
    {
        await Releases.ExtractAsync($"{release}/old-copy.tgz", scratch.Path);
        await VirtualTime.RunAsync(async () =>
        {
            await using var cluster = Load(Copies, SimulatedCluster.Create(nodes: 3));
            cluster.Start("c");
            await cluster.UntilAsync(() => cluster["c"].Status.State == NodeState.Refused, "c is refused");
            Assert.Contains("its journal still has only", cluster["c"].Status.Reason);

            await cluster.StopAsync("c");
            cluster.Wipe("c");
            Folders.Copy(Path.Combine(Copies, SampleOldCopy.Newest), cluster.DirectoryOf("c"));
            var mark = Path.Combine(cluster.DirectoryOf("c"), "old-copy");
            File.Copy(Path.Combine(Copies, "c", "old-copy"), mark);
            cluster.Start("b");
            await cluster.Start("c").ReadyAsync();
            Assert.Equal("blue", await cluster["c"].DecideAsync("color", "red"));
            Assert.False(File.Exists(mark));
        });
    }

    [Theory]
    [InlineData("e9e3bb9")]
    [InlineData("2ca5c5a")]
    public async Task The_peer_stores_of_a_release_reveal_an_older_copy_that_has_overtaken_its_newest_data(string release)
    {
        await Releases.ExtractAsync($"{release}/peer-stores.tgz", scratch.Path);
        Assert.True(File.Exists(Path.Combine(Copies, "c", "peer-stores")));
        await VirtualTime.RunAsync(async () =>
        {
            await using var cluster = Load(Copies, SimulatedCluster.Create(nodes: 3));
            cluster.Start("a");
            await cluster.Start("b").ReadyAsync();
            // Once b has sent this many rows to a, the cursor of c proves nothing, and only the file does.
            await SamplePeerStores.DecideAsync(cluster, "b", first: SamplePeerStores.All, count: 20);
            var cursor = cluster["a"].DecisionBoard.Known!.State.Cursors.Single(each => each.Source.Id == new NodeId("b"));
            Assert.True(cursor.Position > SamplePeerStores.All, "b has not overtaken its newest data.");

            cluster.Start("c");
            await cluster.UntilAsync(() => cluster["b"].Status.State == NodeState.Refused, "b is refused");

            Assert.Contains($"up to row {SamplePeerStores.All}, but they end with row {SamplePeerStores.Kept}", cluster["b"].Status.Reason);
        });
    }

    [Theory]
    [InlineData("e9e3bb9")]
    [InlineData("2ca5c5a")]
    public async Task The_peer_stores_of_a_release_admit_the_newest_data(string release)
    {
        await Releases.ExtractAsync($"{release}/peer-stores.tgz", scratch.Path);
        Assert.Equal((ulong)SamplePeerStores.All, new PeerStoresFile(Path.Combine(Copies, "c")).Of(new NodeId("b"))?.Position);
        await VirtualTime.RunAsync(async () =>
        {
            await using var cluster = Load(Copies, SimulatedCluster.Create(nodes: 3));
            cluster.Wipe("b");
            Folders.Copy(Path.Combine(Copies, SamplePeerStores.Newest), cluster.DirectoryOf("b"));

            await StartAllAsync(cluster);
            await VirtualTime.DelayAsync(SamplePeerStores.Settling);

            foreach (var node in cluster.Names)
            {
                Assert.True(cluster[node].Status.IsReady);
                foreach (var name in Enumerable.Range(0, SamplePeerStores.All).Select(SamplePeerStores.Name))
                    Assert.Equal(name, await cluster[node].DecideAsync(name, "other"));
            }
        });
    }

    [Theory]
    [InlineData("2ca5c5a", SampleKeptState.Differs)]
    [InlineData("2ca5c5a", SampleKeptState.Aside)]
    public async Task The_outvoted_state_of_a_release_is_kept_aside_and_can_be_read(string release, string stage)
    {
        await Releases.ExtractAsync($"{release}/kept-state.tgz", scratch.Path);
        var recorded = Assert.Single(StatesIn(Path.Combine(Copies, stage, "a")));
        Assert.EndsWith($".snapshot.{stage}", recorded);
        var doctor = await CommandLineRun.Of("doctor", Path.Combine(Copies, stage, "a"));
        Assert.True(doctor.ExitCode == 0 && doctor.Output.Contains($"- {recorded} ", StringComparison.Ordinal), doctor.Output);
        Assert.DoesNotContain("cannot be read", doctor.Output);
        await VirtualTime.RunAsync(async () =>
        {
            await using var cluster = Load(
                Path.Combine(Copies, stage), SimulatedCluster.Create(nodes: 3, SampleKeptState.Settings, SampleKeptState.Setup));

            await StartAllAsync(cluster);
            await SampleKeptState.AddAsync(cluster["a"], "later");

            string[] expected = [.. SampleKeptState.MajorityItems, "later"];
            foreach (var node in cluster.Names)
                Assert.Equal(expected, await SampleKeptState.ItemsAsync(cluster[node]));
            var name = cluster["a"].Status.Cluster;
            var kept = Assert.Single(StatesIn(cluster.DirectoryOf("a")));
            Assert.EndsWith(".snapshot.aside", kept);
            Assert.Contains(kept, Assert.Single(cluster["a"].Status.Notices));
            Assert.Equal(SampleKeptState.OutvotedItems, await ReadKeptStateAsync(cluster, kept));
            Assert.Equal(kept, Assert.Single(KeptStates.In(cluster.DirectoryOf("a"), name)).Path);
            File.Move(kept, scratch["checked"]);
            Assert.Empty(KeptStates.In(cluster.DirectoryOf("a"), name));
        });
    }

    [Theory]
    [InlineData("e9e3bb9", SampleKeptState.Differs)]
    [InlineData("e9e3bb9", SampleKeptState.Aside)]
    [Trait("Tier", "nightly")]
    public Task The_outvoted_state_of_a_further_release_is_kept_too(string release, string stage) =>
        The_outvoted_state_of_a_release_is_kept_aside_and_can_be_read(release, stage);

    [Theory]
    [MemberData(nameof(StoredDataTests.Backups), MemberType = typeof(StoredDataTests))]
    [MemberData(nameof(StoredDataTests.NightlyBackups), MemberType = typeof(StoredDataTests))]
    [Trait("Tier", "nightly")]
    public Task A_backup_of_a_release_opens_on_three_nodes_and_takes_writes(string fixture) => VirtualTime.RunAsync(async () =>
    {
        var backup = Path.Combine(Releases.Folder, fixture);
        var recorded = File.ReadAllLines(Path.ChangeExtension(backup, "txt"));
        ISampleData[] kinds = [new SampleRegisters(), new SampleDecisions(), new SampleMachine()];
        var setup = kinds.Aggregate(PaxosSetup.Empty, (sum, kind) => kind.Add(sum));
        await using var cluster = SimulatedCluster.Create(nodes: 3, $"paxos.protocol = {Path.GetFileName(fixture).Split('.')[0]}", setup);
        await RestoreAsync(cluster, backup);
        await cluster.CrashAsync("a");
        await cluster.ReadyAsync(except: "a");

        foreach (var kind in kinds)
        {
            foreach (var stage in (string[])[SampleApp.InSnapshot, SampleApp.InJournal])
            {
                var found = await kind.ReadAsync(cluster["b"], stage);
                var start = $"{found[0].Split(' ')[0]} {stage}";
                Assert.Equal(recorded.Where(line => line.StartsWith(start, StringComparison.Ordinal)), found);
            }
            await kind.WriteAsync(cluster["c"], "later");
            Assert.Contains("later", (await kind.ReadAsync(cluster["b"], "later"))[0]);
        }
    });

    // These are the steps of "A state that was kept aside" in docs/operations/troubleshooting.md.
    private async Task<string[]> ReadKeptStateAsync(SimulatedCluster cluster, string kept)
    {
        await cluster.StopAsync("a");
        Folders.Copy(cluster.DirectoryOf("a"), scratch["copy"]);
        var snapshots = Path.Combine(scratch["copy"], "snapshots");
        foreach (var suffix in (string[])[".snapshot", ".snapshot.stop"])
            Array.ForEach(Directory.GetFiles(snapshots, $"{SampleKeptState.Group}-*{suffix}"), File.Delete);
        File.Move(Path.Combine(snapshots, Path.GetFileName(kept)), Path.Combine(snapshots, Path.GetFileNameWithoutExtension(kept)));

        await using var check = SimulatedCluster.Create(nodes: 1, "paxos.cluster = check", SampleKeptState.Setup);
        await ClusterRecovery.RunAsync(
            scratch["copy"], check.DirectoryOf("a"), cluster: "check", isPartial: true, platform: Platform.Of(cluster.System("b")));
        await check.Start("a").ReadyAsync();
        return await SampleKeptState.ItemsAsync(check["a"]);
    }

    private static string[] StatesIn(string directory) =>
        [.. Directory.GetFiles(Path.Combine(directory, "snapshots")).Where(file => Path.GetExtension(file) is ".differs" or ".aside")];

    internal static SimulatedCluster Load(string folder, SimulatedCluster cluster)
    {
        foreach (var node in cluster.Names)
            Folders.Copy(Path.Combine(folder, node), cluster.DirectoryOf(node));
        return cluster;
    }

    internal static async Task RestoreAsync(SimulatedCluster cluster, string backup)
    {
        await cluster.RestoreAsync(backup, "a", new RestoreOptions { Grace = TimeSpan.Zero });
        await cluster.Start("a").ReadyAsync();
        foreach (var node in (string[])["b", "c"])
        {
            cluster.Start(node, "paxos { bootstrap = off, join = on }");
            // The members must have heard the node before they can add it.
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));
            await cluster["a"].Members.AddAsync(node);
        }
        await cluster.ReadyAsync();
    }

    internal static Task StartAllAsync(SimulatedCluster cluster)
    {
        foreach (var node in cluster.Names)
            cluster.Start(node);
        return cluster.ReadyAsync();
    }
}
