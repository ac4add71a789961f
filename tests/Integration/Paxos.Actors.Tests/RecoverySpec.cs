using Microsoft.Data.Sqlite;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Offline;
using Paxos.Actors.Registers;
using Paxos.Protocol;
using Paxos.Protocol.MultiPaxos;

namespace Paxos.Actors.Tests;

/// <summary>A new cluster begins with the data of one node (<see cref="ClusterRecovery"/>).</summary>
[Trait("Journal", "file")]
[Trait("Tier", "ci")]
public sealed class RecoverySpec
{
    // The newest snapshot lacks some of the entries.
    private const string Snapshots = """
        paxos.leases = on
        paxos.log { snapshot-every-slots = 20, retain-slots = 5 }
        """;

    private const string Joins = "paxos.bootstrap = off\npaxos.join = on\n";

    private static readonly PaxosSetup Setup = PaxosSetup.Empty.WithMachine("sum", () => new Sum());

    public static readonly TheoryData<string, string[]> Clusters = new()
    {
        { "paxos.protocol = paxos", ["a", "b", "c"] },
        { "paxos.protocol = raft", ["a", "b", "c", "d", "e"] },
    };

    [Theory]
    [MemberData(nameof(Clusters))]
    public async Task One_node_is_enough_for_a_new_cluster_with_everything_that_it_had(string protocol, string[] ids)
    {
        var settings = $"{protocol}\n{Snapshots}";
        await using var old = await Cluster.StartedAsync(Setup, settings, ids);
        var survivor = old.Others(old.Leader)[0];
        for (var i = 0; i < 50; i++)
        {
            await Task.WhenAll(
                old[ids[i % ids.Length]].Register<int>($"number/{i % 17}").WriteAsync(i),
                old[ids[i % ids.Length]].StateMachine<int, int>("sum").ApplyAsync(1));
        }
        for (var i = 0; i < 5; i++)
            await old["a"].DecideAsync($"decision/{i}", $"{i}");
        var before = await old["a"].Registers.RangeAsync("");
        await UntilReceivedAsync(old, survivor, decisions: 5);
        await Task.WhenAll(ids.Select(old.StopAsync));

        await using var recovered = new Cluster(Setup, settings, ids);
        var had = await ClusterRecovery.RunAsync(old.DataOf(survivor), recovered.DataOf(survivor));
        Assert.Equal(["default", "paxos-leases", "sum"], had.Logs.Select(log => log.Group.ToString()));
        Assert.Equal((5, 0), (had.Decisions!.Values.Count, had.Problems.Count));
        Assert.True(had.HasAllDecisions);
        recovered.Start(survivor);
        await recovered[survivor].ReadyAsync();

        // The versions are those that clients have seen, and no client sees one again.
        var after = await recovered[survivor].Registers.RangeAsync("");
        Assert.Equal(before.Items.Select(Describe), after.Items.Select(Describe));
        var written = await recovered[survivor].Register<int>("number/0").WriteAsync(0);
        Assert.True(written.Version > Succession.Gap);
        Assert.Equal(51, await recovered[survivor].StateMachine<int, int>("sum").ApplyAsync(1));
        for (var i = 0; i < 5; i++)
            Assert.Equal($"{i}", await recovered[survivor].DecideAsync($"decision/{i}", "other"));

        // The new cluster can grow, and then lose its first node.
        var added = recovered.Others(survivor)[..2];
        foreach (var node in added)
        {
            recovered.Start(node, Joins);
            await AddAsync(recovered, survivor, node);
        }
        await Eventually.HoldsAsync(
            () => recovered.Up.All(node => recovered[node].Status.Groups.All(group => group.Voters.Count == 3)), () => recovered[added[1]].Status.ToString());
        await recovered.RunningAsync();
        await recovered.StopAsync(survivor);
        await Eventually.HoldsAsync(() => recovered[added[0]].Status.IsReady, () => recovered[added[0]].Status.ToString());
        Assert.Equal(52, await Eventually.SucceedsAsync(() => recovered[added[0]].StateMachine<int, int>("sum").ApplyAsync(1, "once")));
        Assert.Equal("4", await recovered[added[1]].DecideAsync("decision/4", "other"));
    }

    [Fact]
    [Trait("Protocol", "paxos")]
    public async Task A_write_that_was_acknowledged_is_there_although_the_node_did_not_hear_that_it_was_chosen()
    {
        await using var old = await Cluster.LedAsync();
        var leader = old.Leader;
        var (survivor, away) = (old.Others(leader)[0], old.Others(leader)[1]);
        await old[leader].Register<string>("color").WriteAsync("red");
        await UntilReceivedAsync(old, survivor, decisions: 0);
        old.Network.Isolate(away);
        var unheard = old.Network.Lose<Chosen>(from: leader, to: survivor);
        await old[leader].Register<string>("color").WriteAsync("blue");
        await unheard.FiredAsync();
        await Task.WhenAll(old.Up.Select(old.StopAsync));

        await using var recovered = new Cluster();
        await ClusterRecovery.RunAsync(old.DataOf(survivor), recovered.DataOf("a"), new NodeId("a"));
        recovered.Start("a");
        await recovered["a"].ReadyAsync();
        Assert.Equal("blue", (await recovered["a"].Register<string>("color").ReadAsync())!.Value);
    }

    [Fact]
    public async Task The_directory_of_a_running_node_is_refused_and_so_is_a_new_directory_with_data()
    {
        await using var cluster = await Cluster.LedAsync("", "a");
        var inUse = await Assert.ThrowsAsync<PaxosConfigurationException>(() => ClusterRecovery.RunAsync(cluster.DataOf("a"), cluster.DataOf("new")));
        Assert.Contains("in use", inUse.Message, StringComparison.Ordinal);
        await cluster.StopAsync("a");
        var inside = await Assert.ThrowsAsync<IOException>(
            () => ClusterRecovery.RunAsync(cluster.DataOf("a"), Path.Combine(cluster.DataOf("a"), "new")));
        Assert.Contains("must stay as it is", inside.Message, StringComparison.Ordinal);
        Directory.CreateDirectory(cluster.DataOf("other"));
        await File.WriteAllTextAsync(Path.Combine(cluster.DataOf("other"), "notes"), "");
        var used = await Assert.ThrowsAsync<IOException>(() => ClusterRecovery.RunAsync(cluster.DataOf("a"), cluster.DataOf("other")));
        Assert.Contains("is not empty", used.Message, StringComparison.Ordinal);
        Assert.False(Directory.Exists(cluster.DataOf("new")));
    }

    private static string Describe(RegisterItem item) => $"{item.Key} {item.Version} {Convert.ToHexString(item.Value.Span)}";

    // The node has received all writes and decisions. It may not have heard that they are chosen.
    private static async Task UntilReceivedAsync(Cluster cluster, string node, int decisions)
    {
        await Eventually.HoldsAsync(
            () => cluster[node].Status.Groups.Zip(cluster[cluster.Leader].Status.Groups).All(pair => pair.Item1.Applied >= pair.Item2.Chosen),
            () => cluster[node].Status.ToString());
        await Eventually.HoldsAsync(() => DecisionsOf(cluster, node) == decisions, () => $"{node} has {DecisionsOf(cluster, node)} decisions");
    }

    private static long DecisionsOf(Cluster cluster, string node)
    {
        using var connection = new SqliteConnection($"Data Source={Path.Combine(cluster.DataOf(node), "journal.db")};Pooling=False");
        connection.Open();
        using var command = connection.CreateCommand();
        command.CommandText = "SELECT COUNT(DISTINCT persistence_id) FROM journal WHERE persistence_id LIKE '%/acceptor/%' AND manifest LIKE 'event/value-%'";
        return (long)command.ExecuteScalar()!;
    }

    // The first node must have heard of the new one.
    private static Task AddAsync(Cluster cluster, string first, string node) => Eventually.HoldsAsync(
        async () =>
        {
            try
            {
                await cluster[first].Members.AddAsync(new NodeId(node));
            }
            catch (MembershipRefusedException)
            {
                return false;
            }
            return true;
        },
        () => $"{node} is not a member");
}
