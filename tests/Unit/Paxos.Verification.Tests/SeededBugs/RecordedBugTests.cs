using Paxos.Scenarios.Playback;

namespace Paxos.Verification.Tests.SeededBugs;

/// <summary>
/// Scenarios find seeded bugs. The run with each bug is recorded in Scenarios/Mistakes, for <c>paxos scenario --mistake</c>.
/// <c>PAXOS_REWRITE=1</c> records them again.
/// </summary>
[TakesLong]
[Trait("Tier", "mutation")]
public sealed class RecordedBugTests
{
    private static readonly string Folder = Path.Combine(Repository.Root, "src", "Paxos.Scenarios", "Library", "Mistakes");

    public static TheoryData<string> Bugs => [.. SeededBug.All.Where(bug => bug.Scenario is not null).Select(bug => bug.Name).Order()];

    [Theory]
    [MemberData(nameof(Bugs))]
    public void A_mistake_is_found_by_its_scenario_and_recorded(string name)
    {
        var bug = SeededBug.Read(name);
        using var core = new Core(bug);
        var (broken, course) = core.Observe(ScenarioLibrary.Open(bug.Scenario!)!.Source);
        // Without the mistake, every expectation is met.
        Assert.Contains(course, step => step.Any(fact => fact.StartsWith('✗') || fact.StartsWith("nothing happens", StringComparison.Ordinal)));
        Assert.Equal(bug.Breaks, broken ?? bug.Breaks);

        var text = new Mistake(bug.Title, bug.Mistake, bug.Source, bug.Scenario!) { Course = course }.Write();
        var file = Path.Combine(Folder, $"{bug.Title}.txt");
        if (Environment.GetEnvironmentVariable("PAXOS_REWRITE") == "1")
            File.WriteAllText(file, text);
        else
            Assert.Equal(File.ReadAllText(file), text);
    }

    /// <summary>For the view Learn of the page, which shows the run next to the lesson.</summary>
    [Fact]
    public void A_second_proposer_that_insists_on_its_own_value_is_recorded()
    {
        const string lesson = "17-the-second-proposer";
        var folder = Path.Combine(Folder, "..", "WhatIf");
        using var core = new Core(SeededBug.Read("04-own-value-pushed"));

        var animation = core.Animate(File.ReadAllText(Path.Combine(folder, $"{lesson}.txt")));

        Assert.Contains("b ignores this, and proposes its own value, green", animation);
        var file = Path.Combine(folder, $"{lesson}.json");
        if (Environment.GetEnvironmentVariable("PAXOS_REWRITE") == "1")
            File.WriteAllText(file, animation);
        else
            Assert.Equal(File.ReadAllText(file), animation);
    }

    /// <summary>So a check of Raft without findings means something.</summary>
    [Theory]
    [InlineData("201-raft-vote-before-its-write", "crashes=0", "Promise")]
    [InlineData("203-raft-vote-forgotten", "crashes=0 ballots=2", "Promise")]
    [InlineData("204-raft-vote-for-an-old-log", "crashes=0", "ChosenStaysChosen")]
    [InlineData("215-raft-late-message-deletes", "crashes=0", "ChosenStaysChosen")]
    [InlineData("221-raft-commit-old-term", "crashes=0 ballots=2", "AcknowledgedIsDurable")]
    [InlineData("222-raft-leader-counts-its-memory", "crashes=1", "AcknowledgedIsDurable")]
    public void The_exhaustive_check_finds_a_mistake_too(string name, string options, string breaks)
    {
        using var core = new Core(SeededBug.Read(name));
        var result = core.CheckLog(SeededBug.ParseOptions($"commands=0 {options}"), "raft");
        Assert.Equal(breaks, result.Violation?.Invariant.ToString());
    }

    [Fact]
    public void Every_recorded_run_belongs_to_a_seeded_bug() => Assert.Equal(
        SeededBug.All.Where(bug => bug.Scenario is not null).Select(bug => bug.Title).Order(),
        Directory.GetFiles(Folder).Select(Path.GetFileNameWithoutExtension).Order());
}
