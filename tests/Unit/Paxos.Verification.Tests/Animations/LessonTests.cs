using Paxos.Scenarios.Playback;
using Paxos.Scenarios.Rendering;

namespace Paxos.Verification.Tests.Animations;

/// <summary>The texts that the web UI shows for the built-in scenarios.</summary>
public sealed class LessonTests
{
    public static TheoryData<string> BuiltIn => [.. ScenarioLibrary.Names];

    [Theory]
    [MemberData(nameof(BuiltIn))]
    [Trait("Tier", "ci")]
    public void A_lesson_has_whole_sentences_and_ends_with_the_result_that_its_pictures_show(string name)
    {
        var scenario = ScenarioLibrary.Open(name)!;

        var lesson = Animation.OfLesson(scenario, 5000, default);

        Assert.Matches("""[.?!]["')]?\s*$""", string.Join(' ', lesson.Introduction));
        Assert.DoesNotContain(lesson.Introduction, line => line.Contains("Source:", StringComparison.Ordinal));
        var texts = lesson.Frames.SelectMany(frame => frame.Sentences.Append(string.Join(' ', frame.Comments))).Where(text => text != "");
        Assert.All(texts, text => Assert.Matches("""[.?!]["')]?$""", text));
        Assert.All(texts, text => Assert.DoesNotMatch(@"\bha(s|ve) (votes|promises|accepts) (for|it)\b", text));
        Assert.All(scenario.Steps.SelectMany(step => step.Comments), comment => Assert.Contains(comment, string.Join(' ', texts)));

        var last = lesson.Frames.Last(frame => !frame.IsIdle);
        var result = last.Sentences[^1];
        var nodes = lesson.Frames.SelectMany(frame => frame.Nodes).GroupBy(node => node.Id, (_, pictures) => pictures.Last()).ToList();
        var leaders = nodes.Where(node => node.Standing == "leads").Select(node => node.Id).ToList();
        var expected = (lesson.Protocol, leaders) switch
        {
            (null, _) => $"{last.Chosen?.Value ?? "no value"} is chosen.",
            (_, []) => "no node leads.",
            (_, [var leader]) => $"{leader} leads.",
            _ => $"{string.Join(" and ", leaders)} each believe",
        };
        Assert.StartsWith($"The result: {expected}", result);
        Assert.Equal(nodes.Exists(node => !node.IsUp), result.EndsWith(" down.", StringComparison.Ordinal));
        Assert.DoesNotContain(last.Sentences, sentence => sentence.Contains("needs more", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("05", "The result: blue is chosen. a is down.")]
    [InlineData("41", "The result: S2 leads. S1, S2, S3, S4 and S5 have applied slot 1.")]
    public void The_result_names_the_state_of_all_nodes(string name, string result) =>
        Assert.Equal(result, Animation.OfLesson(ScenarioLibrary.Open(name)!, 5000, default).Frames[^1].Sentences[^1]);

    [Fact]
    public void An_introduction_leaves_out_all_lines_of_its_source()
    {
        var scenario = Scenario.Parse("# Title\n# One.\n# Source: a paper, and the\n# rest of its name.\nnodes a b c", "file.txt");

        Assert.Equal(["One."], Animation.OfLesson(scenario, 5000, default).Introduction);
    }

    [Fact]
    public void Only_a_candidate_is_said_to_wait_for_answers()
    {
        var sentences = Animation.OfLesson(ScenarioLibrary.Open("41")!, 5000, default).Frames.SelectMany(frame => frame.Sentences);

        Assert.Equal(
            ["S2 notes the PreVoted from S1, but cannot lead yet.", "S2 notes the Voted from S1, but cannot lead yet."],
            sentences.Where(sentence => sentence.Contains("cannot lead", StringComparison.Ordinal)));
    }
}
