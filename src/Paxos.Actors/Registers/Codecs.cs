using System.Text;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Paxos.Actors.Json;

namespace Paxos.Actors.Registers;

/// <summary>The default codecs: UTF-8 for strings, bytes as they are, and JSON for all other types.</summary>
internal static class Codecs
{
    public static ICodec<T> For<T>() => (ICodec<T>)(typeof(T) switch
    {
        var type when type == typeof(string) => new Text(),
        var type when type == typeof(byte[]) => new Array(),
        var type when type == typeof(ReadOnlyMemory<byte>) => new Memory(),
        _ => (object)new JsonCodec<T> { ReadsRegisters = false },
    });

    /// <summary>Returns the codec with which every call reads and writes a register.</summary>
    /// <param name="own">Null: the default codec. It also reads JSON as people write it, because anybody may store a value.</param>
    public static ICodec<T> ForRegister<T>(ICodec<T>? own = null) => (own as JsonCodec<T>)?.InRegister ?? own ?? OfRegister<T>.Default;

    /// <summary>Returns the codec for a message that writes a register. F# and generic helpers infer its type from the value.</summary>
    /// <exception cref="ArgumentException">The message has no codec, and a base type declares its type as derived.</exception>
    public static ICodec<T> ForMessage<T>(object message, string key, ICodec<T>? own)
    {
        if (own is null)
            DerivedTypes.Refuse<T>(key, message.GetType().Name);
        return ForRegister(own);
    }

    /// <summary>Returns the codec that an app has given to a state machine, or null.</summary>
    /// <exception cref="ArgumentException">It is the JSON codec of registers.</exception>
    public static ICodec<T>? OfMachine<T>(ICodec<T>? own) => own is not JsonCodec<T> { IsLenient: true }
        ? own
        : throw new ArgumentException(
            "A state machine cannot use the codec of registers, because a later release of Paxos may read more with it. To store the names "
            + "of enums, pass a JsonCodec whose options have a JsonStringEnumConverter.");

    /// <summary>Returns the codec for results and notifications. Their command is written already, so it refuses no value.</summary>
    public static ICodec<T> ForResults<T>(ICodec<T>? results) => (OfMachine(results) ?? For<T>()) switch
    {
        JsonCodec<T> json => json.Unchecked(),
        var other => other,
    };

    /// <summary>Returns the codec for the state of a machine. It omits computed properties, so a release can add or remove them.</summary>
    public static ICodec<T> ForState<T>() => For<T>() switch
    {
        JsonCodec<T> => new JsonCodec<T>(WithoutComputed),
        Text => (ICodec<T>)(object)new AnyText(),
        var plain => plain,
    };

    private static JsonSerializerOptions WithoutComputed =>
        field ??= new(PlainJson.Options) { TypeInfoResolver = new DefaultJsonTypeInfoResolver().WithAddedModifier(OmitComputed) };

    private static void OmitComputed(JsonTypeInfo info)
    {
        foreach (var property in info.Properties.Where(each => each is { Set: null, AssociatedParameter: null, IsExtensionData: false }))
        {
            if (property.ObjectCreationHandling != JsonObjectCreationHandling.Populate)
                property.ShouldSerialize = (_, _) => false;
        }
    }

    // An app may ask for its register before each call. This is a property, so that a failure is not a TypeInitializationException.
    private static class OfRegister<T>
    {
        public static ICodec<T> Default =>
            field ??= For<T>() is not JsonCodec<T> and var plain ? plain : new JsonCodec<T>(RegisterJson.Options).InRegister;
    }

    private sealed class Text : ICodec<string>
    {
        private static readonly UTF8Encoding Strict = new(encoderShouldEmitUTF8Identifier: false, throwOnInvalidBytes: true);

        public ReadOnlyMemory<byte> Encode(string value) => Strict.GetBytes(value);

        public string Decode(ReadOnlyMemory<byte> bytes)
        {
            try
            {
                return Strict.GetString(bytes.Span);
            }
            catch (DecoderFallbackException e)
            {
                throw new FormatException("The bytes are not UTF-8.", e);
            }
        }
    }

    // A command may leave null or half a surrogate pair in the state. Those begin with a byte that UTF-8 never has.
    internal sealed class AnyText : ICodec<string?>
    {
        private const byte Null = 0xFE;
        private const byte Escaped = 0xFF;

        private readonly Text text = new();

        public ReadOnlyMemory<byte> Encode(string? value) =>
            value is null ? new[] { Null }
            : LosslessScalars.IsUnicode(value) ? text.Encode(value)
            : (byte[])[Escaped, .. text.Encode(LosslessScalars.Escape(value)).Span];

        public string? Decode(ReadOnlyMemory<byte> bytes) => bytes.Span switch
        {
            [Null] => null,
            [Escaped, ..] => LosslessScalars.Unescape(text.Decode(bytes[1..])),
            _ => text.Decode(bytes),
        };
    }

    // This codec and the next one copy, because the log keeps commands, results and notifications while their owners reuse the buffers.
    private sealed class Array : ICodec<byte[]>
    {
        public ReadOnlyMemory<byte> Encode(byte[] value) => value.AsSpan().ToArray();

        public byte[] Decode(ReadOnlyMemory<byte> bytes) => bytes.ToArray();
    }

    private sealed class Memory : ICodec<ReadOnlyMemory<byte>>
    {
        public ReadOnlyMemory<byte> Encode(ReadOnlyMemory<byte> value) => value.ToArray();

        public ReadOnlyMemory<byte> Decode(ReadOnlyMemory<byte> bytes) => bytes;
    }
}
