using System.Reflection;
using Microsoft.Extensions.Configuration;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;

namespace Paxos.Hosting;

/// <summary>
/// Binds a list that a configuration has as one text with commas. .NET merges the items of all its sources by their keys, so only a text
/// can replace the list of an earlier source.
/// </summary>
internal static class ListText
{
    public static bool Fits(Type type) => type == typeof(IList<string>) || type == typeof(IDictionary<string, string>);

    /// <summary>Sets each list of the options for which a source has a text.</summary>
    /// <exception cref="PaxosConfigurationException">The message names the key.</exception>
    public static void Bind<T>(IConfiguration section, T options)
    {
        foreach (var property in typeof(T).GetProperties().Where(property => Fits(property.PropertyType)))
        {
            var entry = section.GetSection(property.Name);
            if (entry.Value is not { } text || (text is "" && !entry.GetChildren().Any()))
                continue;
            var later = ItemsAfterText(entry, section as IConfigurationRoot ?? RootOf(entry));
            if (property.PropertyType == typeof(IList<string>))
                property.SetValue(options, (later.Count > 0 ? later.Select(item => item.Value ?? "") : SettingReader.Split(text)).ToList());
            else
                property.SetValue(options, later.Count > 0 ? later.ToDictionary(item => item.Key, item => item.Value) : Named(entry, text));
        }
    }

    // The later source wins, whichever form it uses.
    private static List<IConfigurationSection> ItemsAfterText(IConfigurationSection entry, IConfigurationRoot? root)
    {
        var items = entry.GetChildren().ToList();
        if (items.Count == 0)
            return items;
        var sources = root?.Providers.ToList() ?? [];
        var last = sources.FindLastIndex(source => source.TryGet(entry.Path, out _));
        if (last < 0 || sources[last].GetChildKeys([], entry.Path).Any())
            throw Wrong(entry, "is both a text and a list, and it is not clear which one is the later. Use one form everywhere");
        var keys = sources.Skip(last + 1).SelectMany(source => source.GetChildKeys([], entry.Path)).ToList();
        return items.FindAll(item => keys.Contains(item.Key, StringComparer.OrdinalIgnoreCase));
    }

#pragma warning disable RS0030 // A section has no public way to its sources.
    private static IConfigurationRoot? RootOf(IConfigurationSection entry) =>
        entry.GetType().GetField("_root", BindingFlags.Instance | BindingFlags.NonPublic)?.GetValue(entry) as IConfigurationRoot;
#pragma warning restore RS0030

    private static Dictionary<string, string?> Named(IConfigurationSection entry, string text)
    {
        Dictionary<string, string?> named = [];
        foreach (var item in SettingReader.Split(text))
        {
            if (item.Split('=', StringSplitOptions.TrimEntries) is not [var name, var address] || !named.TryAdd(name, address))
                throw Wrong(entry, $"has '{item}'. Write each member once, as NAME=HOST:PORT");
        }
        return named;
    }

    private static PaxosConfigurationException Wrong(IConfigurationSection entry, string problem) =>
        new($"The configuration key '{entry.Path}' {problem}.");
}
