using System.Collections;
using System.Runtime.CompilerServices;
using System.Text.Json;

namespace Paxos.Actors.Json;

/// <summary>Compares a value with the copy that JSON has made of it. Types with a converter are trusted, except strings.</summary>
/// <param name="isStrict">True: also finds the changes that a codec accepts with a warning.</param>
/// <param name="refusesSharing">True: the strict check also finds a mutable object to which two members refer.</param>
internal sealed class ValueCheck(TypeModel root, bool isStrict = false, bool refusesSharing = false)
{
    private static readonly ConditionalWeakTable<JsonSerializerOptions, JsonSerializerOptions> WithFields = [];

    private readonly JsonSerializerOptions options = root.Info.Options;

    // Values may refer to themselves if the options allow it.
    private readonly HashSet<object> open = new(ReferenceEqualityComparer.Instance);
    private HashSet<object>? compared;
    private HashSet<object>? visited;

    /// <summary>Returns the first loss with its remedy, or null.</summary>
    public string? Problem(object? value, object? copy) => Compare(value, copy, root.Type)?.Invoke(Remedy.NameOf(root.Type));

    // Returns a function of the path, so that a value without a loss builds no text.
    private Func<string, string>? Compare(object? value, object? copy, Type declared)
    {
        if (value is null || copy is null)
            return value == copy || value is JsonElement ? null : Remedy.OfChange;
        var type = value.GetType();
        if (isStrict && copy is JsonElement && value is not JsonElement)
            return Remedy.OfObject;
        if (StateMember.IsScalar(type))
            return value.Equals(copy) || copy is JsonElement ? null : Remedy.OfChange;
        // JSON writes such a member by its actual type, and the app reads it from a JsonElement.
        if (declared == typeof(object) && copy is JsonElement)
            return value is JsonElement ? null : CompareAlone(value, type, isLenient: true);
        var model = root.Of(declared);
        if (model.Info.Converter is DefaultArrays.IItems array)
            return Compare(array.ListOf(value), array.ListOf(copy), array.ListType);
        if (model.IsLeaf || !open.Add(value))
            return null;
        var loss = model.Kind == TypeKind.Union ? CompareCases(model.Info.UnionDeconstructor!(value), model.Info.UnionDeconstructor(copy))
            : isStrict && ChangeOf(value, copy, model) is { } change ? change
            : model.Kind != TypeKind.Object ? CompareItems(value, copy, model) ?? CompareMembers(value, copy, model)
            : type != copy.GetType() ? path => Remedy.OfSubtype(declared, type, path)
            : CompareMembers(value, copy, type == model.Type ? model : root.Of(type));
        open.Remove(value);
        return loss;

        Func<string, string>? CompareCases((Type? Case, object? Value) own, (Type? Case, object? Value) other) =>
            own.Value is not null && own.Case != other.Case
                ? path => $"JSON changes {path}. {Remedy.OfCase(type)}"
                : Compare(own.Value, other.Value, own.Case!);
    }

    // Finds the changes that no comparison of members or items shows.
    private Func<string, string>? ChangeOf(object value, object copy, TypeModel model)
    {
        if (model.Kind == TypeKind.Object)
        {
            var isShared = refusesSharing && options.ReferenceHandler is null
                && !(visited ??= new(ReferenceEqualityComparer.Instance)).Add(value);
            return Remedy.IsOpaque(model.Type) ? Remedy.OfOpaque
                : isShared && StateMember.DataFields(value.GetType()).Any(field => !field.IsInitOnly) ? Remedy.OfShared
                : null;
        }
        if (!Comparers.AreSame(value, copy))
            return Remedy.OfComparer;
        if (model.Type.Name == typeof(ICollection<>).Name && value.GetType().GetInterface(typeof(ISet<>).Name) is not null)
            return Remedy.OfSet;
        return (value, copy) is (IDictionary own, IDictionary other) && !own.Keys.OfType<string>().All(other.Contains)
            ? path => Remedy.OfChange($"a key of {path}")
            : null;
    }

    private Func<string, string>? CompareMembers(object value, object copy, TypeModel model)
    {
        foreach (var member in model.Members)
        {
            var own = member.Read(value);
            var other = member.Read(copy);
            if (member.IsRead)
            {
                if (member.Json!.CustomConverter is null && Compare(own, other, member.Type) is { } loss)
                    return path => loss($"{path}.{member.Name}");
            }
            // A getter whose value changes by itself, for example with the clock, stores nothing.
            else if (!(isStrict && member.IsStored ? HaveSameFields(own, other) : AreSame(own, other))
                && (member.IsStored || AreSame(own, member.Read(value))))
            {
                return path => Remedy.Of(member, $"{path}.{member.Name}");
            }
        }
        // The getters have run by now, and have filled the caches of both.
        foreach (var field in isStrict ? StateMember.HiddenIn(model.Info) : [])
        {
            if (!HaveSameFields(field.Read(value), field.Read(copy)))
                return path => Remedy.Of(field, $"{path}.{field.Name}");
        }
        return null;
    }

    private Func<string, string>? CompareItems(object value, object copy, TypeModel model)
    {
        if (value is not IEnumerable items || copy is not IEnumerable others)
            return null;
        // The order of a set or a dictionary may change. So each item is compared with a copy of its own.
        if (model.Kind == TypeKind.Dictionary || !IsOrdered(value))
        {
            if (items.Cast<object?>().Count() != others.Cast<object?>().Count())
                return Remedy.OfChange;
            var values = (value as IDictionary)?.Values ?? (model.Kind == TypeKind.Dictionary ? Array.Empty<object>() : items);
            var first = values.Cast<object?>().Select(item => CompareAlone(item, model.Info.ElementType!, isLenient: false))
                .FirstOrDefault(loss => loss is not null);
            return first is null ? null : path => first($"{path}[…]");
        }
        // A property that JSON populates adds the stored items to those of its initializer.
        if (model.Item!.Type.IsPrimitive && (value, copy) is (IList own, IList other))
            return own.Count == other.Count ? null : Remedy.OfCount;
        var (index, copies) = (0, others.Cast<object?>().ToList());
        if (copies.Count != items.Cast<object?>().Count())
            return Remedy.OfCount;
        foreach (var item in items)
        {
            if (Compare(item, copies[index], model.Item.Type) is { } loss)
                return path => loss($"{path}[{index}]");
            index++;
        }
        return null;
    }

    private Func<string, string>? CompareAlone(object? value, Type declared, bool isLenient)
    {
        try
        {
            return Compare(value, JsonSerializer.Deserialize(JsonSerializer.SerializeToUtf8Bytes(value, declared, options), declared, options), declared);
        }
        // The app does not ask JSON to create this type.
        catch (Exception e) when (isLenient && e is NotSupportedException or InvalidOperationException or JsonException)
        {
            return null;
        }
    }

    // A stack is read back in reverse. Other sequences may be sets, or may compute their items.
    private static bool IsOrdered(object items) => items is IList || items.GetType().Name.Contains("Stack", StringComparison.Ordinal);

    // Like AreSame, but also looks at the private fields of the app's types.
    private bool HaveSameFields(object? value, object? copy) => ReferenceEquals(value, copy) || (AreSame(value, copy)
        && (!(compared ??= new(ReferenceEqualityComparer.Instance)).Add(value!)
            || StateMember.DataFields(value!.GetType()).All(field => HaveSameFields(field.GetValue(value), field.GetValue(copy)))));

    // For members that JSON does not set.
    private bool AreSame(object? value, object? copy)
    {
        if (Equals(value, copy))
            return true;
        if (value is null || copy is null || value.GetType() != copy.GetType())
            return false;
        try
        {
            var all = WithFields.GetValue(options, static own => new JsonSerializerOptions(own) { IncludeFields = true });
            return JsonSerializer.Serialize(value, all) == JsonSerializer.Serialize(copy, all);
        }
        // A getter may throw anything. Such an object, like a lock, has no JSON, so only HaveSameFields can compare its data.
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            return true;
        }
    }
}
