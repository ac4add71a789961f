using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Paxos.Actors.Json;

namespace Paxos.Actors.StateMachines;

/// <summary>Asks the classifier of a running release which case it takes for a recorded one.</summary>
/// <remarks>A record has only names, so the samples have null for each value.</remarks>
internal sealed class CaseCheck(TypeModel union)
{
    private bool ReadsOnlyNames =>
        union.Info.Options.TypeClassifiers.Any(factory => factory is JsonUnionTypeStructuralClassifier)
        || union.Type.GetCustomAttributes(inherit: false)
            .Any(mark => mark is JsonUnionAttribute { TypeClassifier: var type } && type == typeof(JsonUnionTypeStructuralClassifier));

    /// <summary>Returns true if JSON of the recorded case would not be read as the case with this name.</summary>
    /// <param name="mayOmit">True: also tries the JSON without the properties that the serializer may omit.</param>
    public bool Misreads(JsonShape recorded, string name, bool mayOmit)
    {
        var model = union.Of(ShapeBuilder.SubtypesOf(union).First(each => each.Name == name).Type);
        if (recorded.Properties is null || model.Kind != TypeKind.Object)
            return false;
        // A classifier of the app may look at the values, and then no sample says anything.
        if (!ReadsOnlyNames && !Selects(model, model.Properties.Select(each => each.Name)))
            return false;
        // Fewer names fit more cases.
        var all = recorded.Properties.Keys.Union(recorded.Computed ?? []).ToList();
        var omitted = model.Properties.Where(each => mayOmit && MayBeOmitted(each)).Select(each => each.Name);
        return !Selects(model, all) || !Selects(model, all.Except(omitted).Except(recorded.Added ?? []));
    }

    private static bool MayBeOmitted(JsonPropertyInfo property) => !property.IsRequired && (property.ShouldSerialize is not null
        || (property.Options.DefaultIgnoreCondition != JsonIgnoreCondition.Never && property.IsGetNullable));

    private bool Selects(TypeModel model, IEnumerable<string> names)
    {
        var sample = new JsonObject(names.Select(name => KeyValuePair.Create<string, JsonNode?>(name, null)));
        var reader = new Utf8JsonReader(Encoding.UTF8.GetBytes(sample.ToJsonString()));
        reader.Read();
        try
        {
            return union.Info.TypeClassifier!(ref reader) == model.Type;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return false;
        }
    }
}
