using System.Collections.Immutable;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Registers;

/// <summary>All registers of a prefix at one revision. The state never changes, and never has a part of a transaction.</summary>
/// <param name="Items">
/// By their whole keys, in the order of the keys. An unreadable key has the last value that the view could read, if there is one. Readers
/// share the values of an immutable type. Each read of another value decodes it, so the caller may change the object that it gets.
/// </param>
/// <param name="Unreadable">The keys whose current values the codec refused, each with its exception.</param>
public sealed record RegisterViewState<T>(
    ulong Revision, IReadOnlyDictionary<string, Versioned<T>> Items, ImmutableDictionary<string, Exception> Unreadable)
{
    internal static readonly RegisterViewState<T> Empty = new(0, ImmutableDictionary<string, Versioned<T>>.Empty, []);

    private static readonly ImmutableSortedDictionary<string, KeptValue<T>> NoItems =
        ImmutableSortedDictionary.Create<string, KeptValue<T>>(RegisterKey.ByBytes);

    internal RegisterViewState<T> After(RegisterBatch batch, RegisterDecoder<T> decoder)
    {
        var before = (Items as ViewItems<T>)?.Kept ?? NoItems;
        var (items, unreadable) = ((batch.IsReset ? NoItems : before).ToBuilder(), (batch.IsReset ? Empty : this).Unreadable.ToBuilder());
        foreach (var change in batch.Events)
        {
            if (!decoder.TryDecode(change, out var value, out var failure))
            {
                unreadable[change.Key] = failure.Cause;
                if (before.TryGetValue(change.Key, out var lastGood))
                    items[change.Key] = lastGood;
                continue;
            }
            unreadable.Remove(change.Key);
            if (value is null)
                items.Remove(change.Key);
            else
                items[change.Key] = new KeptValue<T>(change, value);
        }
        return new(batch.Revision, new ViewItems<T>(items.ToImmutable(), decoder), unreadable.ToImmutable());
    }
}
