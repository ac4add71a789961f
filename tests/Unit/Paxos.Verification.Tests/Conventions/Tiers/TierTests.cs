using System.Text.RegularExpressions;

namespace Paxos.Verification.Tests.Conventions.Tiers;

/// <summary>Every test belongs to one of the tiers in .github/CONTRIBUTING.md. A test that nothing runs would rot.</summary>
public sealed partial class TierTests
{
    // Scripts that check nothing. They write files that are checked in, and a person runs them.
    private static readonly string[] Generators =
    [
        "tests/System/Compatibility/record.sh",
        "tests/External/Browser/browser/screenshots.js",
        "tests/External/ZooKeeper/import-data.sh",
    ];

    [GeneratedRegex("""Trait\("Tier", "(?!ci"|nightly")""")]
    private static partial Regex UnknownTier { get; }

    [Fact]
    public void Every_script_is_run_by_a_tier()
    {
        var forgotten = Scripts.OfRepository().NotRunBy([".ci/run", ".ci/nightly", .. Generators]).ToList();

        Assert.True(forgotten.Count == 0, $"Neither .ci/run nor .ci/nightly runs these scripts: {string.Join(", ", forgotten)}");
    }

    // The three filters for the trait Tier divide all tests of the solution among them.
    [Fact]
    public void Every_test_project_is_in_the_solution()
    {
        var solution = Scripts.Read("Paxos.sln").Replace('\\', '/');
        var projects = Scripts.FilesIn("tests").Where(file => file.EndsWith(".csproj", StringComparison.Ordinal)).ToList();

        Assert.NotEmpty(projects);
        Assert.All(projects, project => Assert.True(solution.Contains($"\"{project}\"", StringComparison.Ordinal), $"{project} is not in Paxos.sln."));
    }

    [Fact]
    public void No_test_names_an_unknown_tier() => Assert.All(
        Scripts.FilesIn("tests").Where(file => file.EndsWith(".cs", StringComparison.Ordinal)),
        file => Assert.DoesNotMatch(UnknownTier, Scripts.Read(file)));

    [Theory]
    [InlineData("tests/a/run.sh", "")]
    [InlineData("for script in tests/a/*.sh; do bash \"$script\"; done", "")]
    [InlineData("# tests/a/run.sh", "tests/a/more.sh tests/a/run.sh tests/a/wire.py")]
    [InlineData("tests/a/more.sh  # not tests/a/run.sh", "tests/a/run.sh")]
    [InlineData("tests/b/run.sh; case $1 in *) ;; esac", "tests/a/more.sh tests/a/run.sh tests/a/wire.py")]
    public void A_script_that_no_code_names_is_found(string root, string forgotten)
    {
        var scripts = new Scripts(new Dictionary<string, string>
        {
            [".ci/run"] = root,
            ["tests/a/run.sh"] = "\"$here/more.sh\"",
            ["tests/a/more.sh"] = "python3 -c 'import wire'",
            ["tests/a/wire.py"] = "",
        });

        Assert.Equal(forgotten, string.Join(' ', scripts.NotRunBy(".ci/run")));
    }
}
