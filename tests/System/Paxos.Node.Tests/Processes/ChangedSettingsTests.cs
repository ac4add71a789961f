using System.Net;

namespace Paxos.Node.Tests.Processes;

/// <summary>The nightly tier repeats this test with Raft.</summary>
[Collection(OneClusterAtATime.Name)]
public sealed class ChangedSettingsTests
{
    private const string NoSnapshots = "paxos.log { snapshot-every-slots = 10000000, snapshot-soonest-slots = 10000000 }\n";
    private const string Calm = "paxos.hearing.patience = 50\npaxos.election.spread-leaders = off\n";
    private const string Before = NoSnapshots + Calm + "paxos.log.session-timeout = 60s\n";

    // A replay with this value ends the sessions during the pause, and refuses all their later writes.
    private const string After = NoSnapshots + "paxos.log.session-timeout = 3s";

    // A candidate of the earlier release trims its log if a rival gets an entry chosen meanwhile. So node a alone campaigns with that
    // release, and it leads until the others are upgraded.
    private const string NoCampaign = "paxos.election { stand-within = 1d, timeout = 1d }";

    private static readonly TimeSpan Pause = TimeSpan.FromSeconds(4);

    [Fact]
    [Trait("Tier", "nightly")]
    public async Task Every_acknowledged_write_is_there_after_an_upgrade_a_changed_setting_and_a_new_member()
    {
        await using var cluster = new ProcessCluster(Before) { Program = await EarlierVersion.WithLogRules9.BuildAsync() };
        cluster.SettingsOf = id => FileWith($"earlier-{id}.conf", id == "a" ? Before : Before + NoCampaign);
        await cluster.InitializeAsync();
        await ProcessCluster.RunAsync(cluster.Endpoint("a"), "set", "before-the-pause", "1");
        await Task.Delay(Pause);
        await ProcessCluster.RunAsync(cluster.Endpoint("a"), "set", "after-the-pause", "2");
        await using var counters = new Counters(cluster, "changed");
        await counters.MoreAnswersAsync(30);

        Assert.Equal("a", await cluster.LeaderAsync());
        (cluster.Program, cluster.SettingsOf) = (NodeProcess.Built, null);
        await RollAsync();
        await PrintedAsync("Group default uses log rules 12 ");
        cluster.SettingsOf = id => FileWith($"changed-{id}.conf", After);
        await RollAsync();
        await PrintedAsync("uses paxos.log.session-timeout = 3s instead of 60s");
        cluster.Join("d");
        await ProcessCluster.ChangeMembersAsync(cluster.Endpoints, "add", "d");
        await cluster.ReadyAsync("d");
        await counters.MoreAnswersAsync(30);
        await counters.StopAsync();

        string[] all = [.. cluster.Ids, "d"];
        await counters.CheckAsync(all);
        foreach (var id in all)
        {
            Assert.Equal("2", await ProcessCluster.RunAsync(cluster.Endpoint(id), "get", "after-the-pause"));
            await cluster.StatusCodeAsync(id, "/health/ready", HttpStatusCode.OK);
            Assert.DoesNotContain("differs", cluster[id].Printed, StringComparison.Ordinal);
            // So each node has replayed the entries of the earlier release.
            Assert.Equal(0, (await cluster.StatusAsync(id)).GetProperty("groups")[0].GetProperty("trimmed").GetInt64());
        }

        string FileWith(string name, string settings)
        {
            File.WriteAllText(cluster.DataOf(name), settings);
            return cluster.DataOf(name);
        }

        async Task RollAsync()
        {
            foreach (var id in cluster.Ids.Reverse())
            {
                await cluster.KillAsync(id);
                cluster.Start(id);
                await cluster.ReadyAsync(id);
                await counters.MoreAnswersAsync(30);
            }
        }

        Task PrintedAsync(string text) => Eventually.HoldsAsync(
            () => Task.FromResult(cluster.Ids.Any(id => cluster[id].Printed.Contains(text, StringComparison.Ordinal))),
            () => $"no node has printed '{text}'");
    }
}
