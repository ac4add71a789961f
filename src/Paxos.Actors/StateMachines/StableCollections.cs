using System.Collections.Immutable;
using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Paxos.Actors.Json;

namespace Paxos.Actors.StateMachines;

/// <summary>Lets JSON create the immutable hash collections of strings with the comparer <see cref="HashOrder.Stable"/>.</summary>
/// <remarks>
/// Keys with one hash enumerate in the order of their additions. Only the snapshot has that order, so a later change of the comparer
/// would lose it.
/// </remarks>
/// <param name="own">The options of the app. A collection for which they have a converter is left to that converter.</param>
internal sealed class StableCollections(JsonSerializerOptions own) : IJsonTypeInfoResolver
{
    private static readonly MethodInfo OfDictionary =
        typeof(StableCollections).GetMethod(nameof(Dictionary), StateMember.Declared | BindingFlags.Static)!;

    public JsonTypeInfo? GetTypeInfo(Type type, JsonSerializerOptions options)
    {
        if (type.Namespace != typeof(ImmutableList).Namespace || type.GenericTypeArguments.FirstOrDefault() != typeof(string)
            || own.Converters.Any(converter => converter.CanConvert(type)))
        {
            return null;
        }
        var definition = type.GetGenericTypeDefinition();
        return definition == typeof(ImmutableHashSet<>) ? Set<ImmutableHashSet<string>>(options)
            : definition == typeof(IImmutableSet<>) ? Set<IImmutableSet<string>>(options)
            : definition == typeof(ImmutableDictionary<,>) || definition == typeof(IImmutableDictionary<,>)
                ? (JsonTypeInfo)OfDictionary.MakeGenericMethod(type, type.GenericTypeArguments[1]).Invoke(null, [options])!
            : null;
    }

    private static JsonTypeInfo<TSet> Set<TSet>(JsonSerializerOptions options)
        where TSet : class, IEnumerable<string> =>
        JsonMetadataServices.CreateImmutableEnumerableInfo<TSet, string>(
            options, new(), items => (TSet)(object)ImmutableHashSet.CreateRange(HashOrder.Stable, items));

    private static JsonTypeInfo<TDictionary> Dictionary<TDictionary, T>(JsonSerializerOptions options)
        where TDictionary : class, IReadOnlyDictionary<string, T> =>
        JsonMetadataServices.CreateImmutableDictionaryInfo<TDictionary, string, T>(
            options, new(), items => (TDictionary)(object)ImmutableDictionary.CreateRange(HashOrder.Stable, items));
}
