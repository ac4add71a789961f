using System.Collections;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Paxos.Actors.Json;

/// <summary>
/// Refuses a stored value that the serializer would skip, because its property has no setter. The codec writes such properties too, so a
/// stored value stays legal if the object has it anyway.
/// </summary>
internal static class UnsetProperties
{
    /// <summary>A contract modifier.</summary>
    public static void Guard(JsonTypeInfo info)
    {
        if (!info.Properties.Any(property => property is { Get: not null, Set: null }))
            return;
        var plain = RegisterJson.Options.GetTypeInfo(info.Type);
        foreach (var member in StateMember.Of(plain).Where(member => IsSkipped(member, plain)).DistinctBy(member => member.Json))
            Guard(info, info.Properties.First(property => property.Name == member.Json!.Name), member);
    }

    private static void Guard(JsonTypeInfo info, JsonPropertyInfo property, StateMember member)
    {
        var get = property.Get!;
        if (property.CustomConverter is null && TypeCheck.Unreadable(RegisterJson.Options, member.Type).Count > 0)
            property = AsElement(info, property);
        // A later setter or the app's callback may still produce the value.
        var (differing, onDeserialized) = (new ConditionalWeakTable<object, object?>(), info.OnDeserialized);
        property.Set = (owner, stored) =>
        {
            if (!AreSame(get(owner), stored, member.Type))
                differing.AddOrUpdate(owner, stored);
        };
        info.OnDeserialized = owner =>
        {
            onDeserialized?.Invoke(owner);
            if (differing.Remove(owner, out var stored) && !AreSame(get(owner), stored, member.Type))
                throw new LostValueException(Remedy.Of(member, $"{Remedy.NameOf(info.Type)}.{member.Name}"));
        };
    }

    // JSON cannot create the property's type, so it reads the stored text as it is.
    private static JsonPropertyInfo AsElement(JsonTypeInfo info, JsonPropertyInfo typed)
    {
        var element = info.CreateJsonPropertyInfo(typeof(JsonElement), typed.Name);
        element.Order = typed.Order;
        element.Get = owner => JsonSerializer.SerializeToElement(typed.Get!(owner), typed.PropertyType, RegisterJson.Options);
        element.ShouldSerialize = (owner, _) => typed.ShouldSerialize?.Invoke(owner, typed.Get!(owner)) ?? true;
        return info.Properties[info.Properties.IndexOf(typed)] = element;
    }

    // A computed property holds no data, unless it shows a field.
    private static bool IsSkipped(StateMember member, JsonTypeInfo owner) => member is { IsRead: false, Json.IsExtensionData: false }
        && (owner.PreferredPropertyObjectCreationHandling != JsonObjectCreationHandling.Populate || StateMember.IsScalar(member.Type))
        && (member.IsStored || TypeCheck.IsLost(member, owner) || StateMember.DataFields(owner.Type).Any(field =>
            field.IsInitOnly && field.Name.TrimStart('_').Equals(member.Name, StringComparison.OrdinalIgnoreCase)));

    // Earlier releases wrote with the default options.
    private static bool AreSame(object? own, object? stored, Type type) => Equals(own, stored)
        || (own, stored) is (ICollection { Count: 0 }, ICollection { Count: 0 })
        || (stored is JsonElement text
            ? JsonElement.DeepEquals(text, JsonSerializer.SerializeToElement(own, type, RegisterJson.Options))
                || JsonElement.DeepEquals(text, JsonSerializer.SerializeToElement(own, type, PlainJson.Options))
            : JsonSerializer.Serialize(own, type, RegisterJson.Options) == JsonSerializer.Serialize(stored, type, RegisterJson.Options));

    /// <summary>Names the property whose value is lost, and the remedy.</summary>
    public sealed class LostValueException(string message) : JsonException(message);
}
