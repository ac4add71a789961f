using System.Text.RegularExpressions;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.Tests.SeededBugs;

/// <summary>
/// Each seeded bug of the actors and the program applies, compiles, and names an existing spec and invariant. tests/Mutation/SeededBugs/specs.sh
/// checks that the specs find the bugs, and campaign.sh that the campaign does. For these scripts,
/// <c>PAXOS_ACTORS_BUGS=DIRECTORY</c> writes a folder for each bug, with its assembly
/// and a file "spec" that names the test project and the spec. The folder "right" gets the assemblies without a bug.
/// </summary>
[Trait("Tier", "ci")]
public sealed class ActorsBugTests
{
    // The projects without a bug. Files that a bug does not change are parsed only once.
    private static readonly Dictionary<string, Lazy<ProjectSources>> Right = new()
    {
        ["Paxos.Actors"] = new(() => new ProjectSources("Paxos.Actors", "Paxos.Actors", OutputKind.DynamicallyLinkedLibrary)),
        ["Paxos.Remoting"] = new(() => new ProjectSources("Paxos.Remoting", "Paxos.Remoting", OutputKind.DynamicallyLinkedLibrary)),
        ["Paxos.Coordination"] = new(() => new ProjectSources("Paxos.Coordination", "Paxos.Coordination", OutputKind.DynamicallyLinkedLibrary)),
        ["Paxos.Protocol"] = new(() => new ProjectSources("Paxos.Protocol", "Paxos.Protocol", OutputKind.DynamicallyLinkedLibrary)),
        ["Paxos.ZooKeeper"] = new(() => new ProjectSources("Paxos.ZooKeeper", "Paxos.ZooKeeper", OutputKind.DynamicallyLinkedLibrary)),
        ["Paxos.AspNetCore"] = new(() => new ProjectSources("Paxos.AspNetCore", "Paxos.AspNetCore", OutputKind.DynamicallyLinkedLibrary)),
        ["Paxos.Cli"] = new(() => new ProjectSources("Paxos.Cli", "Paxos.Cli", OutputKind.DynamicallyLinkedLibrary)),
        ["Paxos.Node"] = new(() => new ProjectSources("Paxos.Node", "paxos", OutputKind.ConsoleApplication)),
    };

    public static TheoryData<string> Bugs => [.. SeededBug.All.Where(bug => bug.Spec is not null).Select(bug => bug.Name).Order()];

    public static TheoryData<string> CampaignBugs => [.. SeededBug.All.Where(bug => bug.IsForCampaign).Select(bug => bug.Name).Order()];

    public static TheoryData<string> Projects => [.. Right.Keys];

    [Theory]
    [MemberData(nameof(Bugs))]
    public void A_mistake_in_the_actors_compiles_and_names_a_spec_and_an_invariant(string name)
    {
        var (bug, right, compilation) = Compile(name);
        var (spec, fact) = bug.Spec!.Split('.') is [var first, var second] ? (first, second) : throw new InvalidDataException($"{bug.Spec} is not CLASS.METHOD.");
        var method = new Regex($@"\[\w*(Fact|Theory)\]\s+(\[(InlineData|MemberData|Trait).*\]\s+)*public (async Task|Task|void) {Regex.Escape(fact)}\(");
        var project = Assert.Single(
            Directory.GetDirectories(Path.Combine(Repository.Root, "tests"), "*.Tests", SearchOption.AllDirectories),
            folder => Directory.GetFiles(folder, spec + ".cs", SearchOption.AllDirectories).Any(file => method.IsMatch(File.ReadAllText(file))));

        if (OutputFor(name) is not { } output)
            return;
        right.Write(compilation, output);
        File.WriteAllText(Path.Combine(output, "spec"), $"{Path.GetRelativePath(Repository.Root, project)} {bug.Spec}\n");
    }

    [Theory]
    [MemberData(nameof(CampaignBugs))]
    public void A_mistake_for_the_campaign_compiles_and_names_an_invariant(string name)
    {
        var (bug, right, compilation) = Compile(name);

        if (OutputFor(bug.Name) is { } output)
            right.Write(compilation, output);
    }

    [Theory]
    [MemberData(nameof(Projects))]
    public void The_actors_as_they_are_compile_in_the_same_harness(string project)
    {
        var right = Right[project].Value;
        Assert.Empty(PatchedSources.Errors(right.Compilation.GetDeclarationDiagnostics()));
        if (OutputFor("right") is { } output)
            right.Write(right.Compilation, output);
    }

    private static (SeededBug Bug, ProjectSources Right, CSharpCompilation Compilation) Compile(string name)
    {
        var bug = SeededBug.Read(name);
        var right = Right[bug.Project].Value;
        var compilation = right.Compilation.With(bug);
        Assert.Empty(bug.Changes.Values.SelectMany(file => PatchedSources.Errors(compilation.GetSemanticModel(file).GetDiagnostics())));
        Assert.Contains(bug.Breaks, Enum.GetNames<LogInvariant>());
        return (bug, right, compilation);
    }

    private static string? OutputFor(string bug) => Environment.GetEnvironmentVariable("PAXOS_ACTORS_BUGS") is { Length: > 0 } folder
        ? Directory.CreateDirectory(Path.Combine(folder, bug)).FullName
        : null;
}
