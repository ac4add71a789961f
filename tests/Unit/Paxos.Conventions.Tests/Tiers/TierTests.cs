using System.Text.RegularExpressions;

namespace Paxos.Conventions.Tests.Tiers;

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

    // A test in C# starts each of these.
    private static readonly string[] OfTests = ["tests/System/Paxos.Node.Tests/Processes/lock_holder.py"];

    [GeneratedRegex("""Trait\("Tier", "(?!ci"|nightly"|mutation")""")]
    private static partial Regex UnknownTier { get; }

    [GeneratedRegex(@"^ +steps:( (?<name>[\w-]+))+$", RegexOptions.Multiline)]
    private static partial Regex StepsOfJob { get; }

    [Fact]
    public void Every_script_is_run_by_a_tier()
    {
        string[] roots = [".ci/run", ".ci/nightly", ".ci/mutation", Steps.File, .. Generators, .. OfTests];
        var forgotten = Scripts.OfRepository().NotRunBy(roots).ToList();

        Assert.True(forgotten.Count == 0, $"No step of {Steps.File} runs these scripts: {string.Join(", ", forgotten)}");
    }

    [Theory]
    [InlineData("ci")]
    [InlineData("nightly")]
    [InlineData("mutation")]
    public void Every_project_with_tests_of_a_tier_is_run_by_a_step_of_that_tier(string tier)
    {
        var commands = Steps.CommandsOf(tier).Where(command => command.Contains($"Tier={tier}", StringComparison.Ordinal)).ToList();
        var projects = Scripts.FilesIn("tests")
            .Where(file => file.EndsWith(".cs", StringComparison.Ordinal))
            .Where(file => Scripts.Read(file).Contains($"[Trait(\"Tier\", \"{tier}\")]", StringComparison.Ordinal))
            .Select(file => string.Join('/', file.Split('/')[..3]))
            .ToHashSet();

        Assert.NotEmpty(projects);
        Assert.All(projects, project => Assert.True(commands.Exists(command => Runs(command, project)), $"No step runs {project}."));

        // A command for the whole solution may leave out a project by its name.
        static bool Runs(string command, string project) => command.Contains($"dotnet test {project} ", StringComparison.Ordinal)
            || (command.Contains("dotnet test --", StringComparison.Ordinal)
                && !command.Contains($"!~{Path.GetFileName(project)}", StringComparison.Ordinal));
    }

    [Fact]
    public void The_second_tier_runs_the_command_of_the_README() => Assert.Contains("dotnet test", Steps.CommandsOf("ci"));

    [Theory]
    [InlineData(".ci/run")]
    [InlineData(".ci/nightly")]
    [InlineData(".ci/mutation")]
    public void A_workflow_runs_each_tier(string script) =>
        Assert.Contains(Scripts.FilesIn(".github/workflows"), file => Scripts.Read(file).Split('\n').Contains($"      script: {script}"));

    [Fact]
    public void Each_step_of_the_second_tier_is_in_one_job_of_its_workflow() => Assert.Equal(
        Steps.NamesOf("ci").Order(),
        StepsOfJob.Matches(Scripts.Read(".github/workflows/ci.yml"))
            .SelectMany(job => job.Groups["name"].Captures).Select(name => name.Value).Order());

    [Fact]
    public void Every_input_of_a_step_exists() => Assert.All(
        Steps.Inputs.Where(input => !input.Contains('*')),
        input => Assert.True(Path.Exists(Path.Combine(Repository.Root, input)), $"{Steps.File} names {input}, which does not exist."));

    // dotnet test runs the first tier of each project in the solution.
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
