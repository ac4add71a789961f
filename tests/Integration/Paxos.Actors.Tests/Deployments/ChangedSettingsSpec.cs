using Paxos.Actors.Exceptions;
using Paxos.Actors.Storage;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Deployments;

public sealed class ChangedSettingsSpec
{
    private const ulong OldRules = 9;

    // A replay with this value would end the session between two commands, and refuse all later ones.
    private const string ShortSessions = "paxos.log.session-timeout = 10s\n";

    // The log's clock loses time when the leader changes. Sessions and keys would then not expire during the pauses of these specs.
    private const string FixedLeaders = "paxos.election.spread-leaders = off\n";

    private static readonly Release App = new();

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    [Trait("Tier", "ci")]
    public Task A_setting_that_is_changed_node_by_node_takes_effect_and_loses_no_write(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(FixedLeaders + protocol, setup: App.Setup);
        await WriteWithPauseAsync(cluster);
        await cluster.ShopAt("a").ApplyAsync("pot", "key");

        await cluster.RollAsync(App, $"{ShortSessions}paxos.log.idempotency-keep = 20s");
        await cluster.ReadyAsync();
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(21));
        await cluster.ShopAt("a").ApplyAsync("pot", "key");

        foreach (var node in cluster.Names)
        {
            Assert.Equal("tea, cup, pot, pot", await cluster.ItemsAsync(node));
            Assert.Empty(cluster[node].Status.Notices);
            Assert.NotEmpty(cluster.Lines(node, "uses paxos.log.session-timeout = 10s instead of 60s, and paxos.log.idempotency-keep"));
        }
    });

    [Fact]
    public Task A_node_renews_its_session_by_the_timeout_in_force() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(FixedLeaders + ShortSessions, setup: App.Setup);
        await cluster.CrashAsync("a");
        await cluster.LeaderAsync(except: "a");
        await cluster.LeaderAsync(except: "a", Shop.Name);
        await cluster.Start("a", "paxos.log.session-timeout = 5m").ReadyAsync();

        await WriteWithPauseAsync(cluster);
        Assert.Equal(
            "Node a has paxos.log.session-timeout = 300s instead of 10s. "
            + "The values of the leader are in force, so use the same on all nodes.",
            Assert.Single(cluster["a"].Status.Notices));
    });

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    [Trait("Tier", "ci")]
    public Task After_an_upgrade_and_a_change_a_new_member_replays_the_old_entries_with_the_old_settings(string protocol) =>
        VirtualTime.RunAsync(async () =>
    {
        var writes = 0;
        var app = new Release { OnWrite = () => writes++ };
        await using var cluster = await StartWithOldRulesAsync(protocol, app, comparesReplicas: false);
        await cluster.UpgradeAllAsync(app.Setup);
        await cluster.ReadyAsync();
        // The nodes crash, because an orderly stop would write a snapshot.
        foreach (var node in cluster.Names)
        {
            await cluster.CrashAsync(node);
            await cluster.RollAsync(app, ShortSessions, node);
        }

        cluster.Join("d", ShortSessions);
        await Eventually.SucceedsAsync(async () => await cluster["a"].Members.AddAsync("d"));
        await cluster.CrashAsync("d");
        await cluster.DeployAsync("d", app.Setup, Simulated.Joins + ShortSessions);

        foreach (var node in cluster.Names)
            Assert.Equal("tea, cup", await cluster.ItemsAsync(node));
        Assert.NotEmpty(cluster.Lines("a", "uses paxos.log.session-timeout = 10s instead of 60s"));
        await cluster.ReadyAsync();
        await cluster.AllAppliedAsync();
        Assert.Empty(cluster["d"].Status.Notices);
        // The app's Freeze may never have been tried.
        Assert.Equal(0, writes);
    });

    [Theory]
    [InlineData(OldRules)]
    [InlineData(LogRules.Newest)]
    public Task A_recovery_with_other_settings_keeps_all_writes(ulong rules) => VirtualTime.RunAsync(async () =>
    {
        await using var old = Simulated.Create(nodes: 1, setup: App.Setup);
        await old.FormWithRulesAsync(rules, App.Setup);
        await WriteWithPauseAsync(old);
        await old.CrashAsync("a");
        await using var next = Simulated.Create(ShortSessions, nodes: 1, App.Setup);
        await next.RecoverAsync(old.DirectoryOf("a"), "a");

        next.Start("a");
        Assert.Equal("tea, cup", await next.ItemsAsync("a"));
    });

    [Fact]
    public Task A_node_refuses_a_damaged_file_and_starts_with_the_copy_of_a_peer() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await StartWithOldRulesAsync("", App);
        await cluster.UpgradeAllAsync(App.Setup);
        await cluster.ReadyAsync();
        await cluster.CrashAsync("c");
        var bytes = File.ReadAllBytes(FileOf(cluster, "c"));
        for (var at = 0; at < bytes.Length; at += 7)
        {
            File.WriteAllBytes(FileOf(cluster, "c"), [.. bytes[..at], (byte)(bytes[at] ^ 1), .. bytes[(at + 1)..]]);
            Assert.True(AssumedSettingsFile.IsDamaged(cluster.DirectoryOf("c")));
        }
        using var scratch = new TemporaryDirectory();
        using (var offline = Offline.OfflineNode.Open(cluster.DirectoryOf("c"), scratch.Path))
            Assert.Contains("before log rules 10", Assert.Single(offline.Problems).Loses, StringComparison.Ordinal);
        var refused = Assert.Throws<PaxosConfigurationException>(() => cluster.Start("c"));
        Assert.Contains("assumed-settings is damaged", refused.Message, StringComparison.Ordinal);
        Assert.Contains("from a member whose settings were not changed with the upgrade", refused.Message, StringComparison.Ordinal);

        File.Copy(FileOf(cluster, "b"), FileOf(cluster, "c"), overwrite: true);
        cluster.Start("c", ShortSessions);
        Assert.Equal("tea, cup", await cluster.ItemsAsync("c"));
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    [Trait("Tier", "ci")]
    public Task A_setting_that_was_changed_with_the_upgrade_is_reported_and_can_be_taken_back(bool copiesFile) =>
        VirtualTime.RunAsync(async () =>
    {
        const string Advice = "copy that of a node whose settings were unchanged";
        await using var cluster = await StartWithOldRulesAsync("", App);
        cluster.ComparesReplicas = false;
        await cluster.UpgradeAllAsync(App.Setup);
        await cluster.ReadyAsync();
        // An earlier release has no such file.
        await cluster.CrashAsync("c");
        File.Delete(FileOf(cluster, "c"));
        cluster.Start("c", ShortSessions);
        await cluster.UntilAsync(() => cluster.Names.All(node => cluster.Lines(node, Advice).Count > 0), "all nodes warn");
        Assert.Contains("a lost file assumed-settings", await cluster.StoppedAsync("c"), StringComparison.Ordinal);

        await cluster.CrashAsync("c");
        File.Delete(FileOf(cluster, "c"));
        if (copiesFile)
            File.Copy(FileOf(cluster, "a"), FileOf(cluster, "c"));
        await cluster.Start("c", copiesFile ? ShortSessions : "").ReadyAsync();
        Assert.Equal("tea, cup", await cluster.ItemsAsync("c"));
    });

    [Fact]
    public Task A_new_cluster_assumes_nothing() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        Assert.All(cluster.Names, node => Assert.False(File.Exists(FileOf(cluster, node))));
    });

    private static string FileOf(SimulatedCluster cluster, string node) =>
        Path.Combine(cluster.DirectoryOf(node), AssumedSettingsFile.Name);

    private static async Task<SimulatedCluster> StartWithOldRulesAsync(string settings, Release release, bool comparesReplicas = true)
    {
        var cluster = Simulated.Create(FixedLeaders + settings, setup: release.Setup);
        cluster.ComparesReplicas = comparesReplicas;
        await cluster.FormWithRulesAsync(OldRules, release.Setup);
        await WriteWithPauseAsync(cluster);
        return cluster;
    }

    private static async Task WriteWithPauseAsync(SimulatedCluster cluster)
    {
        await cluster.ShopAt("a").ApplyAsync("tea");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(12));
        await cluster.ShopAt("a").ApplyAsync("cup");
    }
}
