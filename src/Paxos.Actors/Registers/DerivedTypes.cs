using System.Text.Json.Serialization;
using Paxos.Actors.Json;
using Paxos.Remoting;

namespace Paxos.Actors.Registers;

/// <summary>Finds the types whose JSON has a discriminator only if they are written as their base type.</summary>
internal static class DerivedTypes
{
    /// <summary>Returns the base type that declares the type, or one of its type arguments, as derived. Null: there is none.</summary>
    public static Type? BaseOf<T>() => Cache<T>.Found?.Base;

    /// <summary>Refuses a type that stands beside a value, if the register's readers would need its base type.</summary>
    /// <param name="call">The name of the method or the message, for the remedy.</param>
    /// <exception cref="ArgumentException">A base type declares the type as derived.</exception>
    public static void Refuse<T>(string key, string call)
    {
        if (Cache<T>.Found is not var (derived, declaring))
            return;
        var (own, name) = (Remedy.NameOf(derived), Remedy.NameOf(declaring));
        throw new ArgumentException(
            $"The value for '{UntrustedText.Printable(key, JsonUpdate.MaxCharacters)}' would be stored as {own}, which a read of {name} "
            + $"does not recognize. Name the key's type, as in {call.Split('`')[0]}<{Spell(typeof(T))}>. If the key only ever holds {own}, "
            + "pass the codec RegisterCodec.For of its type.");

        string Spell(Type type) => type == derived ? name
            : type.IsArray ? $"{Spell(type.GetElementType()!)}[]"
            : type.IsGenericType ? $"{Remedy.NameOf(type)}<{string.Join(", ", type.GenericTypeArguments.Select(Spell))}>"
            : type.Name;
    }

    private static (Type Derived, Type Base)? Find(Type type)
    {
        type = Nullable.GetUnderlyingType(type) ?? type;
        List<Type> bases = [.. type.GetInterfaces()];
        for (var each = type.BaseType; each is not null; each = each.BaseType)
            bases.Add(each);
        if (bases.FindLast(each => Declares(each, type)) is { } declaring)
            return (type, declaring);
        Type[] inferred = type.IsArray ? [type.GetElementType()!] : type.GenericTypeArguments;
        return inferred.Select(Find).FirstOrDefault(found => found is not null);
    }

    private static bool Declares(Type candidate, Type derived) =>
        candidate.GetCustomAttributes(inherit: false).Any(mark => mark is JsonDerivedTypeAttribute or JsonPolymorphicAttribute)
        && TypeModel.Of(RegisterJson.Options, candidate).Subtypes.Any(each => each.Id is not null && each.Type == derived);

    // This is lazy, so that an invalid base type fails with the serializer's own exception.
    private static class Cache<T>
    {
        private static readonly Lazy<(Type Derived, Type Base)?> Lazy = new(() => Find(typeof(T)));

        public static (Type Derived, Type Base)? Found => Lazy.Value;
    }
}
