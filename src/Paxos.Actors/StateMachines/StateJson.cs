using System.Runtime.CompilerServices;
using System.Text.Json;
using System.Text.Json.Serialization;
using System.Text.Json.Serialization.Metadata;
using Paxos.Actors.Json;
using Paxos.Actors.Registers;

namespace Paxos.Actors.StateMachines;

/// <summary>Writes and reads the state of a machine as JSON, and checks both directions.</summary>
/// <remarks>
/// A state is plain JSON if that can hold it, as in the snapshots of all releases. Any other state begins with a tilde, uses the
/// <see cref="LosslessScalars"/> and the <see cref="DefaultArrays"/>, and may be deeper.
/// </remarks>
internal sealed class StateJson<T>
{
    private const byte ExtendedMark = (byte)'~';

    // The serializer and the checks recurse, so the depth needs a limit.
    private const int ExtendedDepth = 1000;

    private static readonly ConditionalWeakTable<JsonSerializerOptions, StateJson<T>> Known = [];

    private readonly JsonSerializerOptions own;

    private StateJson(JsonSerializerOptions own) => this.own = own;

    private JsonCodec<T> Plain => field ??= With(LosslessScalars.Guards, own.MaxDepth);

    // References do not reach into the items that a converter writes.
    private JsonCodec<T> Extended => field ??= With(
        own.ReferenceHandler is null ? [.. LosslessScalars.All, new DefaultArrays()] : LosslessScalars.All,
        Math.Max(own.MaxDepth, ExtendedDepth));

    public static StateJson<T> Of(JsonCodec<T> codec) => Known.GetValue(codec.Options, static options => new(options));

    /// <param name="onChange">Gets the member and the remedy if the state would not be read back exactly. It must throw.</param>
    /// <exception cref="ArgumentException">The state would not be read back whole.</exception>
    public ReadOnlyMemory<byte> Encode(T state, Action<string> onChange)
    {
        try
        {
            return Plain.Encode(state, onChange);
        }
        catch (ArgumentException)
        {
            return (byte[])[ExtendedMark, .. Extended.Encode(state, onChange).Span];
        }
    }

    /// <param name="needsParameters">False: a constructor's parameter that the snapshot lacks gets zero or null.</param>
    /// <exception cref="FormatException">The bytes cannot be decoded, or do not fit the properties of the state's type.</exception>
    public T Decode(ReadOnlyMemory<byte> bytes, bool needsParameters)
    {
        var (codec, json) = bytes.Span is [ExtendedMark, ..] ? (Extended, bytes[1..]) : (Plain, bytes);
        var state = codec.Decode(json);
        StoredProperties.Check<T>(json.Span, codec.Options, needsParameters);
        return state;
    }

    // The converters of the app come first, so they win.
    private JsonCodec<T> With(JsonConverter[] converters, int maxDepth)
    {
        // A generated resolver lacks the types that the converters and the checks add.
        var resolver = JsonTypeInfoResolver.Combine(new StableCollections(own), own.TypeInfoResolver, new DefaultJsonTypeInfoResolver());
        var options = new JsonSerializerOptions(own) { MaxDepth = maxDepth, TypeInfoResolver = TypeModel.ClassifyingLike(own, resolver) };
        foreach (var converter in converters)
            options.Converters.Add(converter);
        return new(options) { RefusesSharing = true };
    }
}
