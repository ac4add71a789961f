using System.Text;
using Akka.Configuration;
using Paxos.Actors;
using Paxos.Actors.Settings;
using Paxos.ZooKeeper;

namespace Paxos.Node.Hosting;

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
        if (text.Length > 1 && (text[0] == '\0' || text[1] == '\0'))
            throw new UsageException($"{path}: the file is not UTF-8. It looks like UTF-16 without a byte order mark. Save it as UTF-8.");
        text = text.Replace("\r\n", "\n").Replace('\r', '\n');
        text = HoconOutline.WithoutBraces(path, text);
        var entries = HoconOutline.Read(path, text);
        Parse(path, text);
        if (!entries.Any(entry => entry.Path.StartsWith("paxos", StringComparison.Ordinal)))
        {
            var hint = entries.Select(entry => entry.Path.Split('.')[0]).FirstOrDefault(name => Spelling.Nearest(name, ["paxos"]) is not null) is { } near
                ? $" The file has '{near}'. Did you mean 'paxos'?"
                : "";
            throw new UsageException($"{path}: there is no section paxos {{ }}: see hocon/node-a.conf for one.{hint}");
        }
        CheckMembersOnce(path, entries);
        CheckSpelling(path, entries);
        return text;
    }

    /// <param name="text">The result of <see cref="Read"/>, which the settings of variables and options may follow.</param>
    /// <exception cref="UsageException">The text contains a mistake.</exception>
    public static Config Parse(string source, string text)
    {
        var substitutions = text.Contains('$') ? new Substitutions(source, HoconOutline.Read(source, text)) : null;
        var parsed = ParseWithAkka(source, text);
        substitutions?.CheckJoins(parsed);
        return parsed;
    }

    private static Config ParseWithAkka(string source, string text)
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

    private static void CheckSpelling(string path, IReadOnlyList<HoconEntry> entries)
    {
        var known = Settings().Root.GetObject();
        var plugins = entries
            .Where(entry => entry.Path.LastIndexOf('.') is > 0 and var dot && SettingNames.OfPlugin.Contains(entry.Path[(dot + 1)..]))
            .Select(entry => entry.Path[..entry.Path.LastIndexOf('.')])
            .ToList();
        foreach (var entry in entries.Where(entry => entry.Path.StartsWith("paxos.", StringComparison.Ordinal)))
        {
            if (plugins.Any(plugin => entry.Path == plugin || entry.Path.StartsWith(plugin + ".", StringComparison.Ordinal)))
                continue;
            if (SettingNames.HintIfUnknown(entry.Path, known) is { } hint)
                throw new UsageException($"{path}:{entry.Line}: there is no setting '{entry.Path}'.{hint}");
        }
    }
}
