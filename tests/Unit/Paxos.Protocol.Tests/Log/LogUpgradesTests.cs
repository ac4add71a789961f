using System.Collections.Immutable;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Tests.Log;

public sealed class LogUpgradesTests
{
    private const ulong NextRules = LogRules.Newest + 1;

    [Theory]
    [InlineData(null, false)]
    [InlineData(LogRules.Newest, false)]
    [InlineData(NextRules, true)]
    public void A_leader_uses_newer_rules_only_when_every_member_supports_them(ulong? rulesOfLearner, bool usesThem)
    {
        var (leader, learner) = (new NodeId("a"), new NodeId("b"));
        var heard = ImmutableSortedDictionary<NodeId, Pong>.Empty;
        if (rulesOfLearner is { } rules)
            heard = heard.Add(learner, new Pong(1, 1, 1, default, default, Rules: rules));
        var group = new GroupView(leader, new Configuration(1, [new Member(leader, default)], [new Member(learner, default)]))
        {
            Connectivity = new Connectivity(heard) { Rules = NextRules },
        };

        var commands = new LogUpgrades(group, LogOptions.Default, new Applied(1, 0, LogRules.Newest)).Take();

        Assert.Equal(usesThem, commands.Contains(new Command.UseRules(NextRules)));
    }
}
