using System.Reflection;

namespace Paxos.Scenarios.Playback;

/// <summary>The built-in scenario files, which teach the protocol.</summary>
internal static class ScenarioLibrary
{
    private const string Prefix = "Scenarios/";
    private const string MistakePrefix = "Mistakes/";
    private const string WhatIfPrefix = "WhatIf/";
    private static readonly Assembly Assembly = typeof(ScenarioLibrary).Assembly;

    /// <summary>The names of the files, in reading order.</summary>
    public static IReadOnlyList<string> Names { get; } = NamesAfter(Prefix);

    /// <summary>Mistakes in a log protocol, each with the recorded run of a built-in scenario.</summary>
    public static IReadOnlyList<Mistake> Mistakes =>
        [.. NamesAfter(MistakePrefix).Select(name => Mistake.Parse(name, Read($"{MistakePrefix}{name}.txt")))];

    /// <summary>All built-in scenarios, in reading order.</summary>
    public static IReadOnlyList<Scenario> BuiltIn => [.. Names.Select(name => Open(name)!)];

    /// <summary>Opens a scenario by its name, its number (<c>04</c> or <c>4</c>), or both. Returns null if there is none.</summary>
    public static Scenario? Open(string name)
    {
        var found = Names.FirstOrDefault(known => known == name || known.Split('-', 2) is [var number, var rest]
            && (rest == name || number.TrimStart('0') == name.TrimStart('0')));
        if (found is null)
            return null;
        return Scenario.Parse(Read($"{Prefix}{found}.txt"), $"{found}.txt");
    }

    /// <summary>The names of the scenarios that have a <see cref="WhatIf"/>.</summary>
    public static IReadOnlyList<string> WithWhatIf { get; } = NamesAfter(WhatIfPrefix);

    /// <summary>
    /// Returns an animation of what would happen if the protocol had a mistake, as JSON. It was recorded with a changed copy of the sources.
    /// </summary>
    /// <param name="name">One of <see cref="WithWhatIf"/>.</param>
    public static string WhatIf(string name) => Read($"{WhatIfPrefix}{name}.json");

    private static string[] NamesAfter(string prefix) =>
    [
        .. Assembly.GetManifestResourceNames()
            .Where(resource => resource.StartsWith(prefix, StringComparison.Ordinal))
            .Select(resource => Path.GetFileNameWithoutExtension(resource[prefix.Length..]))
            .Order(StringComparer.Ordinal),
    ];

    private static string Read(string resource)
    {
        using var reader = new StreamReader(Assembly.GetManifestResourceStream(resource)!);
        return reader.ReadToEnd();
    }
}
