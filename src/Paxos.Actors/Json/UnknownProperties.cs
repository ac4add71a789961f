using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Paxos.Actors.Json;

/// <summary>Finds the stored data that a type lacks.</summary>
internal static class UnknownProperties
{
    /// <summary>A contract modifier. The serializer then throws <see cref="UnknownPropertyException"/>.</summary>
    public static void Refuse(JsonTypeInfo info)
    {
        if (info.Kind != JsonTypeInfoKind.Object || info.UnmappedMemberHandling is not null
            || info.Properties.Any(each => each.IsExtensionData))
        {
            return;
        }
        var unknown = info.CreateJsonPropertyInfo(typeof(IDictionary<string, JsonElement>), nameof(OnlyNulls));
        (unknown.IsExtensionData, unknown.Get, unknown.Set) = (true, _ => OnlyNulls.Instance, (_, _) => { });
        info.Properties.Add(unknown);
    }

    /// <summary>A contract modifier. A classifier ignores unknown names, so it may mistake a case that a later release has added.</summary>
    /// <param name="plain">Returns the model of a type with the classifier that the app has declared.</param>
    public static void RefuseInCases(JsonTypeInfo info, Func<Type, TypeModel> plain, bool ignoresCase)
    {
        if (info.TypeClassifier is not { } classify || plain(info.Type) is not { Info.TypeClassifier: not null } declared)
            return;
        info.TypeClassifier = (ref reader) =>
        {
            var start = reader;
            var type = classify(ref reader);
            if (type is null || UnknownName(start, declared, declared.Of(type), ignoresCase) is not { } name)
                return type;
            throw new JsonException(
                $"The name '{name}' is unknown to {Remedy.NameOf(type)}, so the value may be a case that {Remedy.NameOf(info.Type)} lacks. "
                + "Add the case or the property. To accept unknown properties, give the case [JsonExtensionData] or "
                + "[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Skip)].");
        };
    }

    private static string? UnknownName(Utf8JsonReader reader, TypeModel declared, TypeModel chosen, bool ignoresCase)
    {
        // A case that has subtypes is not checked here, because its own discriminator or classifier selects the subtype.
        if (chosen is not { Kind: TypeKind.Object, HasExtensionData: false } || (chosen != declared && chosen.Subtypes is not [])
            || chosen.Info.UnmappedMemberHandling == JsonUnmappedMemberHandling.Skip || reader.TokenType != JsonTokenType.StartObject)
        {
            return null;
        }
        for (; reader.Read() && reader.TokenType == JsonTokenType.PropertyName; reader.TrySkip())
        {
            var name = reader.GetString()!;
            var isMetadata = name == declared.Info.PolymorphismOptions?.TypeDiscriminatorPropertyName
                || (name is "$id" or "$ref" && declared.Info.Options.ReferenceHandler is not null);
            reader.Read();
            if (reader.TokenType != JsonTokenType.Null && !isMetadata && chosen.Find(name, ignoresCase) == TypeModel.Unknown)
                return name;
        }
        return null;
    }

    // Gets the unknown properties, and keeps none. A null is no data, so an earlier release may drop it.
    private sealed class OnlyNulls : Dictionary<string, JsonElement>, IDictionary<string, JsonElement>
    {
        public static readonly OnlyNulls Instance = [];

        JsonElement IDictionary<string, JsonElement>.this[string key] { get => this[key]; set => Accept(value); }

        void IDictionary<string, JsonElement>.Add(string key, JsonElement value) => Accept(value);

        private static void Accept(JsonElement value)
        {
            if (value.ValueKind != JsonValueKind.Null)
                throw new UnknownPropertyException();
        }
    }

    public sealed class UnknownPropertyException : JsonException;
}
