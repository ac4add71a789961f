using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Paxos.Node.Tests.Processes;

namespace Paxos.Node.Tests.Compatibility;

/// <summary>Lists what users can rely on, as lines of words such as <c>flag paxos set --ttl VALUE</c>.</summary>
internal static partial class Surface
{
    private const string Homonyms = "tests/System/Compatibility/homonyms.txt";

    // A metric or one of its labels, with the name for Prometheus, or an instrument or a tag that only an app has.
    [GeneratedRegex(@"`(paxos_\w+|paxos\.lease\.[\w.]+)`")]
    private static partial Regex Metric { get; }

    // Those with two underscores spell settings.
    [GeneratedRegex(@"\bPAXOS_[A-Z]+(_[A-Z]+)*\b")]
    private static partial Regex Variable { get; }

    /// <summary>
    /// Returns what the user pages of the last release name. They refer to <c>--help</c>, reference.conf and the OpenAPI document for all
    /// flags, settings and routes, so those count too.
    /// </summary>
    /// <param name="root">The folder with the files of the release.</param>
    public static async Task<HashSet<string>> OfReleaseAsync(string root, string scratch)
    {
        var pages = Array.ConvertAll(Directory.GetFiles(root, "*.md", SearchOption.AllDirectories), File.ReadAllText);
        var metrics = ((string[])["docs/reference/metrics.md", "docs/guide/zookeeper.md"])
            .SelectMany(page => Metric.Matches(File.ReadAllText(Path.Combine(root, page))))
            .Select(name => name.Groups[1].Value)
            .ToList();
        return
        [
            .. await ListedAsync(root, await LastRelease.ProgramAsync(), scratch),
            .. ApiSurface.Documented(root, pages, File.ReadLines(Path.Combine(Repository.Root, Homonyms)).ToHashSet()),
            .. VariablesIn(pages),
            // The page also names the prefixes of groups of metrics.
            .. metrics.Except(["paxos_log", "paxos_snapshot", "paxos_state"]).Select(name => $"metric {name}"),
        ];
    }

    public static async Task<HashSet<string>> OfThisBuildAsync(string scratch) =>
    [
        .. await ListedAsync(Repository.Root, NodeProcess.Built, scratch),
        .. ApiSurface.All(Repository.Root),
        .. VariablesIn(InProjects(Repository.Root, "*.cs", SearchOption.AllDirectories)
            .SelectMany(File.ReadLines)
            .Where(line => !line.TrimStart().StartsWith("//", StringComparison.Ordinal))),
        .. await NodeSurface.ListAsync(scratch),
        .. await AppSurface.ListAsync(scratch),
    ];

    /// <summary>Returns the lines of the release that the build lacks, except those with a name that an upgrade step removes.</summary>
    public static List<string> Missing(IEnumerable<string> release, IEnumerable<string> build, IEnumerable<string> gone) =>
        [.. release.Except(build).Where(line => !gone.Any(name => Names(line, name))).Order(StringComparer.Ordinal)];

    /// <summary>Returns true if the line has the name as whole words. Its first word is only the kind.</summary>
    public static bool Names(string line, string name) => $"{line} ".Contains($" {name} ", StringComparison.Ordinal);

    private static async Task<List<string>> ListedAsync(string root, string program, string scratch) =>
    [
        .. InProjects(root, "README.md").Select(file => $"package {File.ReadLines(file).First().TrimStart('#', ' ')}"),
        .. Routes(Path.Combine(root, "docs/reference/openapi.json")),
        .. InProjects(root, "reference.conf").SelectMany(ProgramSurface.SettingsIn),
        .. await ProgramSurface.SettingsWithoutDefaultAsync(program, scratch),
        .. await ProgramSurface.CommandsAsync(program),
    ];

    // OpenApiTests compares the document with the endpoints of a node.
    private static IEnumerable<string> Routes(string file)
    {
        var document = JsonNode.Parse(File.ReadAllText(file))!;
        foreach (var (path, operations) in document["paths"]!.AsObject())
        {
            foreach (var (method, operation) in operations!.AsObject())
            {
                var route = $"route {method.ToUpperInvariant()} {path}";
                yield return route;
                foreach (var parameter in operation!["parameters"]?.AsArray() ?? [])
                {
                    var shared = parameter!["$ref"]?.GetValue<string>().Split('/')[^1];
                    yield return $"{route} {(shared is null ? parameter : document["components"]!["parameters"]![shared]!)["name"]}";
                }
            }
        }
    }

    private static IEnumerable<string> VariablesIn(IEnumerable<string> texts) =>
        texts.SelectMany(text => Variable.Matches(text)).Select(name => $"variable {name}");

    private static IEnumerable<string> InProjects(string root, string pattern, SearchOption depth = SearchOption.TopDirectoryOnly) =>
        Directory.GetDirectories(Path.Combine(root, "src"), "Paxos.*").SelectMany(project => Directory.GetFiles(project, pattern, depth));
}
