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

    private static async Task TakeTurnsAsync(EarlierVersion version)
    {
        var release = await version.BuildAsync();
        await using var cluster = new ProcessCluster("paxos.decisions.max-loaded-bytes = 4000") { Program = release };
        await cluster.InitializeAsync();
        var names = new List<string>();
        await DecideAsync();

        await RestartAsync(NodeProcess.Built);
        await RestartAsync(release);
        await RestartAsync(NodeProcess.Built, damage: "DELETE FROM chosen WHERE position IN (3, 20)");
        await cluster["a"].WaitForLineAsync("decisions.db is repaired");
        await RestartAsync(release);
        foreach (var name in names)
            Assert.Equal((HttpStatusCode.OK, name), await ProcessCluster.AnsweredAsync(() => cluster.DecideAsync("a", name, "other")));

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
                names.Add(name);
            }
        }
    }
}
