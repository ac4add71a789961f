using System.Net;
using System.Text.Json;
using Paxos.Actors;
using Xunit.Abstractions;

namespace Paxos.Node.Tests.Processes;

[Collection(OneClusterAtATime.Name)]
[Trait("Protocol", "paxos")]
[Trait("Tier", "ci")]
[Trait("Gate", "compatibility")]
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
    public async Task Nothing_acknowledged_is_lost_in_an_upgrade_node_by_node_and_back_and_again()
    {
        var (earlier, client) = (await LastRelease.ProgramAsync(), await LastRelease.ClientAsync());
        await using var cluster = new ProcessCluster(Settings) { Program = earlier };
        var file = cluster.DataOf("upgrade.conf");
        await cluster.InitializeAsync();
        await using var counters = new Counters(cluster, "upgraded");
        await using var clients = new ReleasedClients(cluster, earlier, await LastRelease.CtlAsync(), client);
        await counters.MoreAnswersAsync(50);
        await clients.UseAsync("a");

        await ReplaceAsync(NodeProcess.Built, $"paxos.log.newest-rules = {LastRelease.LogRules}");
        await ReplaceAsync(earlier, "");
        await ReplaceAsync(NodeProcess.Built, "");

        if (PaxosExtension.DefaultConfig().GetInt("paxos.log.newest-rules") is var newest && LastRelease.LogRules < newest)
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
        await clients.CheckAsync();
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
                await clients.UseAsync(id);
                await NobodyDivergedAsync(cluster);
            }
        }
    }

    [Fact]
    public async Task The_release_and_this_version_take_turns_with_one_store_also_after_a_rewrite()
    {
        var release = await LastRelease.ProgramAsync();
        using var http = new HttpClient();
        await using var cluster = new ProcessCluster("paxos.decisions.max-loaded-bytes = 4000") { Program = release };
        await cluster.InitializeAsync();
        var (names, turn) = (new List<string>(), 0);
        await DecideAsync();

        await RestartAsync(NodeProcess.Built);
        await RestartAsync(release);
        await RestartAsync(NodeProcess.Built, damage: "DELETE FROM chosen WHERE CAST(name AS TEXT) IN ('order-0', 'order-919')");
        await cluster["a"].WaitForLineAsync("decisions.db is repaired");
        await RestartAsync(release);
        foreach (var name in names)
            Assert.Equal((HttpStatusCode.OK, name), await ProcessCluster.AnsweredAsync(() => cluster.DecideAsync("a", name, "other")));
        for (var number = 0; number < names.Count; number++)
        {
            var (status, _) = await ProcessCluster.AnsweredAsync(() => cluster.DecideAsync("a", Mixed(number), "other"));
            Assert.Equal(HttpStatusCode.Gone, status);
        }

        // Each turn has a range of its own, whose rows lie between the kept ones.
        static string Mixed(int number) => $"turn-{number / 50}/{number}";

        async Task RestartAsync(string program, string damage = "SELECT 1")
        {
            await cluster.KillAsync("a");
            Actors.Storage.SqliteFiles.With(
                Path.Combine(cluster.DataOf("a"), "decisions.db"), connection => Actors.Storage.SqliteFiles.Ask(connection, damage));
            cluster.Program = program;
            cluster.Start("a");
            await DecideAsync();
        }

        async Task DecideAsync()
        {
            await cluster.ReadyAsync(cluster.Ids);
            for (var i = 0; i < 50; i++)
            {
                var name = $"order-{names.Count * 7919 % 1000}";
                Assert.Equal((HttpStatusCode.OK, name), await ProcessCluster.AnsweredAsync(() => cluster.DecideAsync("a", name, name)));
                await ProcessCluster.AnsweredAsync(() => cluster.DecideAsync("a", Mixed(names.Count), "x"));
                names.Add(name);
            }
            await ProcessCluster.AnsweredAsync(async () =>
            {
                using var answer = await http.DeleteAsync($"{cluster.Endpoint("a")}/v1/decisions?prefix=turn-{turn}/&force=true");
                return (answer.StatusCode, "");
            });
            turn++;
            await cluster["a"].WaitForLineAsync("The sweep of retired decisions has ended");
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
