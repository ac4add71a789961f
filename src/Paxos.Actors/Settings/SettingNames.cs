using Akka.Configuration.Hocon;

namespace Paxos.Actors.Settings;

/// <summary>Knows which names are settings, and which setting another spelling means.</summary>
internal static class SettingNames
{
    public const string Members = "paxos.members";

    /// <summary>Any group may be named in this section. The node checks the names when it knows its groups.</summary>
    public const string Protocols = "paxos.protocols";

    public static readonly IReadOnlyList<string> OfMember = ["address", "roles"];

    /// <summary>A section with one of these keys belongs to a plugin of Akka, and only the plugin knows all of its settings.</summary>
    public static readonly IReadOnlyList<string> OfPlugin = ["class", "type", "executor", "mailbox-type", "lease-class"];

    public static bool IsPlugin(HoconObject section) => OfPlugin.Any(section.Items.ContainsKey);

    /// <summary>Returns what all spellings of a name share: <c>data-dir</c>, <c>DataDir</c> and <c>DATA_DIR</c> give <c>datadir</c>.</summary>
    public static string Letters(string name) => string.Concat(name.Where(char.IsLetterOrDigit)).ToLowerInvariant();

    /// <summary>Returns the name that differs from the word only in case and separators, or null.</summary>
    public static string? Same(string word, IEnumerable<string> names)
    {
        var letters = Letters(word);
        return names.Where(name => Letters(name) == letters).OrderBy(name => name != word).FirstOrDefault();
    }

    /// <summary>Returns the name that the word most likely means, or null.</summary>
    public static string? Nearest(string word, IEnumerable<string> names)
    {
        var byLetters = names.DistinctBy(Letters).ToDictionary(Letters);
        return Spelling.Nearest(Letters(word), byLetters.Keys) is { } nearest ? byLetters[nearest] : null;
    }

    public static string Hint(string word, IEnumerable<string> names) => Nearest(word, names) is { } nearest ? $" Did you mean '{nearest}'?" : "";

    /// <summary>Returns the names that are valid in a section of the defaults.</summary>
    public static IEnumerable<string> In(string path, HoconObject section) =>
        path == "paxos" ? section.Items.Keys.Union(["members", "zookeeper"]) : section.Items.Keys;

    /// <summary>Returns null if the setting exists. Otherwise, returns the hint for its first unknown word, which may be empty.</summary>
    public static string? HintIfUnknown(string setting, HoconObject defaults)
    {
        var words = setting.Split('.');
        var section = defaults;
        for (var i = 0; i < words.Length; i++)
        {
            if (i == 1 && words[i] == "members")
                return words.Length == 4 && !OfMember.Contains(words[3]) ? Hint(words[3], OfMember) : null;
            if (i == 1 && words[i] == "protocols")
                return null;
            if (section.GetKey(words[i]) is not { } value)
                return Hint(words[i], In(string.Join('.', words[..i]), section));
            if (value.GetObject() is not { } inner || IsPlugin(inner))
                return null;
            section = inner;
        }
        return null;
    }
}
