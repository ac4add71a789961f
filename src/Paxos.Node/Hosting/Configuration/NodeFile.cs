using System.Text;
using Akka.Configuration;
using Akka.Configuration.Hocon;
using Paxos.Actors;
using Paxos.Actors.Settings;
using Paxos.ZooKeeper;

namespace Paxos.Node.Configuration;

/// <summary>Reads a node's HOCON file, and reports mistakes that Akka's parser accepts, such as misspelled settings.</summary>
internal static class NodeFile
{
    private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

    /// <exception cref="UsageException">The file cannot be read, or contains a mistake.</exception>
    public static string Read(string path)
    {
        if (Directory.Exists(path))
            throw new UsageException($"--config: '{path}' is a directory: name a file.");
        string text;
        try
        {
            text = File.ReadAllText(path, Strict);
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException)
        {
            throw new UsageException(e is DecoderFallbackException ? $"{path}: the file is not UTF-8." : $"--config: {e.Message}");
        }
        var entries = HoconOutline.Read(path, text);
        Parse(path, text);
        if (!entries.Any(entry => entry.Path.StartsWith("paxos", StringComparison.Ordinal)))
            throw new UsageException($"{path}: there is no section paxos {{ }}: see hocon/node-a.conf for one.");
        CheckMembersOnce(path, entries);
        CheckSpelling(path, entries);
        return text;
    }

    public static Config Parse(string source, string text)
    {
        try
        {
            return ConfigurationFactory.ParseString(text);
        }
        // Akka's parser has no exception type of its own. Some mistakes cause a NullReferenceException.
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            throw new UsageException($"{source}: {e.Message.Split('\n')[0]}");
        }
    }

    // HOCON merges sections with the same name, so one of two members with the same id would disappear.
    private static void CheckMembersOnce(string path, IReadOnlyList<HoconEntry> entries)
    {
        var first = new Dictionary<string, int>();
        foreach (var entry in entries.Where(entry => entry.IsSection && entry.Path.StartsWith("paxos.members.", StringComparison.Ordinal)))
        {
            if (!first.TryAdd(entry.Path, entry.Line))
            {
                var id = entry.Path["paxos.members.".Length..];
                throw new UsageException($"{path}:{entry.Line}: the member '{id}' is there twice (first on line {first[entry.Path]}): ids are unique.");
            }
        }
    }

    /// <summary>All settings that begin with <c>paxos</c>.</summary>
    public static Config Settings() => PaxosExtension.DefaultConfig().WithFallback(ZooKeeperOptions.DefaultConfig());

    /// <param name="source">The place that names the setting, for the error.</param>
    /// <exception cref="UsageException">There is no such setting.</exception>
    public static void CheckName(string source, string setting, Config known)
    {
        if (Unknown(known.Root.GetObject(), setting.Split('.')) is { } word)
            throw new UsageException($"{source}: there is no setting '{setting}'.{Spelling.Hint(word.Given, word.Known)}");
    }

    private static void CheckSpelling(string path, IReadOnlyList<HoconEntry> entries)
    {
        var known = Settings();
        var plugins = entries
            .Where(entry => entry.Path.EndsWith(".class", StringComparison.Ordinal) || entry.Path.EndsWith(".type", StringComparison.Ordinal))
            .Select(entry => entry.Path[..entry.Path.LastIndexOf('.')])
            .ToList();
        foreach (var entry in entries.Where(entry => entry.Path.StartsWith("paxos.", StringComparison.Ordinal)))
        {
            if (plugins.Any(plugin => entry.Path == plugin || entry.Path.StartsWith(plugin + ".", StringComparison.Ordinal)))
                continue;
            CheckName($"{path}:{entry.Line}", entry.Path, known);
        }
    }

    // Returns the first unknown word of the path, and the words that are known there.
    private static (string Given, IEnumerable<string> Known)? Unknown(HoconObject section, string[] words)
    {
        for (var i = 0; i < words.Length; i++)
        {
            if (words[i] == "members" && i == 1)
                return words.Length == 4 && words[3] is not ("address" or "roles") ? (words[3], ["address", "roles"]) : null;
            // Any group may be named here. The node checks the names when it knows its groups.
            if (words[i] == "protocols" && i == 1)
                return null;
            if (section.GetKey(words[i]) is not { } value)
                return (words[i], section.Items.Keys);
            // Only the plugin knows its settings.
            if (!value.IsObject() || value.GetObject().GetKey("class") is not null || value.GetObject().GetKey("type") is not null)
                return null;
            section = value.GetObject();
        }
        return null;
    }
}
