using System.Reflection;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;

namespace Paxos.Actors.Json;

/// <summary>Finds the parts of a type that JSON would lose or cannot read, without having a value of it. Each has its remedy.</summary>
internal static class TypeCheck
{
    private static readonly string[] Samples = ["0", "\"0\"", "true", "[]", "{}"];

    /// <param name="isStrict">True: also finds the changes that a codec accepts with a warning.</param>
    public static List<string> Losses(JsonSerializerOptions options, Type type, bool isStrict = false) =>
        Find(options, type, "write", (model, path, _) => LossesOf(model, path, isStrict));

    public static List<string> Unreadable(JsonSerializerOptions options, Type type) => Find(options, type, "read", (model, path, isNew) =>
        isNew && RemedyFor(model) is { } remedy
            ? [$"JSON cannot read {path}, because it cannot create the type {Remedy.NameOf(model.Type)}. {remedy}"]
            : []);

    // The last argument of the check is false if JSON fills an existing instance.
    private static List<string> Find(
        JsonSerializerOptions options, Type root, string verb, Func<TypeModel, string, bool, IEnumerable<string>> check)
    {
        var seen = new HashSet<(Type, bool)>();
        return Visit(root, Remedy.NameOf(root));

        List<string> Visit(Type type, string path, bool isNew = true)
        {
            try
            {
                var model = TypeModel.Of(options, type);
                if (!seen.Add((model.Type, isNew)))
                    return [];
                List<string> own = [.. check(model, path, isNew)];
                // The app cannot change a library's type, so only its first problem is reported.
                return own is [var first, ..] && (StateMember.IsOfLibrary(type) || Remedy.OfLibraryType(type, path) is not null) ? [first] :
                [
                    .. own,
                    .. model.Item is { } item ? Visit(item.Type, $"{path}[…]") : [],
                    .. model.Subtypes.SelectMany(each => Visit(each.Type,
                        model.Kind == TypeKind.Union ? $"{path}(union case {Remedy.NameOf(each.Type)})" : Remedy.NameOf(each.Type))),
                    .. MembersOf(model).Where(member => member is { IsRead: true, Json.CustomConverter: null }).SelectMany(member => Visit(
                        member.Type, $"{path}.{member.Name}", member.Json!.ObjectCreationHandling != JsonObjectCreationHandling.Populate)),
                ];
            }
            catch (Exception e) when (e is NotSupportedException or InvalidOperationException or ArgumentException)
            {
                return [$"JSON cannot {verb} {path}: {e.Message} {Remedy.OwnCodec}"];
            }
        }
    }

    private static IEnumerable<StateMember> MembersOf(TypeModel model) =>
        model.IsAbstract ? [] : model.Members.Where(member => member.Json?.IsExtensionData != true);

    private static IEnumerable<string> LossesOf(TypeModel model, string path, bool isStrict) => model.Kind switch
    {
        TypeKind.Scalar when isStrict && model.Type == typeof(object) => [Remedy.OfObject(path)],
        _ when model.IsLeaf || model.Kind == TypeKind.Union => [],
        TypeKind.Object when isStrict && Remedy.IsOpaque(model.Type) => [Remedy.OfOpaque(path)],
        TypeKind.Object when Remedy.OfLibraryType(model.Type, path) is { } advice => [advice],
        TypeKind.Object when LostSubtypes(model) is [_, ..] lost => lost.Select(each => Remedy.OfSubtype(model.Type, each, path))
            .Concat(model.Type.IsAbstract ? [] : LostMembers(model, path, isStrict)),
        TypeKind.Object when model.IsAbstract => [],
        TypeKind.Object when model.Info is { CreateObject: null, ConstructorAttributeProvider: null } =>
            [$"JSON cannot create {path}. Give {Remedy.NameOf(model.Type)} {Remedy.OneConstructor} {Remedy.OwnCodec}"],
        TypeKind.Dictionary when isStrict && !model.Of(model.Info.KeyType!).IsLeaf =>
            [$"JSON cannot write the keys of {path}. Use strings, numbers, enums or Guids as keys."],
        not TypeKind.Object when model.Type.Name.Contains("Stack", StringComparison.Ordinal) =>
            [$"JSON reverses {path}, because it is a stack. Use a list."],
        _ => LostMembers(model, path, isStrict),
    };

    private static List<Type> LostSubtypes(TypeModel model) => model.Type.IsSealed ? [] : SubtypesOf(model.Type)
        .Except(model.Subtypes.Where(each => each.Id is not null || model.IsClassified).Select(each => each.Type))
        .ToList();

    private static IEnumerable<string> LostMembers(TypeModel model, string path, bool isStrict) => MembersOf(model)
        .Where(each => !each.IsRead && (IsLost(each, model.Info) || (isStrict && each.IsStored && !Immutability.Holds(each.Type))))
        .Concat(isStrict ? StateMember.HiddenIn(model.Info) : [])
        .Select(member => Remedy.Of(member, $"{path}.{member.Name}"));

    // Returns null if JSON can create the type. It asks the serializer, and lists no types.
    private static string? RemedyFor(TypeModel model) => model.Kind switch
    {
        TypeKind.Union when model.Info.TypeClassifier is null && IsAmbiguous(model) => Remedy.OfUnion,
        _ when model.IsAbstract => null,
        TypeKind.Collection when Read("[]", model) is NotSupportedException =>
            "Use an array, List, HashSet, ImmutableList or ImmutableHashSet.",
        TypeKind.Dictionary when Read("{}", model) is NotSupportedException => "Use a Dictionary or an ImmutableDictionary.",
        TypeKind.Dictionary when Read("""{"0":null}""", model) is NotSupportedException =>
            "Use strings, numbers, enums or Guids as its keys.",
        TypeKind.Scalar when Read("0", model) is NotSupportedException => Remedy.OwnCodec,
        _ when model.Kind != TypeKind.Object || model.Info.CreateObject is not null => null,
        _ when model.Type.IsAbstract => "Declare its subtypes with [JsonDerivedType], each with a discriminator.",
        _ when model.Info.ConstructorAttributeProvider is ConstructorInfo constructor => constructor.GetParameters()
            .Where(parameter => !model.Info.Properties.Any(property => property.AssociatedParameter?.Position == parameter.Position))
            .Select(unbound => $"Give its constructor's parameter '{unbound.Name}' the name and the type of a property.").FirstOrDefault(),
        _ => $"Give it {Remedy.OneConstructor}",
    };

    private static bool IsAmbiguous(TypeModel union) => union.Subtypes.Select(each => union.Of(each.Type)).ToList() is var cases
        && (cases.DistinctBy(each => each.Token).Count() < cases.Count
            || Samples.Any(sample => Read(sample, union) is JsonException && cases.Any(each => Read(sample, each) is null)));

    // Returns the exception with which the type refuses the sample, or null.
    private static Exception? Read(string sample, TypeModel model)
    {
        try
        {
            JsonSerializer.Deserialize(sample, model.Info);
            return null;
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return e;
        }
    }

    // A member without a setter is a constant, or follows from the constructor's arguments, if JSON calls the only constructor. A
    // collection can change all the same.
    public static bool IsLost(StateMember member, JsonTypeInfo info)
    {
        if (!member.IsStored)
            return member.Member is PropertyInfo { SetMethod: not null } || ShowsField(member, info);
        if (!member.IsPublic && member.IsField)
            return info.Properties.Count == 0;
        var isFixed = member.Member is PropertyInfo { SetMethod: null } or FieldInfo { IsInitOnly: true };
#pragma warning disable RS0030 // A private constructor of an app's type may set the member.
        var constructors = info.Type.GetConstructors(BindingFlags.Instance | BindingFlags.Public | BindingFlags.NonPublic)
            .Where(each => each.GetParameters() is not [var only] || only.ParameterType != info.Type);
#pragma warning restore RS0030
        return !isFixed
            || (typeof(System.Collections.IEnumerable).IsAssignableFrom(member.Type) && member.Type != typeof(string))
            || constructors.Any(each => !each.Equals(info.ConstructorAttributeProvider) && each.GetParameters().Length > 0);
    }

#pragma warning disable RS0030 // A private field of an app's type may hold state that JSON would lose.
    // A getter shows state if the type has nothing else, or if a field has its name. A field that may be null is taken for a cache.
    private static bool ShowsField(StateMember getter, JsonTypeInfo info) => getter.Owner.GetFields(BindingFlags.Instance | BindingFlags.NonPublic).Any(field =>
#pragma warning restore RS0030
        field.FieldType.IsValueType && Nullable.GetUnderlyingType(field.FieldType) is null && !field.Name.EndsWith("__BackingField", StringComparison.Ordinal)
        && (!StateMember.Of(info).Any(member => member.IsRead)
            || (!field.IsInitOnly && field.Name.TrimStart('_').Equals(getter.Name, StringComparison.OrdinalIgnoreCase))));

    /// <summary>Returns the concrete subtypes in the assembly of the type.</summary>
    public static IEnumerable<Type> SubtypesOf(Type type)
    {
        IEnumerable<Type?> all;
        try
        {
            all = type.Assembly.GetTypes();
        }
        catch (ReflectionTypeLoadException e)
        {
            all = e.Types;
        }
        return all.OfType<Type>().Where(each => each != type && !each.IsAbstract && type.IsAssignableFrom(each));
    }
}
