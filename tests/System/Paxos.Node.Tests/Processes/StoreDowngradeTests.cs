using System.Net;

namespace Paxos.Node.Tests.Processes;

[Collection(OneClusterAtATime.Name)]
[Trait("Protocol", "paxos")]
public sealed class StoreDowngradeTests
{
    [Fact]
    [Trait("Tier", "ci")]
    public Task The_last_release_and_this_version_take_turns_with_one_store_also_after_a_rewrite() =>
        TakeTurnsAsync(EarlierVersion.Release);

    [Fact]
    [Trait("Tier", "nightly")]
    public Task The_first_release_with_a_store_and_this_version_take_turns_too() => TakeTurnsAsync(EarlierVersion.WithLogRules9);

    [Fact]
    [Trait("Tier", "nightly")]
    public Task The_release_with_store_format_2_and_this_version_take_turns_too() => TakeTurnsAsync(EarlierVersion.WithLogRules11);

    [Fact]
    [Trait("Tier", "nightly")]
    public Task The_last_release_without_peer_stores_and_this_version_take_turns_too() => TakeTurnsAsync(EarlierVersion.WithoutPeerStores);

    private static async Task TakeTurnsAsync(EarlierVersion version)
    {
        var release = await version.BuildAsync();
        using var http = new HttpClient();
        var retires = version.LogRules >= 11;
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
        for (var number = 0; retires && number < names.Count; number++)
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
            if (!retires)
                return;
            await ProcessCluster.AnsweredAsync(async () =>
            {
                using var answer = await http.DeleteAsync($"{cluster.Endpoint("a")}/v1/decisions?prefix=turn-{turn}/&force=true");
                return (answer.StatusCode, "");
            });
            turn++;
            await cluster["a"].WaitForLineAsync("The sweep of retired decisions has ended");
        }
    }
}
