using System.Collections.Concurrent;
using System.Numerics;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization.Metadata;

namespace Paxos.Actors.Json;

/// <summary>How JSON maps a type. A scalar has a converter of the serializer, and a converted type has any other one.</summary>
internal enum TypeKind { Scalar, Enum, Converted, Collection, Dictionary, Object, Union }

/// <summary>The one model of an app's type that all checks use. A nullable type has the model of its value.</summary>
/// <remarks>It follows the contract of System.Text.Json, and is indexed so that <see cref="NameCheck"/> allocates nothing.</remarks>
internal sealed class TypeModel
{
    public const int Unknown = -1;
    public const int Ambiguous = -2;

    private static readonly ConditionalWeakTable<JsonSerializerOptions, ConcurrentDictionary<Type, TypeModel>> Known = [];

    private readonly ConcurrentDictionary<Type, TypeModel> related;
    private readonly TypeModel?[] values;
    private readonly Dictionary<string, int>.AlternateLookup<ReadOnlySpan<char>> exact;
    private readonly Dictionary<string, int>.AlternateLookup<ReadOnlySpan<char>> similar;
    private bool? needsExactCase;

    private TypeModel(JsonTypeInfo info, ConcurrentDictionary<Type, TypeModel> related)
    {
        (Info, Type, Kind, this.related) = (info, info.Type, KindOf(info, info.Kind), related);
        IsClassified = Kind == TypeKind.Union || (!IsLeaf && info.TypeClassifier is not null);
        Properties = [.. info.Properties.Where(property => !property.IsExtensionData)];
        values = new TypeModel?[Properties.Length];
        exact = Properties.Index().ToDictionary(each => each.Item.Name, each => each.Index).GetAlternateLookup<ReadOnlySpan<char>>();
        similar = Properties.Index().GroupBy(each => each.Item.Name, each => each.Index, StringComparer.OrdinalIgnoreCase)
            .ToDictionary(twins => twins.Key, twins => twins.Count() == 1 ? twins.First() : Ambiguous, StringComparer.OrdinalIgnoreCase)
            .GetAlternateLookup<ReadOnlySpan<char>>();
        HasExtensionData = Properties.Length < info.Properties.Count;
    }

    public JsonTypeInfo Info { get; }

    public Type Type { get; }

    public TypeKind Kind { get; }

    public JsonPropertyInfo[] Properties { get; }

    public bool HasExtensionData { get; }

    /// <summary>True if the content of a value selects one of the <see cref="Subtypes"/>, without a discriminator.</summary>
    public bool IsClassified { get; }

    /// <summary>True if a converter reads the whole value, so nothing is known of its parts.</summary>
    public bool IsLeaf => Kind <= TypeKind.Converted;

    /// <summary>True if each value has one of the <see cref="Subtypes"/>.</summary>
    public bool IsAbstract => Kind == TypeKind.Union || (Type.IsAbstract && Info.PolymorphismOptions is not null);

    public StateMember[] Members => field ??= IsLeaf || Kind == TypeKind.Union ? [] : StateMember.Of(Info);

    /// <summary>The indexes of the properties that are parameters of the constructor, and have no default.</summary>
    public int[] Required => field ??= [.. Properties.Index().Where(each => IsRequired(each.Item)).Select(each => each.Index)];

    /// <summary>The items of a collection, or the values of a dictionary.</summary>
    public TypeModel? Item => Kind is TypeKind.Collection or TypeKind.Dictionary ? field ??= Of(Info.ElementType!) : null;

    /// <summary>The derived types with their discriminators, or the cases of a union.</summary>
    public (object? Id, Type Type)[] Subtypes => field ??= Kind == TypeKind.Union
        ? [.. Info.UnionCases.Select(each => ((object?)null, each.CaseType))]
        : [.. (Info.PolymorphismOptions?.DerivedTypes ?? []).Select(each => (each.TypeDiscriminator, each.DerivedType))];

    /// <summary>The model of the value in an option of F#, or this one.</summary>
    public TypeModel Content => field ??=
        !IsLeaf && Type is { Namespace: "Microsoft.FSharp.Core", Name: "FSharpOption`1" or "FSharpValueOption`1" }
            ? Of(Type.GenericTypeArguments[0]).Content
            : this;

    /// <summary>The first token of a value. True stands for both booleans, and None for any token.</summary>
    public JsonTokenType Token => Kind switch
    {
        TypeKind.Object or TypeKind.Dictionary => JsonTokenType.StartObject,
        TypeKind.Collection => JsonTokenType.StartArray,
        TypeKind.Enum => JsonTokenType.Number,
        _ when Kind != TypeKind.Scalar || Type.Namespace is not ("System" or "System.Numerics") || Type == typeof(object) => default,
        _ when Type != typeof(char) && Type.GetInterface(typeof(INumberBase<>).Name) is not null => JsonTokenType.Number,
        _ => Type == typeof(bool) ? JsonTokenType.True : JsonTokenType.String,
    };

    /// <summary>
    /// True if a value may have two names in one object that differ only in case. PropertyNameCaseInsensitive refuses such a type, or lets
    /// a name of the extension data overwrite the property.
    /// </summary>
    public bool NeedsExactCase => needsExactCase ??= HasTwins([]);

    /// <exception cref="NotSupportedException">The kind of the type is unknown. The serializer throws if the type is invalid.</exception>
    public static TypeModel Of(JsonSerializerOptions options, Type type) => Of(options, type, Known.GetOrCreateValue(options));

    /// <exception cref="NotSupportedException">A later .NET has added this kind, so no check would see the parts of the type.</exception>
    public static TypeKind KindOf(JsonTypeInfo info, JsonTypeInfoKind kind) => kind switch
    {
        JsonTypeInfoKind.None when info.Type.IsEnum => TypeKind.Enum,
        JsonTypeInfoKind.None when info.Converter.GetType().Assembly == typeof(JsonSerializer).Assembly => TypeKind.Scalar,
        JsonTypeInfoKind.None => TypeKind.Converted,
        JsonTypeInfoKind.Enumerable => TypeKind.Collection,
        JsonTypeInfoKind.Dictionary => TypeKind.Dictionary,
        JsonTypeInfoKind.Object => TypeKind.Object,
        JsonTypeInfoKind.Union => TypeKind.Union,
        _ => throw new NotSupportedException($"The type {Remedy.NameOf(info.Type)} has the kind {kind}, which Paxos cannot check."),
    };

    /// <summary>A contract modifier. Options that read more than the plain ones would make the cases of a union ambiguous.</summary>
    public static void Classify(JsonTypeInfo info, Func<Type, TypeModel> plain)
    {
        if (info.Kind == JsonTypeInfoKind.Union && plain(info.Type) is var union)
            info.TypeClassifier = (ref reader) => union.Classify(reader) ?? throw new JsonException(Remedy.OfCase(union.Type));
    }

    /// <summary>Returns a resolver whose unions select their cases as with the plain options.</summary>
    public static IJsonTypeInfoResolver ClassifyingLike(JsonSerializerOptions plain, IJsonTypeInfoResolver resolver) =>
        resolver.WithAddedModifier(info => Classify(info, union => Of(plain, union)));

    /// <summary>Returns the model of another type with the same options.</summary>
    public TypeModel Of(Type type) => Of(Info.Options, type, related);

    /// <summary>Returns null if the serializer skips the property's value, or leaves it to the app's converter.</summary>
    public TypeModel? ValueOf(int index) => index >= 0 && Properties[index] is { CustomConverter: null } and not { Get: null, Set: null }
        ? values[index] ??= Of(Properties[index].PropertyType)
        : null;

    /// <summary>Returns the index of the property with this name, <see cref="Unknown"/> or <see cref="Ambiguous"/>.</summary>
    public int Find(ReadOnlySpan<char> name, bool ignoresCase = false) =>
        exact.TryGetValue(name, out var index) || (ignoresCase && similar.TryGetValue(name, out index)) ? index : Unknown;

    /// <summary>Returns the model of the case that the value at the reader selects, or this one.</summary>
    public TypeModel CaseOf(in Utf8JsonReader reader) =>
        IsClassified && Classify(reader) is { } type && type != Type ? Of(type).CaseOf(reader) : this;

    private static TypeModel Of(JsonSerializerOptions options, Type type, ConcurrentDictionary<Type, TypeModel> known) =>
        known.TryGetValue(type, out var model) ? model
            : Nullable.GetUnderlyingType(type) is { } value ? Of(options, value, known)
            : known.GetOrAdd(type, new TypeModel(options.GetTypeInfo(type), known));

    private Type? Classify(Utf8JsonReader reader)
    {
        var token = reader.TokenType == JsonTokenType.False ? JsonTokenType.True : reader.TokenType;
        return (Info.TypeClassifier is { } own ? own(ref reader) : Only(each => each.Token == token || each.Token == default))
            ?? Only(each => each.Kind == TypeKind.Enum && token == JsonTokenType.String);
    }

    private Type? Only(Func<TypeModel, bool> fits) => Array.FindAll(Subtypes, each => fits(Of(each.Type))) is [var one] ? one.Type : null;

    private bool HasTwins(HashSet<TypeModel> seen) => Content != this ? Content.HasTwins(seen) : seen.Add(this)
        && (HasExtensionData || similar.Dictionary.ContainsValue(Ambiguous) || Item?.HasTwins(seen) == true
            || Properties.Index().Any(each => ValueOf(each.Index)?.HasTwins(seen) == true)
            || Subtypes.Select(each => Of(each.Type)).Any(each => each.HasTwins(seen)
                || (Info.PolymorphismOptions is { } all && each.Find(all.TypeDiscriminatorPropertyName, ignoresCase: true) != Unknown)));

    // A property that the codec itself may omit has a default. JSON fills a record struct through its setters.
    private bool IsRequired(JsonPropertyInfo property) => property is { Get: not null, ShouldSerialize: null }
        && (property.AssociatedParameter is { } parameter
            ? !parameter.HasDefaultValue
            : Type.IsValueType && property.Set is not null && Type.GetConstructors() is [var only]
                && only.GetParameters().Any(each => !each.HasDefaultValue
                    && string.Equals(each.Name, (property.AttributeProvider as MemberInfo)?.Name, StringComparison.OrdinalIgnoreCase)));
}
