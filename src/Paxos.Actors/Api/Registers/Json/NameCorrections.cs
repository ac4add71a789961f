using System.Buffers;
using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using System.Text.Unicode;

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

    // The objects that contain corrections. Each comes before the object that contains it. Null: they are not needed.
    private readonly List<StoredObject>? objects;

    /// <param name="mayReject">True if <see cref="ApplyReadable"/> will be called, which needs several times the memory.</param>
    /// <exception cref="JsonException">The text is not JSON.</exception>
    public NameCorrections(ReadOnlyMemory<byte> json, Type type, JsonSerializerOptions options, bool mayReject = false)
    {
        (this.json, this.options, objects) = (json, options, mayReject ? [] : null);
        if (options.GetTypeInfo(type).Kind == JsonTypeInfoKind.None)
            return;
        using var document = JsonDocument.Parse(json, Syntax);
        Visit(document.RootElement, type);
    }

    /// <summary>Returns the text with the names of the type. All other bytes stay as they are.</summary>
    public ReadOnlyMemory<byte> ApplyAll() => found.Count == 0 ? json : Apply(json.Span, 0, found);

    /// <summary>Like <see cref="ApplyAll"/>, but rejects each correction that would make the text unreadable.</summary>
    /// <remarks>
    /// Each object is tried alone, at most once as a whole and once for each property of its type. So the cost is linear in the size.
    /// </remarks>
    public ReadOnlyMemory<byte> ApplyReadable(Type type, Func<ReadOnlyMemory<byte>, Type, bool> isReadable)
    {
        foreach (var stored in objects!)
            RejectUnreadable(stored, isReadable);
        if (!isReadable(Apply(json.Span, 0, found), type))
            Reject([.. found.Where(correction => correction.IsApplied)]);
        return Apply(json.Span, 0, found);
    }

    /// <summary>Returns the corrected text without the properties that <see cref="ApplyReadable"/> has rejected.</summary>
    public ReadOnlyMemory<byte> WithoutRejected()
    {
        var text = json.ToArray();
        foreach (var correction in found.Where(correction => correction.IsRejected))
            text.AsSpan((correction.Start - 1)..correction.PropertyEnd).Fill((byte)' ');
        return Apply(text, 0, found);
    }

    /// <summary>Returns the first occurrence of each property that <see cref="ApplyReadable"/> has rejected.</summary>
    public List<UnreadableProperty> Rejected()
    {
        using var document = JsonDocument.Parse(json, Syntax);
        var firsts = found.Where(correction => correction.IsRejected).DistinctBy(correction => (correction.Owner, correction.Name));
        return [.. firsts.Select(each => new UnreadableProperty(each.Owner, each.Name, $"${PathTo(each.Start, document.RootElement)}"))];
    }

    private void RejectUnreadable(StoredObject stored, Func<ReadOnlyMemory<byte>, Type, bool> isReadable)
    {
        var inside = found[stored.Corrections];
        if (!inside.Any(correction => correction.IsApplied) || IsReadable())
            return;
        var ofProperties = stored.Properties.GroupBy(property => property.Name, property => found[property.Corrections])
            .Select(lists => lists.SelectMany(list => list).Where(correction => correction.IsApplied).ToList())
            .Where(corrections => corrections.Count > 0)
            .ToList();
        inside.ForEach(correction => correction.IsApplied = false);
        foreach (var corrections in ofProperties)
        {
            corrections.ForEach(correction => correction.IsApplied = true);
            if (ofProperties.Count == 1 || !IsReadable())
                Reject(corrections);
        }

        bool IsReadable() => isReadable(Apply(json.Span.Slice(stored.Start, stored.Length), stored.Start, inside), stored.Type);
    }

    // The names within the value of a rejected property stay as they are, but are not to blame.
    private static void Reject(List<Correction> corrections)
    {
        var rejectedUntil = 0;
        foreach (var correction in corrections)
        {
            (correction.IsApplied, correction.IsRejected) = (false, correction.Start > rejectedUntil);
            rejectedUntil = Math.Max(rejectedUntil, correction.PropertyEnd);
        }
    }

    /// <param name="offset">The position of the part in the whole text.</param>
    private static ReadOnlyMemory<byte> Apply(ReadOnlySpan<byte> part, int offset, List<Correction> corrections)
    {
        var (corrected, copied) = (new ArrayBufferWriter<byte>(part.Length), 0);
        foreach (var correction in corrections)
        {
            if (!correction.IsApplied)
                continue;
            corrected.Write(part[copied..(correction.Start - offset)]);
            corrected.Write(JsonEncodedText.Encode(correction.Name).EncodedUtf8Bytes);
            copied = correction.Start - offset + correction.Length;
        }
        corrected.Write(part[copied..]);
        return corrected.WrittenMemory;
    }

    private string PathTo(int nameStart, JsonElement element)
    {
        if (element.ValueKind == JsonValueKind.Array)
        {
            var (index, item) = element.EnumerateArray().Index().Last(each => StartOf(each.Item) < nameStart);
            return $"[{index}]{PathTo(nameStart, item)}";
        }
        var stored = element.EnumerateObject().Last(each => StartOf(each) <= nameStart);
        return StartOf(stored) == nameStart ? $".{NameOf(stored)}" : $".{NameOf(stored)}{PathTo(nameStart, stored.Value)}";
    }

    private int StartOf(JsonElement element) => StartOf(JsonMarshal.GetRawUtf8Value(element));

    // The position after the opening quote of the name.
    private int StartOf(JsonProperty stored) => StartOf(JsonMarshal.GetRawUtf8PropertyName(stored));

    // Overlaps cannot locate an empty name.
    private int StartOf(ReadOnlySpan<byte> raw) =>
        (int)Unsafe.ByteOffset(in MemoryMarshal.GetReference(json.Span), in MemoryMarshal.GetReference(raw));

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
        var (start, length) = (StartOf(element), JsonMarshal.GetRawUtf8Value(element).Length);
        List<(string Name, Range Corrections)>? corrected = null;
        Dictionary<string, string>? winners = null;
        Correction? previous = null;
        foreach (var stored in element.EnumerateObject())
        {
            previous?.PropertyEnd = StartOf(stored) - 1;
            previous = null;
            var name = NameOf(stored);
            var property = Match(properties[name], name);
            var wanted = property?.Name ?? (name.Equals(discriminator, StringComparison.OrdinalIgnoreCase) ? discriminator : null);
            if (wanted is null || (wanted != name && WinningName(wanted) != name))
                continue;
            var first = found.Count;
            if (wanted != name)
            {
                var raw = JsonMarshal.GetRawUtf8PropertyName(stored);
                previous = new Correction(StartOf(raw), raw.Length, info.Type, wanted) { PropertyEnd = start + length - 1 };
                found.Add(previous);
            }
            if (property is { CustomConverter: null })
                Visit(stored.Value, property.PropertyType);
            if (found.Count > first && objects is not null)
                (corrected ??= new(capacity: 1)).Add((wanted, first..found.Count));
        }
        if (corrected is not null)
            objects!.Add(new StoredObject(start, length, declared.Type, corrected));

        // A text may repeat one name thousands of times, so the object is searched only once for each.
        string WinningName(string wanted) =>
            (winners ??= []).GetValueOrDefault(wanted) ?? (winners[wanted] = NameOf(WinnerOf(element, wanted)!.Value));
    }

    private JsonTypeInfo? SubtypeOf(JsonElement element, JsonTypeInfo declared)
    {
        if (declared.PolymorphismOptions is not { } subtypes || WinnerOf(element, subtypes.TypeDiscriminatorPropertyName) is not { } stored)
            return null;
        var id = stored.Value.ToString();
        var subtype = subtypes.DerivedTypes.FirstOrDefault(each => each.TypeDiscriminator?.ToString() == id).DerivedType;
        return subtype is null ? null : options.GetTypeInfo(subtype);
    }

    // The serializer skips an unknown name with invalid bytes, so such a name must not keep the others from being corrected.
    private static string NameOf(JsonProperty stored) => JsonMarshal.GetRawUtf8PropertyName(stored) is var raw && Utf8.IsValid(raw)
        ? stored.Name
        : Encoding.UTF8.GetString(raw);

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
            if (first is null && NameOf(stored).Equals(name, StringComparison.OrdinalIgnoreCase))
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

    private sealed record Correction(int Start, int Length, Type Owner, string Name)
    {
        /// <summary>The position of the next property, or of the closing brace.</summary>
        public int PropertyEnd { get; set; }

        public bool IsApplied { get; set; } = true;

        public bool IsRejected { get; set; }
    }

    /// <param name="Properties">Each has the indexes of the corrections in its name and its value.</param>
    private sealed record StoredObject(int Start, int Length, Type Type, List<(string Name, Range Corrections)> Properties)
    {
        public Range Corrections => Properties[0].Corrections.Start..Properties[^1].Corrections.End;
    }
}
