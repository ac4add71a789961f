using Paxos.Actors.Json;
using Paxos.Remoting;

namespace Paxos.Actors.Registers;

/// <summary>The types with which one run of a transaction has read a key. They decide how a value for that key is encoded.</summary>
/// <remarks>
/// Invariant: a write is refused, or the next read with the key's type gives the value that was set. C# infers the type argument of
/// <c>Set</c> from the value, so that argument is the key's type only if nothing else is known.
/// </remarks>
internal sealed class KeyTypes
{
    private readonly List<KeyType> reads = [];

    public void OnRead<T>(Register<T> register) => reads.Add(new KeyType<T>(register));

    /// <param name="asked">The type argument and the codec of the call.</param>
    /// <param name="old">The value that the write replaces, if the run has read it.</param>
    /// <param name="isDeclared">True if the type comes from a register, and not from the value.</param>
    /// <param name="wasDeleted">True if the run has deleted the key, which may then get another type.</param>
    /// <exception cref="ArgumentException">A read with the key's type would not give the value.</exception>
    public EncodedValue Encode<T>(Register<T> asked, T value, RegisterItem? old, bool isDeclared, bool wasDeleted)
    {
        if (asked.HasOwnCodec)
            return asked.EncodeUpdate(reads.Exists(read => read.Type == typeof(T)) ? old : null, value);
        if (TypeFor(asked, value) is { } fitting)
            return fitting.EncodeUpdate(old, value);
        if (!isDeclared)
            DerivedTypes.Refuse<T>(asked.Key, nameof(TypedTransaction.Set));
        var plain = asked.EncodeUpdate(old: null, value);
        if (reads is [] || wasDeleted)
            return plain;
        return reads.ConvertAll(read => read.Convert(plain) ?? throw new ArgumentException(
            $"The transaction has read '{UntrustedText.Printable(asked.Key, JsonUpdate.MaxCharacters)}' as {Remedy.NameOf(read.Type)}, "
            + $"which cannot hold this {Remedy.NameOf(typeof(T))}. Convert the value. To give the key another type, call Delete before "
            + "Set.",
            nameof(value)))[^1];
    }

    /// <summary>Returns the objects in the stored value that have data which the type of a read lacks.</summary>
    public IEnumerable<DroppedObject> UnknownIn(RegisterItem stored) => reads.SelectMany(read => read.UnknownIn(stored));

    // A base type writes the discriminator, so it wins over a derived one.
    private KeyType? TypeFor<T>(Register<T> asked, T value)
    {
        KeyType? derived = null;
        for (var i = reads.Count - 1; i >= 0; i--)
        {
            if (!reads[i].Includes(value))
                continue;
            if (reads[i].Base is null)
                return reads[i];
            derived ??= reads[i];
        }
        return derived?.Base == typeof(T) ? new KeyType<T>(asked) : derived;
    }

    private abstract class KeyType
    {
        public abstract Type Type { get; }

        /// <inheritdoc cref="DerivedTypes.BaseOf"/>
        public abstract Type? Base { get; }

        public abstract bool Includes<TValue>(TValue value);

        /// <summary>Encodes a value that this type <see cref="Includes"/>.</summary>
        public abstract EncodedValue EncodeUpdate<TValue>(RegisterItem? old, TValue value);

        /// <summary>Encodes a value of an unrelated type as this type. Returns null if that would change its JSON.</summary>
        public abstract EncodedValue? Convert(EncodedValue plain);

        public abstract IEnumerable<DroppedObject> UnknownIn(RegisterItem stored);
    }

    private sealed class KeyType<T>(Register<T> register) : KeyType
    {
        public override Type Type => typeof(T);

        public override Type? Base => DerivedTypes.BaseOf<T>();

        private TypeModel? Union => register.Codec is JsonCodec<T> { Model: { Kind: TypeKind.Union } union } ? union : null;

        // JSON reads an object as a JsonElement, so no other value is one.
        public override bool Includes<TValue>(TValue value) => typeof(T) == typeof(TValue) || (typeof(T) != typeof(object)
            && (value is null ? typeof(T).IsAssignableFrom(typeof(TValue)) : value is T || CaseOf(value) is not null));

        public override EncodedValue EncodeUpdate<TValue>(RegisterItem? old, TValue value) => register.EncodeUpdate(old, value switch
        {
            T own => own,
            null => default!,
            _ => (T)Union!.Info.UnionConstructor!(CaseOf(value)!, value)!,
        });

        // The default codecs convert, because the app's own codec might take the JSON of the value for something else.
        public override EncodedValue? Convert(EncodedValue plain) =>
            plain.Change is not null && Codecs.ForRegister<T>() is JsonCodec<T> json && JsonUpdate.Keeps(json, plain.Bytes)
                ? register.EncodeUpdate(old: null, json.Decode(plain.Bytes))
                : null;

        public override IEnumerable<DroppedObject> UnknownIn(RegisterItem stored) =>
            register.Codec is JsonCodec<T> json ? JsonUpdate.UnknownIn(json, stored) : [];

        private Type? CaseOf(object value) => Union?.Subtypes.FirstOrDefault(each => each.Type.IsInstanceOfType(value)).Type;
    }
}
