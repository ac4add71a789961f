using Paxos.Actors.Json;

namespace Paxos.Actors.Registers;

/// <summary>A readable value of a register that is handed out more than once.</summary>
/// <remarks>Invariant: no two readers get the same mutable object. Only an immutable value is kept, and otherwise its bytes.</remarks>
internal readonly struct KeptValue<T>
{
    private static readonly bool IsShared = Immutability.Holds(typeof(T));

    private readonly Versioned<T>? shared;
    private readonly byte[]? bytes;
    private readonly ulong version;

    /// <param name="decoded">The value of the event. The caller may hand it to one reader.</param>
    public KeptValue(RegisterEvent @event, Versioned<T> decoded)
    {
        version = decoded.Version;
        // A copy, because the event's memory may be a part of a larger buffer, or of one that an app's own store reuses.
        (shared, bytes) = IsShared ? (decoded, null) : ((Versioned<T>?)null, @event.Value.GetValueOrDefault().ToArray());
    }

    public Versioned<T> Read(string key, RegisterDecoder<T> decoder) => shared ?? decoder.Decode(key, version, bytes);
}
