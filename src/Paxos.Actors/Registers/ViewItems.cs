using System.Collections;
using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;

namespace Paxos.Actors.Registers;

/// <summary>The items of one state of a view. It decodes a mutable value only when a caller reads that item.</summary>
internal sealed class ViewItems<T>(ImmutableSortedDictionary<string, KeptValue<T>> kept, RegisterDecoder<T> decoder)
    : IReadOnlyDictionary<string, Versioned<T>>
{
    public ImmutableSortedDictionary<string, KeptValue<T>> Kept => kept;

    public int Count => kept.Count;

    public IEnumerable<string> Keys => kept.Keys;

    public IEnumerable<Versioned<T>> Values => kept.Select(item => item.Value.Read(item.Key, decoder));

    public Versioned<T> this[string key] => kept[key].Read(key, decoder);

    public bool ContainsKey(string key) => kept.ContainsKey(key);

    public bool TryGetValue(string key, [MaybeNullWhen(false)] out Versioned<T> value)
    {
        value = kept.TryGetValue(key, out var found) ? found.Read(key, decoder) : null;
        return value is not null;
    }

    public IEnumerator<KeyValuePair<string, Versioned<T>>> GetEnumerator()
    {
        foreach (var (key, value) in kept)
            yield return new(key, value.Read(key, decoder));
    }

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();
}
