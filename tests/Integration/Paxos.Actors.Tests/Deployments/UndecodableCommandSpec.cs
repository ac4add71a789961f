using System.Text.RegularExpressions;
using Paxos.Actors.Exceptions;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Deployments;

public sealed class UndecodableCommandSpec
{
    private static readonly Release Old = new() { CannotDecode = "new" };
    private static readonly Release New = new();

    [Theory]
    [InlineData("paxos", true)]
    public Task Old_nodes_stop_before_a_new_command_and_apply_it_after_their_upgrade(string protocol, bool hasOldLeader) =>
        VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(
            $"paxos.protocol = {protocol}\npaxos.election.spread-leaders = off", setup: (hasOldLeader ? Old : New).Setup);
        await cluster.ShopAt("a").ApplyAsync("tea");
        var leader = await cluster.LeaderAsync(group: Shop.Name);
        var upgraded = hasOldLeader ? cluster.Others(leader)[0] : leader;
        await (hasOldLeader ? cluster.RollAsync(New, nodes: upgraded) : cluster.RollAsync(Old, nodes: [.. cluster.Others(leader)]));
        Assert.Equal(leader, await cluster.LeaderAsync(group: Shop.Name));

        Assert.Equal("new cup", await cluster.ShopAt(upgraded).ApplyAsync("new cup"));
        foreach (var node in cluster.Others(upgraded))
        {
            var reason = await cluster.StoppedAsync(node);
            Assert.Matches(@"cannot decode a command in slot \d+ of group shop: System.FormatException: 'new cup'\?is unknown", reason);
            Assert.Single(cluster.Lines(node, "cannot decode"));
            await Assert.ThrowsAsync<NotAppliedException>(
                () => cluster.ShopAt(node).QueryAsync((Shop shop) => 0, Registers.Consistency.Local));
        }
        // The stopped nodes still vote.
        await Eventually.SucceedsAsync(() => cluster.ShopAt(upgraded).ApplyAsync("pot", "key"));

        await cluster.RollAsync(New, nodes: [.. cluster.Others(upgraded)]);
        foreach (var node in cluster.Names)
            Assert.Equal("tea, new cup, pot", await cluster.ItemsAsync(node));
    });

    [Theory]
    [InlineData("paxos", false)]
    [InlineData("raft", true)]
    [InlineData("raft", false)]
    [Trait("Tier", "ci")]
    public Task Old_nodes_stop_before_a_new_command_and_apply_it_after_their_upgrade_in_more_cases(string protocol, bool hasOldLeader) =>
        Old_nodes_stop_before_a_new_command_and_apply_it_after_their_upgrade(protocol, hasOldLeader);

    [Fact]
    public Task Under_older_log_rules_the_command_fails_as_it_always_did_also_in_a_later_replay() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create(nodes: 1, setup: New.Setup);
        cluster.ComparesReplicas = false;
        await cluster.FormWithRulesAsync(9, New.Setup);
        await cluster.ShopAt("a").ApplyAsync("new cup");
        await cluster.ShopAt("a").ApplyAsync("tea");

        // The release that has written these entries kept no record of their results.
        await cluster.ForgetResultsAsync();
        foreach (var node in cluster.Names)
            await cluster.DeployAsync(node, Old.Setup);
        await cluster.UntilAsync(
            () => cluster.Lines("a", $"Group shop uses log rules {Protocol.Log.LogRules.Newest}").Count > 0, "the rules rise");
        await cluster.CrashIntoAsync(Old);
        Assert.Equal("tea", await cluster.ItemsAsync("a"));
    });

    [Theory]
    [MemberData(nameof(Simulated.Protocols), MemberType = typeof(Simulated))]
    [Trait("Tier", "ci")]
    public Task The_last_resort_loses_the_command_for_good(string protocol) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(protocol, setup: New.Setup);
        cluster.ComparesReplicas = false;
        foreach (var command in (string[])["tea", "new cup", "pot", "new mug"])
            await cluster.ShopAt("a").ApplyAsync(command);
        await cluster.AllAppliedAsync();
        await cluster.ForgetResultsAsync();
        await DeployOldAsync("");

        // Each advice names one command. The first one does not cover the second.
        await DeployOldAsync(await AdvisedSettingAsync());
        var last = await AdvisedSettingAsync();
        await DeployOldAsync(last);
        await cluster.ReadyAsync();
        Assert.Equal("tea, pot", await cluster.ItemsAsync("b"));
        Assert.NotEmpty(cluster.Lines("b", "is lost, because paxos.log.skip-undecodable skips it. System.FormatException: 'new mug'"));

        // Neither a replay nor a new member with the missing code applies them.
        var covered = $"a snapshot covers the skipped commands up to slot {Regex.Match(last, @"\d+").Value}.";
        await cluster.UntilAsync(() => cluster.Names.All(node => cluster.Lines(node, covered).Count > 0), "the logs are compacted");
        await cluster.RollAsync(New);
        await cluster.RestartAsync("c", withJournal: false);
        await Eventually.SucceedsAsync(async () => await cluster["a"].Members.ReplaceAsync("c"));
        foreach (var node in cluster.Names)
            Assert.Equal("tea, pot", await cluster.ItemsAsync(node));

        async Task DeployOldAsync(string more)
        {
            foreach (var node in cluster.Names)
                await cluster.DeployAsync(node, Old.Setup, more);
        }

        async Task<string> AdvisedSettingAsync() =>
            Regex.Match(await cluster.StoppedAsync("a"), @"paxos\.log\.skip-undecodable = \[""shop:\d+""\]").Value;
    });

    [Theory]
    [InlineData("shop")]
    [InlineData("shop:")]
    [InlineData("shop:-1")]
    [InlineData(":12")]
    [InlineData("shop:1:2")]
    public Task A_malformed_last_resort_stops_the_start(string item) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create($"paxos.log.skip-undecodable = [\"{item}\"]", nodes: 1);
        var refused = Assert.Throws<PaxosConfigurationException>(() => cluster.Start("a"));
        Assert.Contains($"paxos.log.skip-undecodable has '{item}'", refused.Message, StringComparison.Ordinal);
    });
}
