using Paxos.Scenarios.Playback;

namespace Paxos.Protocol.Tests.Log;

public sealed class FirstRulesTests
{
    [Theory]
    [InlineData("paxos")]
    [InlineData("raft")]
    public void A_new_log_uses_the_oldest_rules_although_a_member_is_down(string protocol) => Play($"""
        log a b c protocol={protocol} first-rules=on sessions=off
        crash c
        hear
        stand a
        run
        submit a color=blue
        run
        expect chosen 2 use rules 14 + settings
        expect applied a b 3
        expect holds b color=blue
        """);

    // If a proposed the command in slot 3, b could fill slot 2 with a no-op, and keep that command.
    [Fact]
    public void A_command_waits_until_the_rules_are_chosen() => Play("""
        log a b c first-rules=on sessions=off
        stand a
        deliver Prepare a->*
        deliver Promise *->a
        deliver Accept(1) a->*
        deliver Accepted *->a
        drop Accept(2) a->*
        submit a color=blue
        deliver * a->c
        crash a
        hear
        stand b
        run
        expect chosen 2 no-op
        expect chosen 3 use rules 14 + settings
        expect lacks b color
        """);

    private static void Play(string steps)
    {
        var run = Scenario.Parse(steps, "first-rules.txt").Run();
        Assert.True(run.IsAsExpected, run.Course);
    }
}
