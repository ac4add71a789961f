using Paxos.Scenarios.Playback;
using Paxos.Scenarios.Rendering;

namespace Paxos.Verification.Tests.Animations;

public sealed class AnimationTests
{
    private const int Plenty = 5000;

    public static TheoryData<string> BuiltIn => [.. ScenarioLibrary.Names];

    /// <summary>A visitor who takes part in the middle of a scenario continues from such lines.</summary>
    [Theory]
    [MemberData(nameof(BuiltIn))]
    [Trait("Tier", "ci")]
    public void The_lines_of_all_frames_are_a_scenario_with_the_same_end(string name)
    {
        var scenario = ScenarioLibrary.Open(name)!;

        var animation = Animation.Of(scenario, Plenty, default);

        var again = Scenario.Parse(string.Join('\n', animation.Frames.Select(frame => frame.Line)), "frames.txt").Run();
        Assert.Equal(scenario.Run().End, again.End);
    }

    [Theory]
    [MemberData(nameof(BuiltIn))]
    public void Every_message_leaves_once_and_arrives_or_is_lost_at_most_once(string name)
    {
        var animation = Animation.Of(ScenarioLibrary.Open(name)!, Plenty, default);

        var sent = animation.Frames.SelectMany(frame => frame.Sent).Select(message => message.Id).ToList();
        var ended = animation.Frames.SelectMany(frame => frame.Arrived.Concat(frame.Lost)).ToList();
        Assert.Equal(Enumerable.Range(1, sent.Count), sent);
        Assert.Distinct(ended);
        Assert.Subset(sent.ToHashSet(), ended.ToHashSet());
        Assert.All(animation.Frames, frame => Assert.NotEmpty(frame.Sentences));
    }

    [Fact]
    public void The_second_proposer_says_why_it_gives_up_its_value()
    {
        var animation = Animation.Of(ScenarioLibrary.Open("05")!, Plenty, default);

        Assert.Contains(
            "b has promises from a majority (b and c). But c has already accepted blue, so blue may be chosen already. "
            + "Therefore b must propose blue, and gives up its own value, green.",
            animation.Frames.SelectMany(frame => frame.Sentences));
        Assert.Equal("blue", animation.Frames[^1].Chosen?.Value);
    }

    [Fact]
    public void An_acceptor_says_why_it_refuses()
    {
        var animation = Animation.Of(ScenarioLibrary.Open("06")!, Plenty, default);

        Assert.Contains(
            "a, b and c refuse ballot 1.a, because of an earlier promise to the higher ballot 1.b.",
            animation.Frames.SelectMany(frame => frame.Sentences));
    }

    [Fact]
    public void A_majority_of_the_disks_decides_before_any_node_knows_it()
    {
        var animation = Animation.Of(ScenarioLibrary.Open("01")!, Plenty, default);

        var decided = animation.Frames.First(frame => frame.Chosen is not null);
        Assert.Equal("deliver Accept a->*", decided.Line);
        Assert.All(decided.Nodes, node => Assert.DoesNotContain(node.Disk, fact => fact.Name == "learned"));
    }

    [Fact]
    public void If_a_visitor_drops_the_report_another_value_is_chosen()
    {
        const string begin = "nodes a b c\ndecide a blue\nwait\nwait\ndeliver Accept a->c\ncrash a\ndecide b green\n";

        var adopted = Play(begin + Waits(6));
        var free = Play(begin + "crash c\ndrop Accept a->*\nrestart a\n" + Waits(8));

        Assert.Equal("blue", adopted.Frames[^1].Chosen?.Value);
        Assert.Equal("green", free.Frames[^1].Chosen?.Value);
    }

    [Fact]
    public void A_step_without_effect_is_a_frame_that_says_so()
    {
        var animation = Play("nodes a b c\ncrash b\ncrash b\ndecide a blue");

        Assert.Equal(["Nothing happens: it is down already."], animation.Frames[2].Sentences);
        Assert.Equal(3, animation.Frames[3].Sent.Count);
    }

    [Theory]
    [InlineData("", 2)]
    [InlineData(" 1", 2)]
    [InlineData(" 2", 4)]
    public void A_number_selects_one_of_two_equal_messages(string number, int lost)
    {
        var animation = Play($"nodes a b c\ndecide a blue\nduplicate Prepare a->b\ndrop Prepare(1.a) a->b{number}");

        Assert.Equal([lost], animation.Frames[^1].Lost);
    }

    [Theory]
    [InlineData("nodes a b c")]
    [InlineData("nodes a b c\ndecide a blue\ncrash a")]
    [InlineData("log a b c")]
    [InlineData("log a b c protocol=raft\nstand a\nwait\ncrash a\ncrash b\ncrash c")]
    [InlineData("founders a b c")]
    public void A_visitors_run_has_a_result_at_any_moment(string text)
    {
        var animation = Animation.OfVisitor(Scenario.Parse(text, "file.txt"), Plenty, default);

        Assert.Matches(@"^The result: \w", animation.Result);
    }

    [Fact]
    public void A_run_without_end_is_stopped()
    {
        var doubling = string.Concat(Enumerable.Repeat("duplicate * *->*\n", 30));

        var refused = Assert.Throws<ScenarioException>(() => Play("nodes a b c\ndecide a blue\n" + doubling));

        Assert.Contains($"the nodes have sent more than {Plenty} messages", refused.Message);
    }

    private static string Waits(int count) => string.Concat(Enumerable.Repeat("wait\n", count));

    private static Animation Play(string text) => Animation.Of(Scenario.Parse(text, "file.txt"), Plenty, default);
}
