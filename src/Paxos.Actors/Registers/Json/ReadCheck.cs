using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Paxos.Actors.Registers;

/// <summary>Finds the parts of a type that JSON cannot read. It asks the contract of System.Text.Json, and lists no types.</summary>
internal sealed class ReadCheck(JsonSerializerOptions options)
{
    private readonly HashSet<Type> seen = [];

    /// <summary>Returns each unreadable member with its remedy.</summary>
    public IEnumerable<string> Problems(Type type) => Problems(type, Remedy.NameOf(type), isCreated: true);

    /// <param name="isCreated">False if JSON fills an existing instance.</param>
    private IEnumerable<string> Problems(Type declared, string path, bool isCreated)
    {
        var type = Nullable.GetUnderlyingType(declared) ?? declared;
        JsonTypeInfo info;
        try
        {
            info = options.GetTypeInfo(type);
        }
        catch (Exception e) when (e is NotSupportedException or InvalidOperationException or ArgumentException)
        {
            return [$"JSON cannot read {path}: {e.Message} {Remedy.OwnCodec}"];
        }
        if (isCreated && RemedyFor(info) is { } remedy)
            return [$"JSON cannot read {path}, because it cannot create the type {Remedy.NameOf(type)}. {remedy}"];
        if (!seen.Add(type))
            return [];
        var ofItems = info.ElementType is { } item ? Problems(item, $"{path}[…]", isCreated: true) : [];
        var ofSubtypes = (info.PolymorphismOptions?.DerivedTypes ?? []).SelectMany(subtype => Problems(subtype.DerivedType));
        var ofMembers = StateMember.Of(info).Where(member => member is { IsRead: true, Json.CustomConverter: null })
            .SelectMany(member => Problems(member.Type, $"{path}.{member.Name}", !IsPopulated(member.Json!)));
        return [.. ofItems, .. ofSubtypes, .. ofMembers];
    }

    private static bool IsPopulated(JsonPropertyInfo property) => property.ObjectCreationHandling == JsonObjectCreationHandling.Populate;

    // Returns null if JSON can create the type.
    private static string? RemedyFor(JsonTypeInfo info) => info.Kind switch
    {
        _ when info is { Type.IsAbstract: true, PolymorphismOptions: not null } => null,
        JsonTypeInfoKind.Enumerable when IsUnsupported("[]", info) => "Use an array, List, HashSet, ImmutableList or ImmutableHashSet.",
        JsonTypeInfoKind.Dictionary when IsUnsupported("{}", info) => "Use a Dictionary or an ImmutableDictionary.",
        JsonTypeInfoKind.Dictionary when IsUnsupported("""{"0":null}""", info) => "Use strings, numbers, enums or Guids as its keys.",
        JsonTypeInfoKind.None when TypeCheck.IsBuiltIn(info) && IsUnsupported("0", info) => Remedy.OwnCodec,
        JsonTypeInfoKind.Object when info.CreateObject is null => RemedyForConstructor(info),
        _ => null,
    };

    private static string? RemedyForConstructor(JsonTypeInfo info)
    {
        if (info.Type.IsAbstract)
            return "Declare its subtypes with [JsonDerivedType].";
        if (info.ConstructorAttributeProvider is not ConstructorInfo constructor)
            return "Give it one public constructor, or mark one with [JsonConstructor].";
        var unbound = constructor.GetParameters()
            .FirstOrDefault(parameter => !info.Properties.Any(property => property.AssociatedParameter?.Position == parameter.Position));
        return unbound is null ? null : $"Give its constructor's parameter '{unbound.Name}' the name and the type of a property.";
    }

    private static bool IsUnsupported(string sample, JsonTypeInfo info)
    {
        try
        {
            JsonSerializer.Deserialize(sample, info);
            return false;
        }
        // Any other exception only means that the type refuses this sample.
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return e is NotSupportedException;
        }
    }
}
