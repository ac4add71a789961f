using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Deployments;

/// <summary>A log with entries under old rules gets today's rules before any command. A node that lacks them is ignored.</summary>
public sealed class OldRulesSpec
{
    // Under these rules, a replica skips the numbered writes of clients.
    private const ulong OldRules = 9;

    private const string Refusal = "Node c supports only log rules 9, and this node needs 13";

    private static readonly byte[] Blue = "blue"u8.ToArray();

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    public Task A_majority_serves_without_a_member_that_is_too_old(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(protocol);
        await cluster.FormWithRulesAsync(OldRules);
        await cluster["a"].Registers.WriteAsync("old", Blue);
        await cluster.CrashAsync("b");
        await cluster.DeployAsync("a", PaxosSetup.Empty);
        await cluster.DeployAsync("b", PaxosSetup.Empty);
        await cluster.UntilAsync(() => cluster["a"].Status.IsReady && cluster["b"].Status.IsReady, "the upgraded nodes are ready");

        Assert.True((await cluster.StartApp().Registers.WriteAsync("new", Blue)).Created);

        Assert.Equal(LogRules.Oldest, cluster["a"].Logs.Membership.Board.Rules);
        Assert.Contains("remove it, and restart the node", Assert.Single(cluster.Lines("a", Refusal)), StringComparison.Ordinal);
        await cluster.DeployAsync("c", PaxosSetup.Empty);
        await cluster.ReadyAsync();
        Assert.Equal(["new", "old"], (await cluster["c"].Registers.RangeAsync("")).Items.Select(item => item.Key));
    });

    [Fact]
    public Task A_member_that_comes_back_with_old_rules_has_no_vote() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await cluster.DeployAsync("c", PaxosSetup.Empty.WithRulesCap(OldRules));
        await cluster.UntilAsync(() => cluster.Lines("a", Refusal).Count > 0, "a refuses c");
        await Eventually.SucceedsAsync(() => cluster["a"].Registers.WriteAsync("lamp", Blue));

        await cluster.CrashAsync("b");

        await Assert.ThrowsAnyAsync<Exceptions.PaxosException>(() => cluster["a"].Registers.WriteAsync("lamp", Blue));
        await cluster.DeployAsync("c", PaxosSetup.Empty);
        await Eventually.SucceedsAsync(() => cluster["a"].Registers.WriteAsync("lamp", Blue));
    });
}
