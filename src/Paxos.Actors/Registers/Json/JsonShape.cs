using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json.Serialization.Metadata;

namespace Paxos.Actors.Registers;

/// <summary>The contract of a type in <see cref="RegisterJson"/>, indexed so that <see cref="NameCheck"/> allocates nothing.</summary>
internal sealed class JsonShape
{
    public const int Unknown = -1;
    public const int Ambiguous = -2;

    private static readonly ConditionalWeakTable<Type, JsonShape> Known = [];

    private readonly JsonShape?[] values;
    private readonly Dictionary<string, int>.AlternateLookup<ReadOnlySpan<char>> exact;
    private readonly Dictionary<string, int>.AlternateLookup<ReadOnlySpan<char>> similar;

    private JsonShape(JsonTypeInfo info)
    {
        Info = info;
        Properties = [.. info.Properties.Where(property => !property.IsExtensionData)];
        HasExtensionData = Properties.Length < info.Properties.Count;
        Required = [.. Properties.Index().Where(each => IsRequired(each.Item)).Select(each => each.Index)];
        SkippedFields = info.Kind == JsonTypeInfoKind.Object && !HasExtensionData
            ? [.. StateMember.Of(info).Where(member => member is { IsField: true, IsPublic: true, Json: null })]
            : [];
        EnumKeys = info.KeyType is { IsEnum: true } key ? info.Options.GetConverter(key) as EnumNames.IKeys : null;
        values = new JsonShape?[Properties.Length];
        exact = Properties.Index().ToDictionary(each => each.Item.Name, each => each.Index).GetAlternateLookup<ReadOnlySpan<char>>();
        similar = Properties.Index().GroupBy(each => each.Item.Name, each => each.Index, StringComparer.OrdinalIgnoreCase)
            .ToDictionary(twins => twins.Key, twins => twins.Count() == 1 ? twins.First() : Ambiguous, StringComparer.OrdinalIgnoreCase)
            .GetAlternateLookup<ReadOnlySpan<char>>();
    }

    public JsonTypeInfo Info { get; }

    public JsonPropertyInfo[] Properties { get; }

    public bool HasExtensionData { get; }

    /// <summary>The indexes of the properties that are parameters of the constructor, and have no default.</summary>
    public int[] Required { get; }

    /// <summary>The public fields that JSON neither writes nor reads.</summary>
    public StateMember[] SkippedFields { get; }

    /// <summary>Null unless this is a dictionary whose keys are enums.</summary>
    public EnumNames.IKeys? EnumKeys { get; }

    /// <summary>The shape of the items of a list or a dictionary.</summary>
    public JsonShape Item => field ??= Of(Info.ElementType!);

    public (object? Id, JsonShape Shape)[] Subtypes =>
        field ??= [.. (Info.PolymorphismOptions?.DerivedTypes ?? []).Select(each => (each.TypeDiscriminator, Of(each.DerivedType)))];

    public static JsonShape Of(Type type) => Known.GetValue(type, static type =>
        RegisterJson.Options.GetTypeInfo(type) is var info && info.Kind != JsonTypeInfoKind.None && IsOptional(type)
            ? Of(type.GenericTypeArguments[0])
            : new(info));

    /// <summary>Returns null if the serializer skips the property's value, or leaves it to the app's converter.</summary>
    public JsonShape? ValueOf(int index) => Properties[index] is { CustomConverter: null } and not { Get: null, Set: null }
        ? values[index] ??= Of(Properties[index].PropertyType)
        : null;

    /// <summary>Returns the index of the property with exactly this name, or <see cref="Unknown"/>.</summary>
    public int Find(ReadOnlySpan<char> name) => exact.TryGetValue(name, out var index) ? index : Unknown;

    /// <summary>Like <see cref="Find"/>, but ignores the letter case, and may return <see cref="Ambiguous"/>.</summary>
    public int FindSimilar(ReadOnlySpan<char> name) => similar.TryGetValue(name, out var index) ? index : Unknown;

    /// <summary>
    /// True if a value of this type may have two names in one object that differ only in case. PropertyNameCaseInsensitive refuses such a
    /// type, or lets a name of the extension data overwrite the property.
    /// </summary>
    public bool NeedsExactCase(HashSet<JsonShape> seen) => seen.Add(this)
        && (HasExtensionData || similar.Dictionary.ContainsValue(Ambiguous)
            || (Info.Kind is JsonTypeInfoKind.Enumerable or JsonTypeInfoKind.Dictionary && Item.NeedsExactCase(seen))
            || Properties.Index().Any(each => ValueOf(each.Index)?.NeedsExactCase(seen) == true)
            || Subtypes.Any(each => each.Shape.FindSimilar(Info.PolymorphismOptions!.TypeDiscriminatorPropertyName) != Unknown
                || each.Shape.NeedsExactCase(seen)));

    // A property that the codec itself may omit has a default. JSON fills a record struct through its setters.
    private bool IsRequired(JsonPropertyInfo property) => property is { Get: not null, ShouldSerialize: null }
        && (property.AssociatedParameter is { } parameter
            ? !parameter.HasDefaultValue
            : Info.Type.IsValueType && property.Set is not null && Info.Type.GetConstructors() is [var only]
                && only.GetParameters().Any(each => !each.HasDefaultValue
                    && string.Equals(each.Name, (property.AttributeProvider as MemberInfo)?.Name, StringComparison.OrdinalIgnoreCase)));

    private static bool IsOptional(Type type) => Nullable.GetUnderlyingType(type) is not null
        || type is { Namespace: "Microsoft.FSharp.Core", Name: "FSharpOption`1" or "FSharpValueOption`1" };
}
