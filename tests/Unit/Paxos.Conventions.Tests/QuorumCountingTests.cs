using System.Text.RegularExpressions;

namespace Paxos.Conventions.Tests;

/// <summary>The product counts a majority in Quorum.cs. All other code asks that type by name.</summary>
public sealed class QuorumCountingTests
{
    private const string Home = "Quorum.cs";
    private const string Size = @"(\b[pP]hase[12]\b)";
    private const string Operator = @"( ([<>]=?|[=!]=|[-+]) )";

    // The checkers of the simulator and the kit count by themselves, so that a bug in Quorum cannot hide itself.
    private static readonly List<(string Name, string Text)> Code = [..
        from file in Directory.EnumerateFiles(Path.Combine(Repository.Root, "src"), "*.cs", SearchOption.AllDirectories)
        let parts = Path.GetRelativePath(Repository.Root, file).Split(Path.DirectorySeparatorChar)
        where !parts.Any(part => part is "bin" or "obj" or "Samples" or "Paxos.Scenarios" or "Paxos.TestKit")
        select (parts[^1], Regex.Replace(File.ReadAllText(file), "//.*", ""))];

    /// <summary>Each row has a sign of counting, code that shows it, and the files besides Quorum.cs that have it.</summary>
    public static TheoryData<string, string, string[]> Signs => new()
    {
        // These files only encode or print the sizes.
        { Size, "trips.Take(rule.Phase2)", ["Configuration.cs", "EndpointActor.cs", "FormationFormat.cs", "RefusalText.cs"] },
        { $@"{Operator}[\w.()]*{Size}|{Size}\)*{Operator}", "count >= configuration.Rule.Phase1", [] },
        { @"var \([\w, ]+\) = [\w.!]*[rR]ule;", "var (first, second) = configuration.Rule;", ["RefusalText.cs"] },
        { @"(?i)\b(voters|members|nodes|founders)(\.Length|\.Count)?( [-+] 1\))? / 2\b", "held[(voters.Length - 1) / 2]", [] },
        { @"(?i)\* 2 [<>]=? [\w.]*(voters|members|nodes|founders)\b", "count * 2 > configuration.Voters.Length", [] },
    };

    [Theory]
    [MemberData(nameof(Signs))]
    public void Only_Quorum_compares_a_count_with_a_quorum_size(string sign, string example, string[] files)
    {
        Assert.Matches(sign, example);
        Assert.Contains(Code, file => file.Name == Home);
        var found = Code.Where(file => file.Name != Home && Regex.IsMatch(file.Text, sign)).Select(file => file.Name).ToList();
        var strays = found.Except(files).ToList();
        Assert.True(strays.Count == 0, $"Instead of code such as '{example}', ask Quorum by name: {string.Join(", ", strays)}");
        Assert.Empty(files.Except(found));
    }
}
