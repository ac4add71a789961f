using System.Text.Json;
using Paxos.Actors;
using Xunit.Abstractions;

namespace Paxos.Node.Tests.Processes;

[Collection(OneClusterAtATime.Name)]
[Trait("Protocol", "paxos")]
public sealed class UpgradeTests(ITestOutputHelper output)
{
    // Replicas compare their digests often, and a node that was down needs a snapshot of the other version.
    private const string Settings = """
        paxos.log {
          digest-interval = 20
          snapshot-every-slots = 100
          snapshot-soonest-slots = 20
          retain-slots = 20
          retain-bytes = 1000
        }
        """;

    [Fact]
    [Trait("Tier", "ci")]
    public Task Every_acknowledged_increment_is_there_once_after_an_upgrade_from_the_release_node_by_node_and_back_and_again() =>
        UpgradeAsync(EarlierVersion.Release);

    [Fact]
    [Trait("Tier", "nightly")]
    public Task Every_acknowledged_increment_is_there_once_after_an_upgrade_from_release_0_2_node_by_node_and_back_and_again() =>
        UpgradeAsync(EarlierVersion.WithoutPeerStores);

    [Fact]
    [Trait("Tier", "nightly")]
    public Task Every_acknowledged_increment_is_there_once_after_an_upgrade_from_log_rules_11_node_by_node_and_back_and_again() =>
        UpgradeAsync(EarlierVersion.WithLogRules11);

    [Fact]
    [Trait("Tier", "nightly")]
    public Task Every_acknowledged_increment_is_there_once_after_an_upgrade_from_log_rules_9_node_by_node_and_back_and_again() =>
        UpgradeAsync(EarlierVersion.WithLogRules9);

    [Fact]
    [Trait("Tier", "nightly")]
    public Task Every_acknowledged_increment_is_there_once_after_an_upgrade_from_log_rules_6_node_by_node_and_back_and_again() =>
        UpgradeAsync(EarlierVersion.WithLogRules6);

    [Fact]
    [Trait("Tier", "nightly")]
    public Task Every_acknowledged_increment_is_there_once_after_an_upgrade_from_log_rules_4_node_by_node_and_back_and_again() =>
        UpgradeAsync(EarlierVersion.WithLogRules4);

    private async Task UpgradeAsync(EarlierVersion version)
    {
        var earlier = await version.BuildAsync();
        await using var cluster = new ProcessCluster(Settings) { Program = earlier };
        var file = cluster.DataOf("upgrade.conf");
        await cluster.InitializeAsync();
        await using var counters = new Counters(cluster, "upgraded");
        await counters.MoreAnswersAsync(50);

        await ReplaceAsync(NodeProcess.Built, $"paxos.log.newest-rules = {version.LogRules}");
        await ReplaceAsync(earlier, "");
        await ReplaceAsync(NodeProcess.Built, "");

        if (PaxosExtension.DefaultConfig().GetInt("paxos.log.newest-rules") is var newest && version.LogRules < newest)
        {
            // With the number, because a node that replays its log also prints the rules of the earlier version.
            var line = $"Group default uses log rules {newest} ";
            await Eventually.HoldsAsync(
                () => Task.FromResult(cluster.Ids.Any(id => cluster[id].Printed.Contains(line, StringComparison.Ordinal))),
                () => "the log does not use the new rules");
            await counters.MoreAnswersAsync(50);
        }
        await counters.StopAsync();
        await counters.CheckAsync();
        await NobodyDivergedAsync(cluster);
        output.WriteLine($"longest time without an acknowledged write: {counters.LongestPause.TotalSeconds:0.0} s");

        async Task ReplaceAsync(string program, string more)
        {
            cluster.Program = program;
            cluster.SettingsOf = _ => file;
            await File.WriteAllTextAsync(file, $"{Settings}\n{more}");
            foreach (var id in cluster.Ids)
            {
                await cluster.KillAsync(id);
                // More slots than the others keep, so the node must restore a snapshot of the other version.
                await counters.MoreAnswersAsync(300);
                cluster.Start(id);
                await cluster.ReadyAsync(id);
                await counters.MoreAnswersAsync(50);
                await NobodyDivergedAsync(cluster);
            }
        }
    }

    private static async Task NobodyDivergedAsync(ProcessCluster cluster)
    {
        foreach (var id in cluster.Ids)
        {
            foreach (var group in (await cluster.StatusAsync(id)).GetProperty("groups").EnumerateArray())
                Assert.True(group.GetProperty("reason").ValueKind == JsonValueKind.Null, $"{id}: {group}");
        }
    }
}
