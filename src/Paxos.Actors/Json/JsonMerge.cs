using System.Buffers;
using System.Runtime.InteropServices;
using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Paxos.Actors.Json;

/// <summary>
/// A three-way merge of JSON. "Stored" is the register's text, "before" is what the type writes for that text, and "after" is what it
/// writes for the new value. A part that is equal before and after keeps its stored text, with its spelling, digits and comments.
/// </summary>
/// <param name="text">The memory of all stored elements.</param>
/// <param name="keepsUnwritten">False: drops what a setter or a converter may read, but does not write, such as a former name.</param>
/// <param name="isLenient">True for the default codec of registers, which reads more than its options say.</param>
internal sealed class JsonMerge(ReadOnlyMemory<byte> text, bool keepsUnwritten, bool isLenient)
{
    private const string MayHaveMoved = "in a value that the update may have moved";

    private readonly ArrayBufferWriter<byte> output = new();
    private readonly List<string> path = ["$"];

    // An object that is removed in one place and added in another may have moved, and would arrive without its unknown properties.
    private readonly Dictionary<string, DroppedObject> removed = [];
    private readonly List<JsonElement> added = [];

    // An object that seems to have changed in its place may be another one, and would get the unknown properties of its predecessor.
    private readonly List<Part> changed = [];

    // The stored properties that the type lacks, that are not null, and that the result has. Each has what the type writes for its object.
    private readonly List<(UnknownProperty Property, JsonElement Owner)> kept = [];

    /// <summary>The first stored property that the type lacks, that is not null, and that the result has.</summary>
    public UnknownProperty? Unknown => kept is [var first, ..] ? first.Property : null;

    /// <summary>If not null, the result must not be stored. It has a property that the type lacks, and the reason.</summary>
    public (UnknownProperty Property, string Reason)? Ambiguity { get; private set; }

    /// <summary>The objects with unknown data that the result lacks, or that may have given their place to another object.</summary>
    public IReadOnlyCollection<DroppedObject> Dropped => removed.Values;

    /// <summary>Returns the JSON without its indentation, which depends on the depth of the value.</summary>
    public static string Compact(JsonElement value)
    {
        if (!Raw(value).Contains((byte)'\n'))
            return value.GetRawText();
        var compact = new ArrayBufferWriter<byte>();
        using (var writer = new Utf8JsonWriter(compact))
            value.WriteTo(writer);
        return Encoding.UTF8.GetString(compact.WrittenSpan);
    }

    /// <summary>Records a value as removed.</summary>
    public void Drop(JsonElement stored, JsonElement before, TypeModel? model) => OnRemoved(new(-1, [], "", stored, before, null, model));

    public ReadOnlyMemory<byte> Run(JsonElement stored, JsonElement before, JsonElement after, TypeModel? model)
    {
        output.Write(text.Span[..StartOf(stored)]);
        Merge(stored, before, after, model);
        output.Write(text.Span[EndOf(stored)..]);
        FindOverwritten();
        if (removed.Count > 0)
            added.ForEach(FindMoved);
        return output.WrittenMemory;
    }

    private static ReadOnlySpan<byte> Raw(JsonElement value) => JsonMarshal.GetRawUtf8Value(value);

    private static bool AreSame(JsonElement one, JsonElement other) => Raw(one).SequenceEqual(Raw(other));

    private static bool IsNested(JsonElement value) => value.ValueKind is JsonValueKind.Object or JsonValueKind.Array;

    private static OrderedDictionary<string, JsonProperty> PropertiesOf(JsonElement value)
    {
        var properties = new OrderedDictionary<string, JsonProperty>();
        foreach (var property in value.EnumerateObject())
            properties[property.Name] = property;
        return properties;
    }

    private static byte[] Label(JsonProperty property) => [(byte)'"', .. JsonMarshal.GetRawUtf8PropertyName(property), .. "\":"u8];

    // Returns the model of the case or the derived type that a written value has.
    private static TypeModel? Actual(JsonElement value, TypeModel? declared)
    {
        var reader = new Utf8JsonReader(Raw(value), new() { MaxDepth = declared?.Info.Options.MaxDepth ?? 0 });
        var model = reader.Read() ? declared?.CaseOf(reader) : null;
        return model?.Info.PolymorphismOptions is { } types && value.ValueKind == JsonValueKind.Object
            && value.TryGetProperty(types.TypeDiscriminatorPropertyName, out var id)
            && model.Subtypes.FirstOrDefault(each => $"{each.Id}" == id.ToString()).Type is { } derived ? model.Of(derived) : model;
    }

    private bool IgnoresCase(TypeModel? model) => isLenient || model?.IsLeaf != false || model.Info.Options.PropertyNameCaseInsensitive;

    private JsonPropertyInfo? Property(TypeModel? model, string name) =>
        model?.Find(name, IgnoresCase(model)) is >= 0 and int index ? model.Properties[index] : null;

    // A list with a discriminator or a reference is an object, which has the items in "$values".
    private TypeModel? Member(TypeModel? model, string name) => model?.Kind == TypeKind.Collection && name == "$values" ? model
        : model?.Kind == TypeKind.Dictionary ? model.Item : model?.ValueOf(model.Find(name, IgnoresCase(model)));

    // Returns what the type writes after it has read this JSON, or null if it cannot do that without the whole value.
    private JsonElement? Rewrite(TypeModel? model, ReadOnlySpan<byte> json)
    {
        try
        {
            return model is not { IsLeaf: false } ? null : JsonSerializer.SerializeToElement(
                isLenient ? RegisterJson.Read(json, model.Type) : JsonSerializer.Deserialize(json, model.Info), model.Info);
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return null;
        }
    }

    // Returns the name under which the type writes a stored property.
    private string WrittenName(JsonProperty stored, OrderedDictionary<string, JsonProperty> before, TypeModel? model)
    {
        var name = stored.Name;
        if (before.ContainsKey(name))
            return name;
        if (model?.Kind != TypeKind.Dictionary)
        {
            return Property(model, name)?.Name
                ?? before.Keys.FirstOrDefault(other => IgnoresCase(model) && other.Equals(name, StringComparison.OrdinalIgnoreCase))
                ?? name;
        }
        // A key can have several spellings, such as the number and the name of an enum's member.
        return Rewrite(model, [(byte)'{', .. Label(stored), .. Raw(stored.Value), (byte)'}']) is { ValueKind: JsonValueKind.Object } entry
            ? entry.EnumerateObject().Select(property => property.Name).LastOrDefault(name)
            : name;
    }

    private void Merge(JsonElement stored, JsonElement before, JsonElement after, TypeModel? model)
    {
        if (AreSame(stored, before))
        {
            if (!AreSame(before, after))
                added.Add(after);
            output.Write(Raw(after));
        }
        else if (!IsNested(stored) || stored.ValueKind != before.ValueKind || stored.ValueKind != after.ValueKind
            || (model?.IsLeaf != false && !keepsUnwritten))
        {
            if (AreSame(before, after))
                output.Write(Raw(stored));
            else
                Replace(stored, before, after, model);
        }
        else if (Actual(before, model) is var actual && actual != Actual(after, model))
        {
            Doubt(UnknownIn(new(-1, [], "", stored, before, null, model)), "in a value whose type the update has changed");
            Add(after);
        }
        else if (stored.ValueKind == JsonValueKind.Array)
        {
            MergeList(stored, before, after, actual);
        }
        else
        {
            if (path.Count > 1 && !AreSame(before, after))
                changed.Add(new Part(-1, [], PathTo("")[1..], stored, before, after, model));
            MergeObject(stored, before, after, actual);
        }
    }

    private void MergeObject(JsonElement stored, JsonElement before, JsonElement after, TypeModel? model)
    {
        var (old, next) = (PropertiesOf(before), PropertiesOf(after));
        var members = stored.EnumerateObject().Select(property => (Property: property, Name: WrittenName(property, old, model))).ToList();
        // The serializer reads the last of several values for one name.
        var last = new Dictionary<string, int>();
        for (var index = 0; index < members.Count; index++)
            last[members[index].Name] = index;
        var unknown = new HashSet<string>(StringComparer.OrdinalIgnoreCase);
        var parts = new List<Part>();
        foreach (var (index, (property, name)) in members.Index())
        {
            var part = new Part(index, Label(property), $".{property.Name}", property.Value, null, null, Member(model, name));
            var (wasWritten, isWritten) = (old.TryGetValue(name, out var was), next.TryGetValue(name, out var now));
            if (wasWritten && isWritten && last[name] != index)
            {
                if (AreSame(was.Value, now.Value))
                    parts.Add(part);
            }
            else if (isWritten)
            {
                if (last[name] == index)
                    parts.Add(part with { Before = wasWritten ? was.Value : null, After = now.Value });
            }
            else if (wasWritten)
            {
                OnRemoved(part with { Before = was.Value });
            }
            else if (Property(model, name) is { } known && (known.Set is not null || known.AssociatedParameter is not null))
            {
                if (keepsUnwritten)
                    parts.Add(part);
            }
            // Only the type can ask to drop what it lacks. The default of the options does not count.
            else if (model?.Info.UnmappedMemberHandling != JsonUnmappedMemberHandling.Skip)
            {
                if (property.Value.ValueKind != JsonValueKind.Null)
                {
                    kept.Add((new(PathTo(part.Step), model?.Type), before));
                    unknown.Add(name);
                    parts.Add(part);
                }
                // A null is no data. It never stops an update, and makes way for another spelling of its name.
                else if (!next.Keys.Contains(name, StringComparer.OrdinalIgnoreCase))
                {
                    parts.Add(part);
                }
            }
        }
        // The function may have chosen a default on purpose, and another release may have another one, or read a computed property.
        var getsDefaults = model?.Kind == TypeKind.Object && (path.Count == 1 || !AreSame(before, after));
        foreach (var (name, property) in next.Where(each => !last.ContainsKey(each.Key)))
        {
            var hasTwin = unknown.TryGetValue(name, out var twin);
            if (old.TryGetValue(name, out var was) && AreSame(was.Value, property.Value)
                && (!getsDefaults || hasTwin || property.Value.ValueKind == JsonValueKind.Null))
            {
                continue;
            }
            if (hasTwin)
                Doubt(new(PathTo($".{twin}"), model?.Type), $"and the update would store it again as {name}");
            parts.Add(new Part(-1, Label(property), "", default, null, property.Value, default));
        }
        Write(stored, [.. members.Select(member => member.Property.Value)], parts);
    }

    // Items have no names. So an item keeps its stored text only if an equal item is in the new list.
    private void MergeList(JsonElement stored, JsonElement before, JsonElement after, TypeModel? model)
    {
        JsonElement[] items = [.. stored.EnumerateArray()], written = [.. before.EnumerateArray()], next = [.. after.EnumerateArray()];
        var writtenTexts = written.Select(Compact).ToHashSet();
        var old = items.Select((item, index) => new Part(index, [], $"[{index}]", item, BeforeOf(index), null, model?.Item)).ToArray();
        var (sources, doubtful) = ListMatch.Of([.. old.Select(part => Compact(part.Before!.Value))], [.. next.Select(Compact)]);
        var left = old.Select(part => part.Index).Except(sources).ToHashSet();
        foreach (var equal in doubtful.Where(equal => equal.Any(index => !AreSame(items[index], items[equal[0]]))))
            equal.ForEach(index => Doubt(UnknownIn(old[index]), "in one of several list items that the type cannot tell apart"));
        var hasNewItems = sources.Contains(-1);
        foreach (var index in left)
        {
            if (hasNewItems)
                Doubt(UnknownIn(old[index]), "in a list item that the update has changed or replaced");
            else
                OnRemoved(old[index]);
        }
        // A changed item has no unknown properties, but its other values keep their text.
        var fresh = new Part(-1, [], "", default, null, null, default);
        var parts = sources.Select((source, index) =>
            (source >= 0 ? old[source] with { Before = next[index] } : left.Contains(index) ? old[index] : fresh) with
            {
                After = next[index],
            });
        Write(stored, items, [.. parts]);

        // A set or a constructor may change the order and the number of the items, so each is read by itself.
        JsonElement BeforeOf(int index) => index < written.Length && AreSame(items[index], written[index]) ? written[index]
            : Rewrite(model?.Item, Raw(items[index])) is { } alone && writtenTexts.Contains(Compact(alone)) ? alone
            : items.Length == written.Length ? written[index] : items[index];
    }

    /// <param name="values">The stored values in the object or the list.</param>
    private void Write(JsonElement stored, JsonElement[] values, List<Part> parts)
    {
        // The text between the values stays if they keep their places. Otherwise its commas and comments would be misplaced.
        var keepsLayout = values.Length <= parts.Count && parts.Take(values.Length).Index().All(each => each.Item.Index == each.Index);
        var position = StartOf(stored) + 1;
        output.Write(Raw(stored)[..1]);
        foreach (var (index, part) in parts.Index())
        {
            if (keepsLayout && index < values.Length)
            {
                output.Write(text.Span[position..StartOf(part.Stored)]);
                position = EndOf(part.Stored);
            }
            else
            {
                output.Write(index > 0 ? ","u8 : []);
                output.Write(part.Label);
            }
            path.Add(part.Step);
            if (part is { Before: { } before, After: { } after })
                Merge(part.Stored, before, after, part.Model);
            else if (part.After is { } value)
                Add(value);
            else
                output.Write(Raw(part.Stored));
            path.RemoveAt(path.Count - 1);
        }
        output.Write(keepsLayout ? text.Span[position..EndOf(stored)] : Raw(stored)[^1..]);
    }

    private void Add(JsonElement value)
    {
        added.Add(value);
        output.Write(Raw(value));
    }

    private void Replace(JsonElement stored, JsonElement before, JsonElement after, TypeModel? model)
    {
        Drop(stored, before, model);
        Add(after);
    }

    // An object inside the part may move by itself.
    private void OnRemoved(Part part)
    {
        var inside = KeptIn(part);
        OnRemoved(part.Before!.Value, inside.FirstOrDefault().Property);
        foreach (var (property, owner) in inside)
            OnRemoved(owner, property);
    }

    private void OnRemoved(JsonElement before, UnknownProperty? unknown)
    {
        if (unknown is not null && Compact(before) is var written)
            removed.TryAdd(written, new(written, unknown));
    }

    private void FindOverwritten()
    {
        var changes = changed.Select(part => (Part: part, Old: Compact(part.Before!.Value), Next: Compact(part.After!.Value))).ToList();
        var swapped = changes.Select(change => (change.Next, change.Old)).ToHashSet();
        foreach (var (part, old, next) in changes)
        {
            // One value, such as a counter, often reaches the old value of its neighbor. So only a swap counts for it.
            if (part.Before!.Value.GetPropertyCount() > 1 || swapped.Contains((old, next)))
                OnRemoved(part.Before!.Value, UnknownIn(part));
        }
        foreach (var change in changes)
            Doubt(removed.GetValueOrDefault(change.Next)?.Unknown, MayHaveMoved);
    }

    private void FindMoved(JsonElement value)
    {
        if (!IsNested(value))
            return;
        Doubt(removed.GetValueOrDefault(Compact(value))?.Unknown, MayHaveMoved);
        var inner = value.ValueKind == JsonValueKind.Array ? value.EnumerateArray() : value.EnumerateObject().Select(each => each.Value);
        foreach (var each in inner)
            FindMoved(each);
    }

    private UnknownProperty? UnknownIn(Part part) => KeptIn(part).FirstOrDefault().Property;

    private List<(UnknownProperty Property, JsonElement Owner)> KeptIn(Part part)
    {
        if (!IsNested(part.Stored))
            return [];
        var unchanged = new JsonMerge(text, keepsUnwritten, isLenient);
        unchanged.Merge(part.Stored, part.Before!.Value, part.Before.Value, part.Model);
        return unchanged.kept.ConvertAll(each => (each.Property with { Path = PathTo(part.Step) + each.Property.Path[1..] }, each.Owner));
    }

    private void Doubt(UnknownProperty? unknown, string reason) => Ambiguity ??= unknown is null ? null : (unknown, reason);

    private string PathTo(string step) => string.Concat(path) + step;

    private int StartOf(JsonElement stored) =>
        text.Span.Overlaps(Raw(stored), out var offset) ? offset : throw new InvalidOperationException("The value is not in the text.");

    private int EndOf(JsonElement stored) => StartOf(stored) + Raw(stored).Length;

    /// <summary>A property or an item of the result.</summary>
    /// <param name="Index">Its place among the stored ones, or -1.</param>
    /// <param name="Label">The name of a property in quotes, and a colon.</param>
    /// <param name="Step">Its part of a path.</param>
    /// <param name="After">Null: the stored text stays.</param>
    private readonly record struct Part(
        int Index, byte[] Label, string Step, JsonElement Stored, JsonElement? Before, JsonElement? After, TypeModel? Model);
}
