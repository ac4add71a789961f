using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Offline;
using Paxos.Actors.Platforms;
using Paxos.Actors.Storage;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>Node c is put back to a snapshot of its machine. Once it is refused, only its newest data or a replacement helps.</summary>
public sealed class OldCopySpec : IDisposable
{
    private readonly TemporaryDirectory copies = new();

    public void Dispose() => copies.Dispose();

    [Theory]
    [InlineData(false, "events")]
    [InlineData(true, "row")]
    public Task A_refusal_outlasts_a_power_loss_of_all_nodes_until_the_newest_files_are_back(bool havePeersRestarted, string evidence) =>
        VirtualTime.RunAsync(async () =>
        {
            await using var cluster = await WithOldCopyAsync();
            if (havePeersRestarted)
                await Task.WhenAll(cluster.RestartAsync("a"), cluster.RestartAsync("b"));
            await IsRefusedAsync(cluster, evidence);

            await Task.WhenAll(cluster.Names.Select(cluster.LosePowerAsync));
            await IsRefusedAsync(cluster, evidence);

            await cluster.StopAsync("c");
            PutBack(cluster, "newest");
            cluster.Start("b");
            cluster.Start("c");
            await cluster.ReadyAsync();
            Assert.Equal("blue", await cluster["c"].DecideAsync("color", "red"));
            Assert.Equal("on", (await cluster["c"].Register<string>("lamp").ReadAsync())?.Value);
            Assert.False(File.Exists(MarkOf(cluster)));
        });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_copy_that_has_outgrown_the_newest_journal_stays_refused() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await WithOldCopyAsync(decides: false);
        // Only a remembers the newest journal.
        cluster.Pause("a");
        await cluster.RestartAsync("b");
        await cluster.Start("c").ReadyAsync();
        await cluster.LeaderAsync(except: "a");
        for (var i = 0; i < 50; i++)
            await cluster["c"].Register<int>("count").WriteAsync(i);
        cluster.Resume("a");
        await cluster.UntilAsync(() => cluster["c"].Status.State == NodeState.Refused, "c is refused");

        await Task.WhenAll(cluster.Names.Select(cluster.CrashAsync));
        await IsRefusedAsync(cluster, "its journal still has only");
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task Neither_a_move_nor_damage_lifts_a_refusal_but_the_directory_can_be_recovered() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await WithOldCopyAsync();
        await IsRefusedAsync(cluster, "events");
        await Task.WhenAll(cluster.Names.Select(cluster.CrashAsync));

        var move = Assert.Throws<PaxosConfigurationException>(() => JournalMove.Run(cluster.DirectoryOf("c"), false, Platform.Real));
        Assert.Contains("older copy", move.Message, StringComparison.Ordinal);
        File.WriteAllText(MarkOf(cluster), File.ReadAllText(MarkOf(cluster)).Replace("rows 0", "rows 1", StringComparison.Ordinal));
        await IsRefusedAsync(cluster, "is damaged");
        await cluster.CrashAsync("c");

        cluster.Wipe("a");
        await cluster.RecoverAsync(cluster.DirectoryOf("c"), "a");
        await cluster.Start("a").ReadyAsync();
        Assert.Equal("large", await cluster["a"].ReadDecisionAsync("size"));
    });

    // To c, peers at other addresses that know of more data look like copies of the cluster that have run on.
    [Theory]
    [InlineData(false, NodeState.Refused)]
    [InlineData(true, NodeState.Running)]
    [Trait("Tier", "ci")]
    public Task Peers_that_may_be_copies_leave_no_mark(bool haveRestarted, NodeState state) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await WithOldCopyAsync();
        var addresses = new AddressFile(Path.Combine(cluster.DirectoryOf("c"), DataDirectory.AddressesName), new DurableFile());
        addresses.Write(addresses.Read().ToDictionary(peer => peer.Key, peer => $"real-{peer.Key}:1"));
        if (haveRestarted)
            await Task.WhenAll(cluster.RestartAsync("a"), cluster.RestartAsync("b"));

        cluster.Start("c");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(20));

        Assert.Equal((state, haveRestarted), (cluster["c"].Status.State, cluster["c"].Status.IsReady));
        Assert.False(File.Exists(MarkOf(cluster)));
    });

    [Fact]
    public Task A_copy_from_before_the_genesis_is_refused_at_each_start_without_a_mark() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = SimulatedCluster.Create(nodes: 3);
        cluster.Start("c");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        await cluster.StopAsync("c");
        Folders.Copy(cluster.DirectoryOf("c"), copies["unformed"]);
        foreach (var name in cluster.Names)
            cluster.Start(name);
        await cluster.ReadyAsync();
        await cluster.StopAsync("c");
        // The peers forget how many events c had, so the genesis is the only evidence.
        await Task.WhenAll(cluster.RestartAsync("a"), cluster.RestartAsync("b"));
        PutBack(cluster, "unformed");

        for (var start = 0; start < 2; start++)
        {
            await IsRefusedAsync(cluster, "was there when the cluster was formed");
            await cluster.StopAsync("c");
            Assert.False(File.Exists(MarkOf(cluster)));
        }
    });

    private static string MarkOf(SimulatedCluster cluster) => Path.Combine(cluster.DirectoryOf("c"), OldCopyMark.Name);

    private static async Task IsRefusedAsync(SimulatedCluster cluster, string evidence)
    {
        var node = cluster.Start("c");
        await cluster.UntilAsync(() => node.Status.State == NodeState.Refused, "c is refused");
        Assert.All(["older copy", evidence, "paxos members replace"], words => Assert.Contains(words, node.Status.Reason));
    }

    // Node c is down, and has the files from before the last writes.
    private async Task<SimulatedCluster> WithOldCopyAsync(bool decides = true)
    {
        var cluster = await Simulated.StartAsync();
        await cluster["c"].DecideAsync("size", "large");
        await StopAndCopyAsync("older");
        await cluster.Start("c").ReadyAsync();
        await cluster["c"].Register<string>("lamp").WriteAsync("on");
        if (decides)
            await cluster["c"].DecideAsync("color", "blue");
        await StopAndCopyAsync("newest");
        PutBack(cluster, "older");
        return cluster;

        async Task StopAndCopyAsync(string name)
        {
            // Heartbeats tell the others how much c has written.
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(2));
            await cluster.StopAsync("c");
            Folders.Copy(cluster.DirectoryOf("c"), copies[name]);
        }
    }

    // The mark stays, as it does if an operator copies files over those of the node.
    private void PutBack(SimulatedCluster cluster, string name)
    {
        if (File.Exists(MarkOf(cluster)))
            File.Copy(MarkOf(cluster), Path.Combine(copies[name], OldCopyMark.Name));
        cluster.Wipe("c");
        Folders.Copy(copies[name], cluster.DirectoryOf("c"));
    }
}
