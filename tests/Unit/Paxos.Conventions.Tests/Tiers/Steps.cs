using Tomlyn;
using Tomlyn.Model;

namespace Paxos.Conventions.Tests.Tiers;

/// <summary>The table of the steps that the scripts of the tiers run.</summary>
internal static class Steps
{
    public const string File = ".ci/steps.toml";

    private static readonly TomlTable Table = TomlSerializer.Deserialize<TomlTable>(Scripts.Read(File))!;

    private static TomlTableArray Rows => (TomlTableArray)Table["step"];

    public static IEnumerable<string> Commands => Rows.Select(step => (string)step["run"]);

    /// <summary>All paths and patterns that select a step, or that are excluded from one.</summary>
    public static IEnumerable<string> Inputs => Rows
        .Where(step => step.ContainsKey("inputs"))
        .Select(step => step["inputs"])
        .Concat(((TomlTable)Table["paths"]).Values)
        .SelectMany(list => ((TomlArray)list).Cast<string>())
        .Where(input => !input.StartsWith('@'))
        .Select(input => input.TrimStart('!'));

    public static IEnumerable<string> CommandsOf(string tier) => RowsOf(tier).Select(step => (string)step["run"]);

    public static IEnumerable<string> NamesOf(string tier) => RowsOf(tier).Select(step => (string)step["name"]);

    private static IEnumerable<TomlTable> RowsOf(string tier) =>
        Rows.Where(step => step.TryGetValue("tier", out var its) && tier.Equals(its));
}
