using Akka.Configuration.Hocon;
using Paxos.Actors.Settings;

namespace Paxos.Node.Hosting;

/// <summary>The setting that the name of an environment variable stands for.</summary>
/// <param name="Setting">The path of the setting, as HOCON.</param>
/// <param name="Index">The position in a list, as in <c>Paxos__HttpHosts__0</c>. Null: the variable has the whole value.</param>
/// <param name="Default">The default of the setting. Null: it has none.</param>
internal sealed record VariableName(string Name, string Setting, int? Index, HoconValue? Default)
{
    /// <summary>True if the name begins with a prefix in capitals, and false for the spellings of .NET.</summary>
    public bool IsStandard => HasStandardPrefix(Name);

    public static string[] Words(string name) =>
        name.Contains("__", StringComparison.Ordinal) || name.Contains(':') ? name.Split(["__", ":"], StringSplitOptions.None) : name.Split('.');

    /// <summary>Returns the standard name of the variable for a setting.</summary>
    public static string Of(string setting) => setting.Replace(".", "__").Replace('-', '_').ToUpperInvariant();

    /// <summary>Returns the setting in the spelling of the defaults. Words that the defaults lack are in lower case, with hyphens.</summary>
    public static VariableName Parse(string name, HoconObject defaults)
    {
        var words = Words(name).ToList();
        int? index = null;
        if (words.Count > 2 && !HasFreeNames(string.Join('.', words[..^1]).ToLowerInvariant()) && ushort.TryParse(words[^1], out var position))
        {
            index = position;
            words.RemoveAt(words.Count - 1);
        }
        var path = words[0].ToLowerInvariant();
        var known = defaults.GetKey(path);
        foreach (var word in words.Skip(1))
        {
            var section = known?.GetObject();
            var key = HasFreeNames(path) ? FreeName(word, name)
                : SettingNames.Same(word, section is null ? [] : SettingNames.In(path, section)) ?? Hyphenated(word, name);
            // PaxosOptions has this name.
            if (path == "paxos" && SettingNames.Letters(key) == "datadirectory")
                key = "data-dir";
            known = section?.GetKey(key);
            path = $"{path}.{key}";
        }
        // PaxosOptions.Members maps an id directly to an address.
        if (words.Count == 3 && path.StartsWith(SettingNames.Members + ".", StringComparison.Ordinal))
            path += ".address";
        return new VariableName(name, path, index, known);
    }

    private static bool HasStandardPrefix(string name) =>
        name.StartsWith("PAXOS__", StringComparison.Ordinal) || name.StartsWith("AKKA__", StringComparison.Ordinal);

    private static bool HasFreeNames(string path) => path is SettingNames.Members or SettingNames.Protocols;

    // Ids of members and names of groups are case-sensitive. A name in capitals cannot show their case, so it means lower case.
    private static string FreeName(string word, string name) => HasStandardPrefix(name) ? Hyphenated(word, name) : word.Contains('.') ? $"\"{word}\"" : word;

    private static string Hyphenated(string word, string name) =>
        string.Concat(word.Select((c, i) => !HasStandardPrefix(name) && i > 0 && char.IsUpper(c) && char.IsLower(word[i - 1]) ? $"-{c}" : $"{c}"))
            .Replace('_', '-')
            .ToLowerInvariant();
}
