using System.Net;

namespace Paxos.Node.Tests.Processes;

[Collection(OneClusterAtATime.Name)]
[Trait("Protocol", "paxos")]
[Trait("Tier", "nightly")]
public sealed class DecisionUpgradeTests
{
    [Fact]
    public async Task Old_and_new_nodes_decide_and_change_members_and_can_go_back_until_all_are_upgraded()
    {
        var earlier = await EarlierVersion.WithLogRules6.BuildAsync();
        await using var cluster = new ProcessCluster("paxos.decisions.page-names = 4") { Program = earlier };
        await cluster.InitializeAsync();
        var names = new List<string>();
        await DecideAsync();

        await RestartAsync("a", NodeProcess.Built);
        await ReplaceAsync("b", NodeProcess.Built);
        await RestartAsync("a", earlier);
        await ReplaceAsync("c", earlier);
        await RestartAsync("a", NodeProcess.Built);
        Assert.DoesNotContain(cluster.Ids, id => File.Exists(Path.Combine(cluster.DataOf(id), "decisions.db")));

        var identity = Path.Combine(cluster.DataOf("b"), "identity");
        var oldIdentity = await File.ReadAllBytesAsync(identity);
        await cluster.KillAsync("c");
        cluster.Start("c");
        await cluster["a"].WaitForLineAsync("this node migrates its decisions");
        await RestartAsync("a", NodeProcess.Built);
        await cluster["b"].WaitForLineAsync("the migration has ended");
        await DecideAsync();

        await cluster.KillAsync("b");
        cluster.Program = earlier;
        cluster.Start("b");
        await cluster["b"].WaitForLineAsync("identity is damaged");
        await cluster["b"].DisposeAsync();
        // The error advises restoring the identity file. The old version must not vote even then.
        await File.WriteAllBytesAsync(identity, oldIdentity);
        cluster.Start("b");
        await cluster["b"].WaitForLineAsync("'store-epoch-opened' is unknown");
        await cluster["b"].DisposeAsync();
        cluster.Program = NodeProcess.Built;
        cluster.Start("b");
        await DecideAsync();
        await ReplaceAsync("c", NodeProcess.Built);
        foreach (var (id, name) in cluster.Ids.SelectMany(id => names.Select(name => (id, name))))
            Assert.Equal((HttpStatusCode.OK, name), await ProcessCluster.AnsweredAsync(() => cluster.DecideAsync(id, name, "other")));

        async Task RestartAsync(string id, string program)
        {
            await cluster.KillAsync(id);
            cluster.Program = program;
            cluster.Start(id);
            await DecideAsync();
        }

        async Task ReplaceAsync(string id, string program)
        {
            await cluster.KillAsync(id);
            Directory.Delete(cluster.DataOf(id), recursive: true);
            cluster.Program = program;
            cluster.Join(id);
            await cluster[id].WaitForLineAsync("joining: Waiting to be made a member");
            await ProcessCluster.ChangeMembersAsync(cluster.Endpoint("a"), "replace", id);
            await DecideAsync();
        }

        async Task DecideAsync()
        {
            await cluster.ReadyAsync(cluster.Ids);
            for (var i = 0; i < 15; i++)
            {
                var (id, name) = (cluster.Ids[i % 3], $"order-{names.Count}");
                Assert.Equal((HttpStatusCode.OK, name), await ProcessCluster.AnsweredAsync(() => cluster.DecideAsync(id, name, name)));
                names.Add(name);
            }
        }
    }
}
