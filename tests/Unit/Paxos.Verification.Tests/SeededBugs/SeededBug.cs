using System.Globalization;
using Microsoft.CodeAnalysis;

namespace Paxos.Verification.Tests.SeededBugs;

/// <summary>A mistake that was made on purpose. Each one is a file in tests/Mutation/SeededBugs, with a description and edits.</summary>
/// <param name="Breaks">The invariant that the mistake breaks first.</param>
/// <param name="Options">The bounds within which the exhaustive check finds the mistake.</param>
/// <param name="Simulator">The runs of the simulator that find it: "plain", "with leases" or "with old data".</param>
/// <param name="Spec">The spec that finds it, as CLASS.METHOD.</param>
/// <param name="Scenario">The built-in scenario that finds it.</param>
/// <param name="Source">Who has made this mistake before, or the rule that it violates.</param>
internal sealed record SeededBug(
    string Name,
    IReadOnlyList<Edit> Edits,
    string Mistake,
    string Breaks,
    IReadOnlyDictionary<string, int> Options,
    string? Simulator,
    string? Spec,
    string? Scenario,
    string Source)
{
    public static string Folder => Path.Combine(Repository.Root, "tests", "Mutation", "SeededBugs");

    public static IEnumerable<SeededBug> All => Directory.EnumerateFiles(Folder, "*.bug").Select(file => Read(Path.GetFileNameWithoutExtension(file)));

    /// <summary>True: a random campaign of whole nodes finds the mistake.</summary>
    public bool IsForCampaign { get; init; }

    /// <summary>The name without its number and its kind: 221-raft-commit-old-term is commit-old-term.</summary>
    public string Title => Name.Split('-', 3)[2];

    /// <summary>The files of the product that this bug changes, each with its new text.</summary>
    public Dictionary<SourceFile, SyntaxTree> Changes => field ??= Naming(Name, () => Edit.ApplyAll(Edits, SourceFile.All));

    public string Project => Changes.Keys.Select(file => file.Project).Distinct().ToList() is [var project]
        ? project
        : throw new InvalidDataException($"{Name} changes several projects, and the harness compiles only one.");

    public static SeededBug Read(string name) => Naming(name, () => Parse(name, File.ReadAllLines(Path.Combine(Folder, name + ".bug"))));

    private static T Naming<T>(string name, Func<T> read)
    {
        try
        {
            return read();
        }
        catch (InvalidDataException e)
        {
            throw new InvalidDataException($"tests/Mutation/SeededBugs/{name}.bug: {e.Message}", e);
        }
    }

    private static SeededBug Parse(string name, string[] lines)
    {
        if ((Find(lines, "Seed") ?? Find(lines, "Seeds")) is not null)
            throw new InvalidDataException("A bug records no seed. Write 'Simulator: plain' or 'Campaign: whole nodes' for a search.");
        var simulator = Find(lines, "Simulator");
        var spec = Find(lines, "Spec");
        var scenario = Find(lines, "Scenario");
        var campaign = Find(lines, "Campaign");
        var options = (simulator, spec, scenario, campaign) is (null, null, null, null)
            ? Header(lines, "Options")
            : Find(lines, "Options") ?? "";
        return new SeededBug(
            name,
            Edit.ParseAll(lines),
            Header(lines, "Mistake"),
            Header(lines, "Breaks"),
            ParseOptions(options),
            simulator,
            spec,
            scenario,
            Find(lines, "Source") ?? "")
        {
            IsForCampaign = campaign is not null,
        };
    }

    public static Dictionary<string, int> ParseOptions(string text) => text
        .Split(' ', StringSplitOptions.RemoveEmptyEntries)
        .Select(option => option.Split('='))
        .ToDictionary(option => option[0], option => int.Parse(option[1], CultureInfo.InvariantCulture), StringComparer.OrdinalIgnoreCase);

    private static string Header(string[] lines, string name) =>
        Find(lines, name) ?? throw new InvalidDataException($"There is no line '{name}: …'.");

    private static string? Find(string[] lines, string name)
    {
        var start = $"{name}: ";
        return Array.Find(lines, line => line.StartsWith(start, StringComparison.Ordinal))?[start.Length..];
    }
}
