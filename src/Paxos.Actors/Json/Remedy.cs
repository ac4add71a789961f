using System.Net;
using System.Numerics;
using System.Reflection;
using System.Runtime.CompilerServices;
using System.Text;
using Akka.Actor;

namespace Paxos.Actors.Json;

/// <summary>Tells a developer why JSON loses a member, and what to do.</summary>
internal static class Remedy
{
    public const string OwnCodec = "Change the type, or pass a codec of your own (ICodec, or JsonCodec with other options).";

    public const string OneConstructor = "one public constructor, or mark one with [JsonConstructor].";

    public const string OfUnion = "If several cases of a union are objects, give it [JsonUnion(TypeClassifier = "
        + "typeof(JsonUnionTypeStructuralClassifier))]. Wrap other cases that look alike in JSON in records.";

    private const string OrIgnore = "If the member need not be stored, mark it with [JsonIgnore].";

    public static string Of(StateMember member, string path) => member switch
    {
        _ when typeof(ITuple).IsAssignableFrom(member.Owner) =>
            $"JSON loses {path}, because the items of a tuple are fields. Use a record, or a JsonCodec with IncludeFields.",
        { IsField: true, IsPublic: true } =>
            $"JSON loses {path}, because it is a field. Make it a property, or mark it with [JsonInclude] and do not make it readonly. {OrIgnore}",
        { IsPublic: true } =>
            $"JSON loses {path}, because it cannot set it. Give it a public init accessor or a constructor parameter of the same name, or mark its "
            + $"private setter with [JsonInclude]. {OrIgnore}",
        { Member: FieldInfo { IsInitOnly: true } } =>
            $"JSON loses {path}, because it is not public. Mark it with [JsonInclude], and do not make it readonly. {OrIgnore}",
        _ => $"JSON loses {path}, because it is not public. Make it a public property, or mark it with [JsonInclude]. {OrIgnore}",
    };

    public static string OfSubtype(Type declared, Type derived, string path) =>
        $"JSON loses that {path} is a {NameOf(derived)}, because it is declared as {NameOf(declared)}. Mark {NameOf(declared)} with "
        + $"[JsonDerivedType(typeof({NameOf(derived)}), \"{NameOf(derived)}\")].";

    public static string OfCase(Type union) => $"The JSON does not select the right case of the union {NameOf(union)}. {OfUnion}";

    public static string OfObject(string path) =>
        $"JSON reads {path} back as a JsonElement, because it is declared as object. Declare it with its own type, with a base type that "
        + "has [JsonDerivedType], or as JsonElement.";

    public static string OfComparer(string path) =>
        $"JSON loses the comparer of {path}, so the copy finds or orders its items differently. Keep the collection in a property "
        + "whose init accessor restores the comparer. If it only ignores case, you can also store the keys in lower case.";

    public static string OfShared(string path) =>
        $"JSON makes two objects of {path}, because another member refers to it too. Keep it in one place, and refer to it by its key.";

    public static string OfSet(string path) => $"JSON reads the set {path} back as a list. Declare it as a set.";

    public static string OfOpaque(string path) => $"JSON loses the content of {path}. Store it as a string, a number or a list.";

    /// <summary>True for the types of .NET whose properties do not show their content.</summary>
    public static bool IsOpaque(Type type) => type == typeof(StringBuilder) || type == typeof(BigInteger) || type == typeof(Random)
        || type.Name == typeof(PriorityQueue<,>).Name;

    /// <summary>Returns the advice for a type of a library, which the app cannot change, or null.</summary>
    public static string? OfLibraryType(Type type, string path) =>
        type.IsAssignableTo(typeof(ICanTell)) || type.IsAssignableTo(typeof(ActorPath))
            ? $"JSON cannot store {path}, because it is an {NameOf(type)}. Store the string actor.Path.ToStringWithAddress("
                + "((ExtendedActorSystem)system).Provider.DefaultAddress), and send to system.ActorSelection(text)."
        : type == typeof(IPAddress) || type == typeof(IPEndPoint) || type == typeof(IPNetwork)
            ? $"JSON cannot store {path}, because it is an {type.Name}. Store its ToString(), and read that with {type.Name}.Parse."
        : null;

    public static string OfCount(string path) =>
        $"JSON changes the number of items in {path}. If the property has JsonObjectCreationHandling.Populate and an initializer with "
        + $"items, give it an init accessor instead. {OwnCodec}";

    public static string OfChange(string path) => $"JSON changes {path}. {OwnCodec}";

    public static string NameOf(Type type) => type.Name.Split('`')[0];
}
