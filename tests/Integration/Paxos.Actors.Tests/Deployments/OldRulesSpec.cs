using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Actors.Registers;
using Paxos.Protocol.Log;
using Paxos.Protocol.Registers;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Deployments;

/// <summary>A log with entries under old rules gets today's rules before any command. A node that lacks them is ignored.</summary>
public sealed class OldRulesSpec
{
    // Under these rules, a replica rejects an update with an idempotency key.
    private const ulong OldRules = 13;

    private const string Refusal = "Node c supports only log rules 13, and this node needs 14";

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
        Assert.Contains("Start that node with 0.6.0", Assert.Single(cluster.Lines("a", Refusal)), StringComparison.Ordinal);
        await cluster.DeployAsync("c", PaxosSetup.Empty);
        await cluster.ReadyAsync();
        Assert.Equal(["new", "old"], (await cluster["c"].Registers.RangeAsync("")).Items.Select(item => item.Key));
    });

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    public Task A_node_sends_no_command_while_an_older_leader_keeps_old_rules(string protocol) => VirtualTime.RunAsync(async () =>
    {
        // The leader of the previous release does not raise the rules while e is down.
        var previous = PaxosSetup.Empty.WithOldestRules(OldRules);
        await using var cluster = Simulated.Create(protocol, nodes: 5);
        await cluster.FormWithRulesAsync(OldRules);
        var version = (await cluster["a"].Registers.WriteAsync("lamp", Blue)).Version;
        await cluster.CrashAsync("e");
        foreach (var name in cluster.Up.ToList())
            await cluster.DeployAsync(name, previous);
        await cluster.ReadyAsync(except: "e");
        var upgraded = await cluster.LeaderAsync(except: "e") == "a" ? "b" : "a";
        await cluster.DeployAsync(upgraded, PaxosSetup.Empty);
        var node = cluster[upgraded];
        await cluster.UntilAsync(() => node.Logs.Membership.Board.Rules == OldRules, "the node has replayed its log");
        var app = cluster.StartApp();

        foreach (var paxos in (IPaxos[])[node, app])
        {
            var refused = await Assert.ThrowsAsync<NotAppliedException>(() => UpdateAsync(paxos, "x"));
            Assert.Contains("has log rules 13, and this node sends no command before rules 14", refused.Message, StringComparison.Ordinal);
        }

        Assert.False(node.Status.IsReady);
        Assert.Equal(version, (await node.Registers.ReadAsync("lamp"))!.Version);
        var waiting = UpdateAsync(node, "red");
        await cluster.DeployAsync("e", previous);
        Assert.Equal("red", (await waiting).Value);
        await cluster.ReadyAsync();

        static Task<Versioned<string>> UpdateAsync(IPaxos paxos, string color) =>
            paxos.Register<string>("lamp").UpdateAsync(_ => color, new() { IdempotencyKey = color });
    });

    [Theory]
    [InlineData(LogRules.Oldest)]
    [InlineData(LogRules.Newest)]
    public Task A_command_that_needs_newer_rules_is_proposed_only_under_them(ulong newest) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync($"paxos.log.newest-rules = {newest}");
        var calls = new LogCalls(cluster["b"].Logs.Membership, cluster["b"].Settings);
        var put = new RegisterCommand.Put("lamp", new(Blue)).Encode();

        var failure = await Record.ExceptionAsync(() => calls.ApplyAsync(put, null, default, new() { NeededRules = LogRules.Newest }));

        if (newest == LogRules.Newest)
            Assert.Null(failure);
        else
            Assert.Contains("needs log rules 15", Assert.IsType<NotAppliedException>(failure).Message, StringComparison.Ordinal);
        Assert.Equal(failure is null, await cluster["a"].Registers.ReadAsync("lamp") is not null);
    });

    [Fact]
    public Task A_member_that_comes_back_with_old_rules_has_no_vote() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        await cluster.DeployAsync("c", PaxosSetup.Empty.WithRulesCap(OldRules));
        await cluster.UntilAsync(() => cluster.Lines("a", Refusal).Count > 0, "a refuses c");
        await Eventually.SucceedsAsync(() => cluster["a"].Registers.WriteAsync("lamp", Blue));

        await cluster.CrashAsync("b");

        await Assert.ThrowsAnyAsync<PaxosException>(() => cluster["a"].Registers.WriteAsync("lamp", Blue));
        await cluster.DeployAsync("c", PaxosSetup.Empty);
        await Eventually.SucceedsAsync(() => cluster["a"].Registers.WriteAsync("lamp", Blue));
    });
}
