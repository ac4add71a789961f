using System.Text.RegularExpressions;

namespace Paxos.Conventions.Tests;

/// <summary>Each fact on a board has one writer. A simulation cannot find a second one, because virtual time has one thread.</summary>
public sealed partial class BoardTests
{
    private static readonly Dictionary<string, string> Sources = Directory
        .EnumerateFiles(Path.Combine(Repository.Root, "src/Paxos.Actors"), "*.cs", SearchOption.AllDirectories)
        .Where(file => !Path.GetRelativePath(Repository.Root, file).Split(Path.DirectorySeparatorChar).Any(part => part is "bin" or "obj"))
        .ToDictionary(file => file, File.ReadAllText);

    public static TheoryData<string> Boards => ["StatusBoard", "PeerBoard", "LogBoard", "DecisionBoard"];

    [Theory]
    [MemberData(nameof(Boards))]
    public void Each_fact_is_published_from_one_file(string board)
    {
        var methods = PublishMethod().Matches(SourceOf(board)).Select(match => match.Groups[1].Value).ToList();
        Assert.NotEmpty(methods);
        Assert.All(methods, method => Assert.Single(
            from file in Sources
            where file.Value.Contains($".{method}(", StringComparison.Ordinal)
            select Path.GetFileName(file.Key)));
    }

    [Theory]
    [MemberData(nameof(Boards))]
    public void A_board_has_no_other_way_to_change_a_fact(string board) =>
        Assert.Empty(OtherWriter().Matches(SourceOf(board)).Select(match => match.Value));

    [Theory]
    [MemberData(nameof(Boards))]
    public void No_fact_of_a_board_depends_on_what_is_only_reported(string board) =>
        Assert.DoesNotContain("Reported.", SourceOf(board), StringComparison.Ordinal);

    private static string SourceOf(string board) => Sources.Single(file => Path.GetFileName(file.Key) == $"{board}.cs").Value;

    [GeneratedRegex(@"public \w+ (Publish\w+)\(")]
    private static partial Regex PublishMethod();

    [GeneratedRegex(@"public void (?!Publish)\w+|public .*(?<!private) set\b|public Concurrent\w+")]
    private static partial Regex OtherWriter();
}
