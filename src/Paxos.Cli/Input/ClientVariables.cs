using Paxos.Actors.Settings;

namespace Paxos.Cli.Input;

/// <summary>The environment variables that stand in for the options of a connection.</summary>
internal sealed class ClientVariables
{
    public const string Endpoints = "PAXOS_ENDPOINTS";

    // PAXOS_CLUSTER would also match the node's own Paxos__Cluster, which is set in the containers where the CLI runs.
    public const string Cluster = "PAXOS_CLIENT_CLUSTER";
    public const string Certificate = "PAXOS_CERTIFICATE";
    public const string Authority = "PAXOS_AUTHORITY";
    public const string TokenFile = "PAXOS_TOKEN_FILE";
    public const string Token = "PAXOS_TOKEN";

    private const string Prefix = "paxos";

    private static readonly Dictionary<string, string> ByLetters =
        ((string[])[Endpoints, Cluster, Certificate, Authority, TokenFile, Token]).ToDictionary(SettingNames.Letters);

    private readonly Dictionary<string, (string Name, string Value)> found = [];

    /// <summary>Letter case and separators do not matter, so .NET's <c>Paxos__TokenFile</c> works too.</summary>
    /// <param name="overridden">The variables whose options the user has given.</param>
    public ClientVariables(Terminal terminal, HashSet<string> overridden)
    {
        var variables = terminal.Process.Variables;
        // The documented spelling comes first, and wins.
        foreach (var name in variables.Keys.Cast<string>().OrderBy(name => !ByLetters.ContainsValue(name)).ThenBy(name => name, StringComparer.Ordinal))
        {
            var (letters, value) = (SettingNames.Letters(name), ((string?)variables[name] ?? "").Trim());
            if (!letters.StartsWith(Prefix, StringComparison.Ordinal) || value.Trim('"', '\'').Length == 0)
                continue;
            if (!ByLetters.TryGetValue(letters, out var known))
            {
                if (Meant(letters) is { } meant)
                    Report(overridden.Contains(meant) || found.ContainsKey(meant), $"{name} has no effect. Did you mean {meant}?");
            }
            else if (!found.TryAdd(known, (name, value)) && found[known].Value != value)
            {
                Report(overridden.Contains(known), $"{name} has no effect, because {found[known].Name} is set. Remove one of them.");
            }
        }

        // A script may use such a name for itself, as in --endpoints "$PAXOS_URL". Nothing is guessed then.
        void Report(bool isSettled, string problem) =>
            (isSettled ? terminal.Warn : (Action<string>)terminal.Doubt)($"the variable {problem}");
    }

    /// <summary>Returns the variable's name as the user wrote it, and its value. Null: it is not set, or empty.</summary>
    public (string Name, string Value)? this[string variable] => found.TryGetValue(variable, out var set) ? set : null;

    private static string? Meant(string letters) => letters[Prefix.Length..] switch
    {
        "cert" => Certificate,
        "ca" or "cacert" => Authority,
        "url" => Endpoints,
        var rest => Spelling.Nearest(rest, ByLetters.Keys.Select(known => known[Prefix.Length..])) is { } near ? ByLetters[Prefix + near] : null,
    };
}
