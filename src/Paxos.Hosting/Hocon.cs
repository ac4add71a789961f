using System.Globalization;
using System.Text.Encodings.Web;
using System.Text.Json;
using System.Text.Json.Nodes;

namespace Paxos.Hosting;

/// <summary>Writes settings as HOCON. The values are JSON, which HOCON includes.</summary>
internal static class Hocon
{
    private static readonly JsonSerializerOptions Format = new() { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping };

    /// <summary>Returns the section with all settings that have a value.</summary>
    public static string Section(string path, params (string Name, object? Value)[] settings) =>
        $"{path} {ToJson(Settings(settings))!.ToJsonString(Format)}";

    /// <summary>Returns the value for a section inside another one.</summary>
    public static object Settings(params (string Name, object? Value)[] settings) => settings.Where(setting => setting.Value is not null).ToDictionary();

    public static object? Quarantine(bool? exits) => exits is null ? null : Settings(("exit", exits));

    public static string? Duration(TimeSpan? duration) =>
        duration is { } time ? string.Create(CultureInfo.InvariantCulture, $"{time.TotalMilliseconds}ms") : null;

    // Not JsonSerializer, because an app may have turned its reflection off.
    private static JsonNode? ToJson(object? value) => value switch
    {
        null => null,
        string text => text,
        bool flag => flag,
        int number => number,
        IEnumerable<string> texts => new JsonArray([.. texts.Select(ToJson)]),
        Dictionary<string, object?> section => new JsonObject(section.Select(each => KeyValuePair.Create(each.Key, ToJson(each.Value)))),
        _ => throw new ArgumentException($"A setting cannot be a {value.GetType()}.", nameof(value)),
    };
}
