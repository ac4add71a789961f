using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Paxos.Actors.Json;

namespace Paxos.Actors.StateMachines;

/// <summary>Compares the properties in a snapshot with those of the state's type, so that a restore drops and invents nothing.</summary>
internal static class StoredProperties
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> WithParameters = [];
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> WithoutParameters = [];

    /// <param name="options">Options that can read the JSON.</param>
    /// <param name="needsParameters">True: the JSON must have each parameter of a constructor that has no default.</param>
    /// <exception cref="FormatException">A property is unknown or missing. The message names it, and the remedy.</exception>
    public static void Check<T>(ReadOnlySpan<byte> json, JsonSerializerOptions options, bool needsParameters)
    {
        var checking = (needsParameters ? WithParameters : WithoutParameters).GetValue(options, own => Checking(own, needsParameters));
        try
        {
            JsonSerializer.Deserialize<T>(json, checking);
        }
        catch (UnknownProperties.UnknownPropertyException e)
        {
            throw new FormatException($"The state's type lacks {e.Path}. The snapshot contains that property. "
                + "If you have renamed it, keep its stored name with [JsonPropertyName]. Only to discard its data, declare that property "
                + "again with [JsonIgnore].");
        }
        catch (JsonException e)
        {
            throw new FormatException($"The snapshot lacks a value for a constructor at {e.Path}. {e.Message} If you have renamed it, "
                + "keep its stored name with [JsonPropertyName]. Give that parameter a default if it is new, and do not make it required. "
                + "In a struct, also mark the constructor with [JsonConstructor]. If results have it, see docs/guide/changes.md.", e);
        }
    }

    private static JsonSerializerOptions Checking(JsonSerializerOptions own, bool needsParameters)
    {
        var resolver = own.TypeInfoResolver!;
        resolver = needsParameters ? resolver.WithAddedModifier(info => RequireParameters(info, own)) : resolver;
        resolver = resolver.WithAddedModifier(UnknownProperties.Refuse);
        return new(own) { RespectRequiredConstructorParameters = needsParameters, TypeInfoResolver = resolver };
    }

    private static void RequireParameters(JsonTypeInfo info, JsonSerializerOptions own)
    {
        if (info.Properties.Count == 0)
            return;
        var model = TypeModel.Of(own, info.Type);
        foreach (var property in info.Properties)
        {
            var isRequired = model.Required.Contains(model.Find(property.Name)) || LosesDefault(property);
            property.IsRequired = isRequired && !MayBeOmitted(property, own);
        }
    }

    private static bool MayBeOmitted(JsonPropertyInfo property, JsonSerializerOptions options) =>
        property is not { Get: not null, ShouldSerialize: null, IsExtensionData: false }
        || (property.Set is null && (options.IgnoreReadOnlyProperties || property.AssociatedParameter is null))
        || options.DefaultIgnoreCondition == JsonIgnoreCondition.WhenWritingDefault
        || (options.DefaultIgnoreCondition == JsonIgnoreCondition.WhenWritingNull
            && (!property.PropertyType.IsValueType || Nullable.GetUnderlyingType(property.PropertyType) is not null));

    // JSON fills a zeroed struct, and so bypasses the defaults of its constructor.
    private static bool LosesDefault(JsonPropertyInfo property) =>
        property is { DeclaringType.IsValueType: true, AssociatedParameter: null, AttributeProvider: MemberInfo member }
        && property.DeclaringType.GetConstructors() is [var only]
        && only.GetParameters().Any(parameter => member.Name.Equals(parameter.Name, StringComparison.OrdinalIgnoreCase)
            && parameter is { HasDefaultValue: true, DefaultValue: { } value }
            && !(parameter.ParameterType.IsValueType && value.Equals(Activator.CreateInstance(parameter.ParameterType))));
}
