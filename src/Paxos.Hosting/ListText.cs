using Microsoft.Extensions.Configuration;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;

namespace Paxos.Hosting;

/// <summary>
/// Binds a list that a configuration has as one text with commas. .NET merges the items of all its sources by their keys, so only a text
/// can replace the list of an earlier source.
/// </summary>
/// <remarks>A text wins over the items of any source, because a section does not show the order of its sources.</remarks>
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
            // .NET also gives an empty text for an empty list in JSON, which a later source may fill.
            if (entry.Value is not { Length: > 0 } text)
                continue;
            if (property.PropertyType == typeof(IList<string>))
                property.SetValue(options, SettingReader.Split(text).ToList());
            else
                property.SetValue(options, Named(entry, text));
        }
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
