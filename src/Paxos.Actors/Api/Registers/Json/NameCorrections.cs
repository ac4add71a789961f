using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Paxos.Actors.Registers.Json;

/// <summary>The names in one JSON text that differ from the names of its type only in letter case.</summary>
/// <remarks>
/// PropertyNameCaseInsensitive cannot do this job. With it, the last spelling wins instead of the exact one, and a type fails if two of its
/// properties differ only in case.
/// </remarks>
internal sealed class NameCorrections
{
    private static readonly JsonDocumentOptions Syntax = new() { CommentHandling = JsonCommentHandling.Skip, AllowTrailingCommas = true };
    private static readonly ConditionalWeakTable<JsonTypeInfo, ILookup<string, JsonPropertyInfo>> PropertiesByType = [];

    private readonly ReadOnlyMemory<byte> json;
    private readonly JsonSerializerOptions options;

    // In the order of the text.
    private readonly List<Correction> found = [];

    /// <exception cref="JsonException">The text is not JSON.</exception>
    public NameCorrections(ReadOnlyMemory<byte> json, Type type, JsonSerializerOptions options)
    {
        (this.json, this.options) = (json, options);
        if (options.GetTypeInfo(type).Kind == JsonTypeInfoKind.None)
            return;
        using var document = JsonDocument.Parse(json, Syntax);
        Visit(document.RootElement, type);
    }

    /// <summary>Returns the text with the names of the type. All other bytes stay as they are.</summary>
    public ReadOnlyMemory<byte> ApplyAll() => found.Count == 0 ? json : Apply(found);

    /// <summary>Like <see cref="ApplyAll"/>, but omits the corrections of each property that would make the text unreadable.</summary>
    public ReadOnlyMemory<byte> ApplyWhile(Func<ReadOnlyMemory<byte>, bool> isReadable)
    {
        List<Correction> accepted = [];
        foreach (var ofProperty in found.GroupBy(correction => (correction.Owner, correction.Name)))
        {
            List<Correction> more = [.. accepted.Concat(ofProperty).OrderBy(correction => correction.Start)];
            if (isReadable(Apply(more)))
                accepted = more;
        }
        return Apply(accepted);
    }

    private ReadOnlyMemory<byte> Apply(List<Correction> corrections)
    {
        var (corrected, copied) = (new ArrayBufferWriter<byte>(json.Length), 0);
        foreach (var correction in corrections)
        {
            corrected.Write(json.Span[copied..correction.Start]);
            corrected.Write(JsonEncodedText.Encode(correction.Name).EncodedUtf8Bytes);
            copied = correction.Start + correction.Length;
        }
        corrected.Write(json.Span[copied..]);
        return corrected.WrittenMemory;
    }

    private void Visit(JsonElement element, Type declared)
    {
        if (element.ValueKind is not (JsonValueKind.Object or JsonValueKind.Array))
            return;
        var info = options.GetTypeInfo(declared);
        if (info.Kind != JsonTypeInfoKind.None && IsOptional(declared))
        {
            Visit(element, declared.GenericTypeArguments[0]);
        }
        else if ((info.Kind, element.ValueKind) is (JsonTypeInfoKind.Object, JsonValueKind.Object))
        {
            VisitObject(element, info);
        }
        else if ((info.Kind, element.ValueKind) is (JsonTypeInfoKind.Dictionary, JsonValueKind.Object))
        {
            foreach (var entry in element.EnumerateObject())
                Visit(entry.Value, info.ElementType!);
        }
        else if ((info.Kind, element.ValueKind) is (JsonTypeInfoKind.Enumerable, JsonValueKind.Array))
        {
            foreach (var item in element.EnumerateArray())
                Visit(item, info.ElementType!);
        }
    }

    private void VisitObject(JsonElement element, JsonTypeInfo declared)
    {
        var discriminator = declared.PolymorphismOptions?.TypeDiscriminatorPropertyName;
        var info = SubtypeOf(element, declared) ?? declared;
        var properties = PropertiesByType.GetValue(info, PropertiesOf);
        foreach (var stored in element.EnumerateObject())
        {
            var name = stored.Name;
            var property = Match(properties[name], name);
            var wanted = property?.Name ?? (name.Equals(discriminator, StringComparison.OrdinalIgnoreCase) ? discriminator : null);
            if (wanted is null || (wanted != name && WinnerOf(element, wanted)?.Name != name))
                continue;
            if (wanted != name)
            {
                var raw = JsonMarshal.GetRawUtf8PropertyName(stored);
                _ = json.Span.Overlaps(raw, out var start);
                found.Add(new Correction(start, raw.Length, info.Type, wanted));
            }
            if (property is { CustomConverter: null })
                Visit(stored.Value, property.PropertyType);
        }
    }

    private JsonTypeInfo? SubtypeOf(JsonElement element, JsonTypeInfo declared)
    {
        if (declared.PolymorphismOptions is not { } subtypes || WinnerOf(element, subtypes.TypeDiscriminatorPropertyName) is not { } stored)
            return null;
        var id = stored.Value.ToString();
        var subtype = subtypes.DerivedTypes.FirstOrDefault(each => each.TypeDiscriminator?.ToString() == id).DerivedType;
        return subtype is null ? null : options.GetTypeInfo(subtype);
    }

    // Returns null if the name fits no property, or fits several and none of them exactly.
    private static JsonPropertyInfo? Match(IEnumerable<JsonPropertyInfo> similar, string name)
    {
        var (last, count) = (default(JsonPropertyInfo), 0);
        foreach (var property in similar)
        {
            if (property.Name == name)
                return property;
            (last, count) = (property, count + 1);
        }
        return count == 1 ? last : null;
    }

    // Returns the stored property with exactly this name, or else the first one with this name in another case.
    private static JsonProperty? WinnerOf(JsonElement element, string name)
    {
        JsonProperty? first = null;
        foreach (var stored in element.EnumerateObject())
        {
            if (stored.NameEquals(name))
                return stored;
            if (first is null && stored.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
                first = stored;
        }
        return first;
    }

    // JSON skips the value of a computed property. So with extension data, a similar name is better kept there.
    private static ILookup<string, JsonPropertyInfo> PropertiesOf(JsonTypeInfo info)
    {
        var keepsOthers = info.Properties.Any(property => property.IsExtensionData);
        return info.Properties.Where(property => !property.IsExtensionData && (!keepsOthers || IsRead(property)))
            .ToLookup(property => property.Name, StringComparer.OrdinalIgnoreCase);

        bool IsRead(JsonPropertyInfo property) => property is not { Set: null, AssociatedParameter: null }
            || (property.ObjectCreationHandling ?? info.PreferredPropertyObjectCreationHandling) == JsonObjectCreationHandling.Populate;
    }

    private static bool IsOptional(Type type) => Nullable.GetUnderlyingType(type) is not null
        || type is { Namespace: "Microsoft.FSharp.Core", Name: "FSharpOption`1" or "FSharpValueOption`1" };

    private readonly record struct Correction(int Start, int Length, Type Owner, string Name);
}
