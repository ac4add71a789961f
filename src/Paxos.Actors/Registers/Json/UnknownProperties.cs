using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Paxos.Actors.Registers;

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
