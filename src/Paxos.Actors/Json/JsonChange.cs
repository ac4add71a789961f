using System.Text.Json;

namespace Paxos.Actors.Json;

/// <summary>A stored property with data that its type lacks.</summary>
/// <param name="Owner">The type that lacks it. Null: it is not known.</param>
internal sealed record UnknownProperty(string Path, Type? Owner);

/// <summary>An object that has left its place, although it has unknown data.</summary>
/// <param name="Text">The JSON that its type writes for it.</param>
internal sealed record DroppedObject(string Text, UnknownProperty Unknown);

/// <summary>What one write does to the objects in a register, as its type sees them.</summary>
/// <param name="Before">Null: the write keeps nothing of an earlier value.</param>
internal sealed record JsonChange(byte[]? Before, ReadOnlyMemory<byte> After, IReadOnlyCollection<DroppedObject> Dropped)
{
    // The codec has applied its own limit.
    private static readonly JsonDocumentOptions AnyDepth = new() { MaxDepth = int.MaxValue };

    /// <summary>Returns the JSON of each object that the register has more often than before.</summary>
    public IEnumerable<string> Added()
    {
        var had = (Before is null ? [] : ObjectsIn(JsonElement.Parse(Before, AnyDepth))).CountBy(text => text).ToDictionary();
        return ObjectsIn(JsonElement.Parse(After.Span, AnyDepth)).CountBy(text => text)
            .Where(each => each.Value > had.GetValueOrDefault(each.Key))
            .Select(each => each.Key);
    }

    private static IEnumerable<string> ObjectsIn(JsonElement value) => value.ValueKind switch
    {
        JsonValueKind.Object => value.EnumerateObject().SelectMany(each => ObjectsIn(each.Value)).Append(JsonMerge.Compact(value)),
        JsonValueKind.Array => value.EnumerateArray().SelectMany(ObjectsIn),
        _ => [],
    };
}
