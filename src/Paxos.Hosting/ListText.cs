using Microsoft.Extensions.Configuration;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;

namespace Paxos.Hosting;

/// <summary>
/// Binds a list of addresses from the last source that has it, as items or as one text with commas. .NET merges the items of all sources by
/// their keys, so the list of a developer would keep addresses of production.
/// </summary>
internal static class ListText
{
    public static bool Fits(Type type) => type == typeof(IList<string>) || type == typeof(IDictionary<string, string>);

    /// <summary>Sets each list of the options that a source has.</summary>
    /// <exception cref="PaxosConfigurationException">The message names the key.</exception>
    public static void Bind<T>(IConfiguration section, T options)
    {
        foreach (var property in typeof(T).GetProperties().Where(property => Fits(property.PropertyType)))
        {
            var entry = section.GetSection(property.Name);
            var (text, items) = LastOf(entry, section);
            if (!string.IsNullOrEmpty(text) && items.Count > 0)
                throw Wrong(entry, "is both a text and a list, and it is not clear which one is the later. Use one form everywhere");
            if (text is null or "" && !entry.GetChildren().Any())
                continue;
            text ??= "";
            property.SetValue(options, property.PropertyType == typeof(IList<string>)
                ? (items.Count > 0 ? items.Select(item => item.Value ?? "") : SettingReader.Split(text)).ToList()
                : items.Count > 0 ? items.ToDictionary(item => item.Key, item => item.Value) : Named(entry, text));
        }
    }

    private static (string? Text, List<IConfigurationSection> Items) LastOf(IConfigurationSection entry, IConfiguration section)
    {
        var items = entry.GetChildren().ToList();
        foreach (var source in ConfigurationSources.Of(section).Reverse())
        {
            var keys = source.GetChildKeys([], entry.Path).ToHashSet(StringComparer.OrdinalIgnoreCase);
            if ((source.TryGet(entry.Path, out var text) && text is not null) || keys.Count > 0)
                return (text, items.FindAll(item => keys.Contains(item.Key)));
        }
        return (entry.Value, items);
    }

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
