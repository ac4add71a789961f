using System.Text.RegularExpressions;
using Akka.Configuration;

namespace Paxos.Node.Hosting;

/// <summary>
/// Refuses the substitutions that Akka's parser misreads. It gets only one kind right: a plain path of another setting, which is the whole
/// value, or is joined with values of its own kind.
/// </summary>
internal sealed partial class Substitutions
{
    private readonly string file;
    private readonly IReadOnlyList<HoconEntry> entries;

    // A later value replaces a substitution, which then has no effect.
    private readonly List<HoconEntry> inForce;

    /// <summary>Runs the checks that must come before the parser, which would drop settings or overflow its stack.</summary>
    /// <exception cref="UsageException">The message begins with file and line.</exception>
    public Substitutions(string file, IReadOnlyList<HoconEntry> entries)
    {
        (this.file, this.entries) = (file, entries);
        foreach (var entry in entries.Where(entry => entry.Substitution is not null))
            CheckPaths(entry);
        inForce = [.. entries.Where((entry, index) => entry.Substitution is not null && !entries.Skip(index + 1).Any(
            later => later is { IsSection: false, Substitution: null } && IsWithin(entry.Path, later.Path)))];
        CheckCycles();
        inForce.ForEach(CheckMerge);
    }

    /// <exception cref="UsageException">A value joins parts of which the parser has kept only some.</exception>
    public void CheckJoins(Config parsed)
    {
        foreach (var entry in inForce)
        {
            var parts = PathsIn(entry).Select(path => NodeConfiguration.Find(parsed, path)).ToList();
            var hasText = !string.IsNullOrWhiteSpace(Reference().Replace(entry.Substitution!, ""));
            var areLists = !hasText && parts.TrueForAll(part => part?.IsString() == false && !part.IsObject());
            if ((hasText || parts.Count > 1) && !areLists && !parts.TrueForAll(part => part?.IsString() != false))
                throw Wrong(entry, "joins a section or a list with something else, which is not supported. Write the whole value here.");
        }
    }

    private void CheckPaths(HoconEntry entry)
    {
        if (Reference().Replace(entry.Substitution!, "").Contains("${", StringComparison.Ordinal))
            throw Wrong(entry, $"has an unsupported substitution. Only a plain ${{path}} works, without '?'. {UseVariable(entry)}");
        if (PathsIn(entry).FirstOrDefault(path => !entries.Any(other => MayHold(other, path))) is { } missing)
            throw Wrong(entry, $"refers to ${{{missing}}}, which is not a setting of this file. {UseVariable(entry)}");

        static bool MayHold(HoconEntry other, string path) =>
            IsWithin(other.Path, path) || (other.Substitution is not null && IsWithin(path, other.Path));
    }

    private void CheckCycles()
    {
        var open = inForce.ToList();
        while (open.FindIndex(entry => !open.Exists(other => Needs(entry, other))) is var resolved and >= 0)
            open.RemoveAt(resolved);
        if (open.Count > 0)
            throw Wrong(open[^1], "has a circular substitution. A setting cannot refer to its own value, even an earlier one.");

        static bool Needs(HoconEntry entry, HoconEntry other) =>
            PathsIn(entry).Any(path => IsWithin(other.Path, path) || IsWithin(path, other.Path));
    }

    // The parser keeps either the substituted section or the other settings, and never both.
    private void CheckMerge(HoconEntry entry)
    {
        if (entries.Any(other => IsWithin(other.Path, entry.Path) && (other.IsSection || other.Path != entry.Path)))
        {
            throw Wrong(
                entry,
                "is a substitution, but the file, a variable or an option also has settings inside it, and the two cannot be merged. "
                + "Write the section here, and substitute single values.");
        }
    }

    private static string UseVariable(HoconEntry entry) =>
        "A file cannot read environment variables, but a variable can override a setting. Write the default here, and set "
        + (entry.Path.Split('.')[0] is "paxos" or "akka" ? $"{VariableName.Of(entry.Path)}." : "a variable such as PAXOS__DATA_DIR.");

    private static bool IsWithin(string path, string section) =>
        path == section || path.StartsWith($"{section}.", StringComparison.Ordinal);

    private static IEnumerable<string> PathsIn(HoconEntry entry) =>
        Reference().Matches(entry.Substitution!).Select(match => match.Groups[1].Value);

    private UsageException Wrong(HoconEntry entry, string what) => new($"{file}:{entry.Line}: {entry.Path} {what}");

    // The parser ends the path at any other character, and reads the rest as more text.
    [GeneratedRegex("""\$\{((?:(?!//)[^\s$"{}\[\]:=,#`^?!@*&\\])+)\}""")]
    private static partial Regex Reference();
}
