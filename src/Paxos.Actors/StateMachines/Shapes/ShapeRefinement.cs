using System.Text.Json;
using static Paxos.Actors.StateMachines.ShapeComparison;

namespace Paxos.Actors.StateMachines;

/// <summary>Copies a recorded shape, and takes from a release what the record leaves open. The release's additions stay out.</summary>
/// <remarks>A record from log rules 13 lacks the types of scalars and the cases of unions. A release may respell an enum member.</remarks>
internal sealed class ShapeRefinement(JsonShape[] recorded, JsonShape[] release)
{
    private readonly List<JsonShape> shapes = [];
    private readonly Dictionary<(int?, int?), int> positions = [];

    public static JsonShape[]? Of(JsonShape[]? recorded, JsonShape[]? release)
    {
        if (recorded is null || release is null)
            return recorded ?? release;
        var refinement = new ShapeRefinement(recorded, release);
        refinement.Add(0, 0);
        return [.. refinement.shapes];
    }

    // One recorded type may be two in the release, so each pair gets a position. Null: only the other shape has the part.
    private int Add(int? from, int? to)
    {
        if (from is { } open && recorded[open].IsUnknown && to is { } known && release[known] is { IsOpaque: true })
            from = null;
        if (positions.TryGetValue((from, to), out var position))
            return position;
        positions[(from, to)] = position = shapes.Count;
        var next = to is null ? new JsonShape() : release[to.Value];
        var shape = (from is null ? next : recorded[from.Value]) with { };
        shapes.Add(shape);
        if (shape is { IsOpaque: false, Token: JsonTokenType.None } && shape.Form == next.Form && !next.IsOpaque)
            (shape.Scalar, shape.Token, shape.IsNullable) = (next.Scalar, next.Token, next.IsNullable);
        var respelled = next.Members?.Where(each =>
            each.Value is not null && shape.Members?.ContainsValue(each.Value) == true && !shape.Members.ContainsKey(each.Key));
        shape.Respelled = respelled?.Any() == true ? respelled.ToDictionary() : null;
        shape.Properties = Map(shape.Properties, name => Find(next.Properties, name));
        shape.Subtypes = Map(shape.Subtypes, name => Find(next.Subtypes, name));
        shape.Cases = Map(shape.Cases, name => Find(next.Cases, Successor(name, recorded, shape, release, next)));
        shape.Items = shape.Items is { } items ? Part(items, next.Items) : null;
        shape.Keys = shape.Keys is { } keys ? Part(keys, next.Keys) : null;
        return position;

        Dictionary<string, int>? Map(Dictionary<string, int>? parts, Func<string, int?> successor) =>
            parts?.ToDictionary(each => each.Key, each => Part(each.Value, successor(each.Key)));

        int Part(int own, int? successor) => Add(from is null ? null : own, successor);
    }
}
