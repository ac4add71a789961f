using Paxos.Scenarios.Playback;

namespace Paxos.Verification.Tests.Scenarios;

/// <summary>With <c>wait</c> alone, a scenario goes on as in production.</summary>
public sealed class WaitTests
{
    [Fact]
    public void One_decision_is_made()
    {
        var run = Play("nodes a b c\ndecide a blue\n" + Waits(5));

        Assert.All(run.End, line => Assert.Contains("knows blue", line));
    }

    [Fact]
    public void Two_proposers_agree_in_the_end()
    {
        var run = Observe("nodes a b c\ndecide a blue\ndecide b green\n" + Waits(12));

        Assert.Single(run.End.Select(line => line.Split("knows ")[1].Split(';')[0]).Distinct());
    }

    [Theory]
    [InlineData("paxos")]
    [InlineData("raft")]
    public void A_log_gets_a_leader_and_another_one_after_a_crash(string protocol)
    {
        var run = Observe($"log a b c protocol={protocol} sessions=off\n{Waits(8)}expect leader a\nsubmit b color=blue\n{Waits(6)}"
            + $"expect holds c color=blue\ncrash a\n{Waits(12)}expect leader b\nsubmit c color=red\n{Waits(6)}expect holds b color=red");

        Assert.DoesNotContain("it is not so", run.Course);
        Assert.Null(run.Broken);
    }

    [Fact]
    public void A_delayed_message_arrives_only_when_it_is_delivered()
    {
        const string begin = "nodes a b c\ndecide a blue\ndelay Prepare a->b\nwait\n";

        Assert.Contains("in flight: Prepare(1.a) a->b", Play(begin).End[^1]);
        Assert.Contains("b: acceptor promised 1.a", Play(begin + "deliver Prepare a->b").End);
        Assert.Contains("nothing in flight matches", Refuse("nodes a b c\ndecide a blue\ndelay Prepare b->a"));
    }

    [Fact]
    public void Pending_writes_become_durable()
    {
        var run = Play("nodes a b c\nslow b.acceptor\ndecide a blue\nwait\ndeliver Promise *->a\ndrop Accept *->*\nwait");

        Assert.Contains("b.acceptor: Promised(1.a) is durable; send Promise(1.a) to a", run.Course);
    }

    [Theory]
    [InlineData("nodes a b c")]
    [InlineData("log a b c protocol=raft\nstand a\nrun")]
    public void If_nothing_can_happen_any_more_it_is_an_error(string begin) =>
        Assert.Contains("nobody waits for anything", Refuse($"{begin}\nwait"));

    [Fact]
    public void A_command_in_a_message_has_a_number_and_no_comment()
    {
        const string message = "AppendEntries(1, after 1 in term 1, #1 x=1 in term 1, committed 1) a->b";

        var run = Play($"log a b c protocol=raft sessions=off\nstand a\nrun\nsubmit a x=1\ndeliver {message} # a comment");

        Assert.Equal($"deliver {message}", run.Steps[^1].Step.Text);
        Assert.Equal(["a comment"], run.Steps[^1].Step.Comments);
    }

    private static string Waits(int count) => string.Concat(Enumerable.Repeat("wait\n", count));

    private static ScenarioRun Play(string text) => Scenario.Parse(text, "file.txt").Run();

    private static ScenarioRun Observe(string text) => Scenario.Parse(text, "file.txt").Observe();

    private static string Refuse(string text) => Assert.Throws<ScenarioException>(() => Play(text)).Message;
}
