using Paxos.Protocol.MultiPaxos;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

[Trait("Tier", "ci")]
public sealed class JournalChangeSpec
{
    [Fact]
    public Task A_node_goes_from_one_journal_to_the_other_and_back_with_all_that_it_promised() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(Simulated.OnSqlJournal);
        Assert.Equal("blue", await cluster["a"].DecideAsync("color", "blue"));
        await cluster["a"].Register<int>("count").WriteAsync(1);
        var began = new List<string?> { cluster["c"].Settings.JournalPlugin };
        foreach (var (journal, count) in new[] { ("paxos.journal-plugin = \"paxos.sqlite-journal\"", 2), ("", 3) })
        {
            foreach (var node in cluster.Up)
            {
                await cluster.CrashAsync(node);
                cluster.Start(node, journal);
                await cluster.ReadyAsync();
                Assert.Equal("blue", await cluster[node].DecideAsync("color", "red"));
            }
            began.Add(cluster["c"].Settings.JournalPlugin);
            Assert.Equal(count - 1, (await cluster["b"].Register<int>("count").ReadAsync())!.Value);
            await cluster["b"].Register<int>("count").WriteAsync(count);
        }
        Assert.Equal(["paxos.journal", "paxos.sqlite-journal", "paxos.journal"], began);
        Assert.Equal(3, (await cluster["c"].Register<int>("count").ReadAsync())!.Value);
    });

    [Theory]
    [Trait("Protocol", "paxos")]
    [MemberData(nameof(Simulated.SqlJournals), MemberType = typeof(Simulated))]
    public Task A_node_whose_file_refuses_what_it_writes_accepts_nothing_and_comes_back(string journal) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(journal);
        var leader = await cluster.LeaderAsync();
        var (failing, other) = (cluster.Others(leader)[0], cluster.Others(leader)[1]);
        await cluster[leader].Register<string>("color").WriteAsync("blue");
        await Eventually.HoldsAsync(() => Applied(failing) == Applied(leader), () => "the node did not apply the first write");
        cluster.RunSql(failing, "CREATE TRIGGER refuse BEFORE INSERT ON journal BEGIN SELECT RAISE(ABORT, 'refused'); END");
        var accepted = cluster.Network.Watch<Accepted>(from: failing);
        await cluster[leader].Register<string>("color").WriteAsync("red");
        await Eventually.HoldsAsync(
            () => cluster[failing].Status is { IsReady: false } status && status.Groups[0].Reason?.Contains("could not be written", StringComparison.Ordinal) == true,
            () => cluster[failing].Status.ToString());
        Assert.Equal(0, accepted.Fired);
        cluster.RunSql(failing, "DROP TRIGGER refuse");
        await cluster[failing].ReadyAsync();
        await cluster.CrashAsync(other);
        // Now the failing node is needed for a quorum.
        await cluster[leader].Register<string>("color").WriteAsync("green");
        Assert.Equal("green", (await cluster[failing].Register<string>("color").ReadAsync())!.Value);
        Assert.True(accepted.Fired > 0);

        ulong Applied(string node) => cluster[node].Status.Groups[0].Applied;
    });
}
