using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;

namespace Paxos.Actors.StateMachines;

/// <summary>A property, a subtype or a value in a command that a shape does not have.</summary>
/// <param name="Steps">The names and indexes that lead to it.</param>
/// <param name="Value">The subtype or the value. Null: the property itself is unknown.</param>
internal sealed record UnknownPart(object[] Steps, string? Value)
{
    public string Path => $"${string.Concat(Steps.Select(step => step is string name ? $".{name}" : $"[{step}]"))}";

    public override string ToString() => Value is null ? $"the property {Path}" : $"{Path} to {Value}";
}

/// <summary>Walks the JSON of a command along a shape.</summary>
/// <param name="onlySet">True: skips computed properties, the values null, false and 0, and types that decoding checks.</param>
internal sealed class UnknownParts(JsonShape[] shapes, bool ignoresCase, bool onlySet)
{
    private readonly List<(string? Name, int Index)> steps = [];
    private readonly List<UnknownPart> found = [];

    public static List<UnknownPart> In(JsonElement command, JsonShape[] shapes, JsonSerializerOptions options, bool onlySet)
    {
        var walk = new UnknownParts(shapes, options.PropertyNameCaseInsensitive, onlySet);
        walk.Visit(command, shapes[0]);
        return walk.found;
    }

    private static bool IsSet(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Null or JsonValueKind.False => false,
        JsonValueKind.Number => !value.TryGetDouble(out var number) || number != 0,
        _ => true,
    };

    private static JsonTokenType TokenOf(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => JsonTokenType.StartObject,
        JsonValueKind.Array => JsonTokenType.StartArray,
        JsonValueKind.String => JsonTokenType.String,
        JsonValueKind.Number => JsonTokenType.Number,
        _ => JsonTokenType.True,
    };

    // A release may have widened an integer, or may have made a type one case of a union. Options may write a number in quotes.
    private static bool Fits(JsonElement value, JsonShape shape) => (shape.Token, TokenOf(value)) switch
    {
        (JsonTokenType.Number, JsonTokenType.Number or JsonTokenType.String) => shape.Members is not null
            || shape.Range is null || IsInRange(JsonMarshal.GetRawUtf8Value(value).Trim((byte)'"'), shape),
        (JsonTokenType.None, _) or (JsonTokenType.StartArray, JsonTokenType.StartObject) => true,
        (JsonTokenType.String, JsonTokenType.Number) => shape.Members is not null,
        var (expected, actual) => expected == actual,
    };

    private static bool IsInRange(ReadOnlySpan<byte> text, JsonShape shape) =>
        Int128.TryParse(text, CultureInfo.InvariantCulture, out var own) && shape.Range is var (min, max) && min <= own && own <= max;

    private static bool HasDiscriminator(JsonElement value, JsonShape shape) =>
        shape.Discriminator is { } name && value.ValueKind == JsonValueKind.Object && value.TryGetProperty(name, out _);

    private static bool HasNumber(JsonShape shape, decimal number)
    {
        Int128 flags = 0;
        foreach (var member in shape.Members!.Values)
        {
            // An enum that is written as names has no numbers to compare.
            if (member is not { } known || known == number)
                return true;
            flags |= (Int128)known;
        }
        return shape.IsFlags && ((Int128)number & ~flags) == 0;
    }

    private static bool HasName(JsonShape shape, string name) => shape.Members!.ContainsKey(name) || !shape.Members.ContainsValue(null)
        || (shape.IsFlags && name.Split(", ").All(shape.Members.ContainsKey));

    private void Visit(JsonElement value, JsonShape shape)
    {
        if (!onlySet && (value.ValueKind == JsonValueKind.Null ? shape.IsNullable == false : !Fits(value, shape)))
            Report(value.GetRawText());
        else if (shape.Cases is not null && value.ValueKind != JsonValueKind.Null && !HasDiscriminator(value, shape))
            VisitCases(value, shape);
        else if (shape.Members is not null)
            VisitEnum(value, shape);
        else if (value.ValueKind == JsonValueKind.Array && shape.Items is { } items)
            VisitItems(value, shapes[items]);
        else if (value.ValueKind == JsonValueKind.Object && (shape.Properties is not null || shape.Items is not null))
            VisitObject(value, shape);
    }

    // The case that knows most of the value counts.
    private void VisitCases(JsonElement value, JsonShape owner)
    {
        var cases = owner.Cases!.Values.Select(position => shapes[position]).Concat(owner.IsUnion ? [] : [owner with { Cases = null }]);
        var closest = cases.Where(each => each.Token == TokenOf(value) || each.Token == JsonTokenType.None).Select(each =>
        {
            var walk = new UnknownParts(shapes, ignoresCase, onlySet);
            walk.steps.AddRange(steps);
            walk.Visit(value, each);
            return walk.found;
        }).MinBy(parts => parts.Count);
        if (closest is null)
            Report(value.GetRawText());
        found.AddRange(closest ?? []);
    }

    private void VisitEnum(JsonElement value, JsonShape shape)
    {
        var isKnown = value.ValueKind switch
        {
            JsonValueKind.Number => !value.TryGetDecimal(out var number) || HasNumber(shape, number),
            JsonValueKind.String => HasName(shape, value.GetString()!),
            _ => true,
        };
        if (!isKnown && (!onlySet || IsSet(value)))
            Report(value.GetRawText());
    }

    private void VisitItems(JsonElement array, JsonShape shape)
    {
        if (shape.IsUnknown)
            return;
        var index = 0;
        foreach (var item in array.EnumerateArray())
        {
            steps.Add((null, index++));
            Visit(item, shape);
            steps.RemoveAt(steps.Count - 1);
        }
    }

    private void VisitObject(JsonElement value, JsonShape declared)
    {
        var shape = declared;
        if (declared.Discriminator is { } discriminator && value.TryGetProperty(discriminator, out var subtype))
        {
            if (!declared.Subtypes!.TryGetValue(subtype.ToString(), out var position))
            {
                steps.Add((discriminator, 0));
                Report(subtype.GetRawText());
                steps.RemoveAt(steps.Count - 1);
                return;
            }
            shape = shapes[position];
        }
        foreach (var property in value.EnumerateObject())
        {
            var name = property.Name;
            steps.Add((name, 0));
            // ReferenceHandler.Preserve writes these names.
            if (name != declared.Discriminator && name is not ("$id" or "$ref"))
                VisitProperty(name, property.Value, shape);
            steps.RemoveAt(steps.Count - 1);
        }
    }

    private void VisitProperty(string name, JsonElement value, JsonShape owner)
    {
        if (owner is { Keys: { } keys, Items: { } values })
        {
            var key = shapes[keys];
            if (key.Members is not null ? !HasName(key, name) : key.Range is not null && !IsInRange(Encoding.UTF8.GetBytes(name), key))
                Report("a value");
            Visit(value, shapes[values]);
        }
        // A collection with metadata is an object, whose items are in "$values".
        else if (owner.Items is not null)
            Visit(value, owner);
        else if (owner.Properties is null)
            return;
        else if (Find(owner.Properties, name) is { } position)
            Visit(value, shapes[position]);
        else if (!onlySet || (IsSet(value) && !owner.HasExtensionData && owner.Computed?.Contains(name, Comparer) != true))
            Report(value: null);
    }

    private StringComparer Comparer => ignoresCase ? StringComparer.OrdinalIgnoreCase : StringComparer.Ordinal;

    private int? Find(Dictionary<string, int> properties, string name)
    {
        if (properties.TryGetValue(name, out var position))
            return position;
        foreach (var property in properties)
        {
            if (Comparer.Equals(property.Key, name))
                return property.Value;
        }
        return null;
    }

    private void Report(string? value) => found.Add(new UnknownPart([.. steps.Select(step => step.Name ?? (object)step.Index)], value));
}
