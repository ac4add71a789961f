using System.Net;
using Paxos.Actors.Storage;

namespace Paxos.Node.Tests.Processes;

[Collection(OneClusterAtATime.Name)]
[Trait("Protocol", "paxos")]
[Trait("Tier", "nightly")]
public sealed class RetirementUpgradeTests
{
    private const string Swept = "The sweep of retired decisions has ended";
    private const int Orders = 20;

    // A sweep needs several steps for such values.
    private static readonly string Large = new('x', 30_000);

    [Fact]
    public async Task A_half_swept_store_of_format_2_opens_whole_and_both_versions_copy_its_range()
    {
        var release = await EarlierVersion.WithLogRules11.BuildAsync();
        await using var cluster = new ProcessCluster { Program = release };
        await cluster.InitializeAsync();
        await cluster.KillAsync("a", "c");
        // The trigger stops the sweep in a later step, as a crash would.
        Ask("CREATE TRIGGER halt BEFORE DELETE ON chosen WHEN old.position > 25 BEGIN SELECT RAISE(ABORT, 'sweep halted'); END");
        cluster.Start("a");
        await cluster.ReadyAsync("a", "b");
        for (var number = 0; number < Orders; number++)
        {
            foreach (var kind in (string[])["orders", "payments"])
                await ProcessCluster.AnsweredAsync(() => cluster.DecideAsync("a", $"{kind}/{number}", Large));
        }
        await Eventually.HoldsAsync(() => Task.FromResult(Rows() == 2 * Orders), () => "a has not stored all decisions");
        // The node takes the trigger's error for damage. It would rewrite the file without the trigger, and then finish the sweep.
        var blockedRewrite = Directory.CreateDirectory(Path.Combine(cluster.DataOf("a"), "decisions.db.new"));
        await ProcessCluster.RunAsync(cluster.Endpoint("b"), "retire", "orders/", "--force");
        await cluster["a"].WaitForLineAsync("sweep halted");
        await cluster.KillAsync("a", "b");
        blockedRewrite.Delete();
        Ask("DROP TRIGGER halt");
        Assert.InRange(Rows(), Orders + 1, (2 * Orders) - 1);

        // Only the upgraded node can tell the earlier version about the range.
        cluster.Start("c");
        cluster.Program = NodeProcess.Built;
        cluster.Start("a");
        await cluster["a"].WaitForLineAsync(Swept);
        await AssertWholeAsync("a", "c");

        await cluster.KillAsync("c");
        cluster.Start("b", "c");
        await cluster["a"].WaitForLineAsync("Group default uses log rules 12 ");
        await ProcessCluster.RunAsync(cluster.Endpoint("a"), "retire", "refunds/", "--force");
        await Eventually.HoldsAsync(
            () => Task.FromResult(Ask("SELECT name FROM sqlite_master WHERE name = 'retired'") is not null), () => "a has format 2");
        await cluster.KillAsync("a");
        cluster.Start("a");
        await AssertWholeAsync("a", "b", "c");
        Assert.Equal(Orders, Rows());

        object? Ask(string sql) =>
            SqliteFiles.With(Path.Combine(cluster.DataOf("a"), "decisions.db"), connection => SqliteFiles.Ask(connection, sql));

        long Rows() => (long)Ask("SELECT COUNT(*) FROM chosen")!;

        async Task AssertWholeAsync(params string[] nodes)
        {
            await cluster.ReadyAsync(nodes);
            foreach (var (node, number) in nodes.SelectMany(node => Enumerable.Range(0, Orders).Select(number => (node, number))))
            {
                var retired = await ProcessCluster.AnsweredAsync(() => cluster.DecideAsync(node, $"orders/{number}", "other"));
                var kept = await ProcessCluster.AnsweredAsync(() => cluster.DecideAsync(node, $"payments/{number}", "other"));
                Assert.Equal((HttpStatusCode.Gone, Large), (retired.Code, kept.Text));
            }
        }
    }
}
