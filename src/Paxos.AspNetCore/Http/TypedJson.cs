using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Paxos.Remoting;

namespace Paxos.AspNetCore.Http;

/// <summary>Rewrites JSON that people type by hand into the form of a type, if it has only one meaning. All other forms stay.</summary>
internal static class TypedJson
{
    public static JsonDocumentOptions Options => new() { AllowTrailingCommas = true, CommentHandling = JsonCommentHandling.Skip };

    public static string Normalize(JsonElement given, JsonTypeInfo type)
    {
        var item = type.Kind == JsonTypeInfoKind.Enumerable ? type.Options.GetTypeInfo(type.ElementType!) : null;
        return given.ValueKind switch
        {
            // As a list of prefixes, [false] must not grant the prefix "false".
            JsonValueKind.Array when item?.Type == typeof(string) => given.GetRawText(),
            JsonValueKind.Array when item is not null => $"[{string.Join(',', given.EnumerateArray().Select(it => Normalize(it, item)))}]",
            _ when item is not null && IsOneItem(given, item) => $"[{Normalize(given, item)}]",
            JsonValueKind.Object when type.Kind == JsonTypeInfoKind.Object =>
                $"{{{string.Join(',', given.EnumerateObject().Select(field => Normalize(field, type)))}}}",
            JsonValueKind.Number or JsonValueKind.True or JsonValueKind.False when type.Type == typeof(string) =>
                $"\"{given.GetRawText()}\"",
            JsonValueKind.String or JsonValueKind.Number when type.Type == typeof(bool?) && SettingText.Flag($"{given}") is { } flag =>
                flag ? "true" : "false",
            _ => given.GetRawText(),
        };
    }

    public static string? NameOf(JsonProperty field, JsonTypeInfo type) => PropertyOf(field, type)?.Name;

    public static string Normalize(JsonProperty field, JsonTypeInfo type) => PropertyOf(field, type) is { } known
        ? $"\"{known.Name}\":{Normalize(field.Value, type.Options.GetTypeInfo(known.PropertyType))}"
        : field.ToString();

    private static JsonPropertyInfo? PropertyOf(JsonProperty field, JsonTypeInfo type) =>
        type.Properties.FirstOrDefault(property => property.Get is not null && RequestInputs.AreSame(field.Name, property.Name));

    // As a list of prefixes, "a,b" may mean two, and "" or "true" may mean none or all.
    private static bool IsOneItem(JsonElement given, JsonTypeInfo item) => item.Type == typeof(string)
        ? given.ValueKind == JsonValueKind.String && !$"{given}".AsSpan().ContainsAny(",; *") && QueryValues.Boolean($"{given}") is null
        : given.ValueKind == JsonValueKind.Object;
}
