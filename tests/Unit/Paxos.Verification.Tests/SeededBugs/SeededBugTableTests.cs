using System.Globalization;

namespace Paxos.Verification.Tests.SeededBugs;

/// <summary>tests/Mutation/SeededBugs/README.md lists all seeded bugs. <c>PAXOS_REWRITE=1</c> writes the list again.</summary>
public sealed class SeededBugTableTests
{
    private const string Mark = "<!-- The rows below are made from tests/Mutation/SeededBugs. -->";

    private static readonly string Page = Path.Combine(Repository.Root, "tests", "Mutation", "SeededBugs", "README.md");

    [Fact]
    public void The_page_lists_every_mistake()
    {
        var text = File.ReadAllText(Page);
        var head = text[..(text.IndexOf(Mark, StringComparison.Ordinal) + Mark.Length)];
        var expected = $"{head}\n\n{Table()}";
        if (Environment.GetEnvironmentVariable("PAXOS_REWRITE") == "1")
            File.WriteAllText(Page, expected);
        else
            Assert.Equal(expected, text);
    }

    private static string Table()
    {
        var bugs = SeededBug.All.OrderBy(bug => int.Parse(Number(bug), CultureInfo.InvariantCulture)).ToList();
        var core = bugs.Where(bug => bug is { Spec: null, Scenario: null, IsForCampaign: false })
            .Select(bug => $"| {Number(bug)} | {bug.Mistake} | {bug.Source} | {bug.Breaks} | {FoundBy(bug)} | {bug.Found} |\n");
        var actors = bugs.Where(bug => bug.Spec is not null)
            .Select(bug => $"| {Number(bug)} | {bug.Mistake} | {bug.Source} | {bug.Breaks} | {bug.Spec!.Replace(".", ": ", StringComparison.Ordinal).Replace('_', ' ')}{(bug.Found.Length > 0 ? $" ({bug.Found})" : "")} |\n");
        var whole = bugs.Where(bug => bug.IsForCampaign).Select(bug => $"| {Number(bug)} | {bug.Mistake} | {bug.Source} | {bug.Breaks} |\n");
        var recorded = bugs.Where(bug => bug.Scenario is not null)
            .Select(bug => $"| {Number(bug)} | `{bug.Title}` | {bug.Mistake} | {bug.Source} | {bug.Breaks} | {bug.Scenario!.Split('-')[0]} |\n");
        return $"| | Bug in the core | Made before by | Breaks | Found by | After |\n|---|---|---|---|---|---|\n{string.Concat(core)}\n"
            + $"| | `--mistake` | Bug in Raft | Made before by | Breaks | Found by scenario |\n|---|---|---|---|---|---|\n{string.Concat(recorded)}\n"
            + $"| | Bug that a spec finds | Made before by | Breaks | Found by the spec |\n|---|---|---|---|---|\n{string.Concat(actors)}\n"
            + $"| | Bug that a campaign of whole nodes finds | Made before by | Breaks |\n|---|---|---|---|\n{string.Concat(whole)}";
    }

    private static string Number(SeededBug bug) => bug.Name[..bug.Name.IndexOf('-', StringComparison.Ordinal)];

    private static string FoundBy(SeededBug bug) => bug.Simulator is { } runs
        ? $"simulator{(runs == "plain" ? "" : $", {runs}")}"
        : $"model checker, {string.Join(", ", bug.Options.Select(option => $"{option.Key.ToLowerInvariant()} {option.Value}"))}";
}
