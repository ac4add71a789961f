using System.Text.RegularExpressions;
using Microsoft.Extensions.Configuration;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;
using Paxos.Remoting;

namespace Paxos.Hosting;

/// <summary>Binds options to a section of the app's configuration, and refuses what the binder of .NET would ignore or misread.</summary>
internal static partial class StrictBinder
{
    /// <exception cref="PaxosConfigurationException">The message names the key.</exception>
    public static T Bind<T>(IConfiguration section, Action<T>? configure)
        where T : new()
    {
        if (section is IConfigurationSection named && !section.GetChildren().Any())
            throw new PaxosConfigurationException($"The configuration has no section '{named.Path}', or it is empty.");
        CheckKeys(section, typeof(T));
        var options = new T();
        try
        {
            section.Bind(options);
        }
        catch (InvalidOperationException e)
        {
            throw new PaxosConfigurationException(e.Message, e);
        }
        ListText.Bind(section, options);
        if (options is PaxosOptions { Init: true })
            RefuseInitOfFile(section);
        configure?.Invoke(options);
        return options;
    }

    private static void RefuseInitOfFile(IConfiguration section)
    {
        var entry = section.GetSection(nameof(PaxosOptions.Init));
        foreach (var file in ConfigurationSources.Of(section).OfType<FileConfigurationProvider>())
        {
            if (file.TryGet(entry.Path, out var text) && bool.TryParse(text, out var isOn) && isOn)
            {
                throw Wrong(entry, $"is in the file {file.Source.Path}, so it would found an empty cluster whenever the volumes are "
                    + $"missing. Remove it. Run 'paxos init' once, or pass --{entry.Path}=true to one start");
            }
        }
    }

    private static void CheckKeys(IConfiguration section, Type options)
    {
        var known = options.GetProperties()
            .Where(property => property.PropertyType != typeof(PaxosSetup) && !property.PropertyType.IsAssignableTo(typeof(Delegate)))
            .ToDictionary(property => property.Name, property => property.PropertyType, StringComparer.OrdinalIgnoreCase);
        foreach (var entry in section.GetChildren())
        {
            if (!known.TryGetValue(entry.Key, out var type))
                throw Wrong(entry, $"is unknown.{Spelling.Hint(entry.Key, known.Keys)} The keys are {string.Join(", ", known.Keys)}");
            CheckValue(entry, Nullable.GetUnderlyingType(type) ?? type);
        }
    }

    private static void CheckValue(IConfigurationSection entry, Type type)
    {
        if (type == typeof(string) || type.IsValueType)
            CheckScalar(entry, type);
        else if (ListText.Fits(type))
            entry.GetChildren().ToList().ForEach(item => CheckScalar(item, typeof(string)));
        else if (entry.Value is { Length: > 0 })
            throw Wrong(entry, "has a single value, but needs a section");
        else
            CheckKeys(entry, type);
    }

    private static void CheckScalar(IConfigurationSection entry, Type type)
    {
        if (entry.GetChildren().Any())
            throw Wrong(entry, "is a section, but needs a single value");
        if (entry.Value?.Trim() is not { Length: > 0 } text)
            return;
        if (type == typeof(TimeSpan) && !ClearDuration().IsMatch(text))
        {
            var example = SettingText.Duration(text) is { Ticks: > 0 } meant ? $"here {meant:c}" : "such as 00:00:10";
            throw Wrong(entry, $"is '{text}'. Write a duration as hh:mm:ss, or from 24 hours on as d.hh:mm:ss, {example}");
        }
        if (type.IsEnum && !Enum.GetNames(type).Contains(text, StringComparer.OrdinalIgnoreCase))
            throw Wrong(entry, $"is '{text}'. Use {string.Join(" or ", Enum.GetNames(type))}");
    }

    // .NET reads 30 and 30:00:00 as 30 days, and 00:30 as 30 minutes.
    [GeneratedRegex(@"^([0-9]+\.[0-9]{2}|[01]?[0-9]|2[0-3])(:[0-5]?[0-9]){2}(\.[0-9]+)?$")]
    private static partial Regex ClearDuration();

    private static PaxosConfigurationException Wrong(IConfigurationSection entry, string problem) =>
        new($"The configuration key '{entry.Path}' {problem}.");
}
