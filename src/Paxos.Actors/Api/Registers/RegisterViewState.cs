using System.Collections.Immutable;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Registers;

/// <summary>All registers of a prefix at one revision. The state never changes, and never has a part of a transaction.</summary>
/// <param name="Items">By their whole keys.</param>
/// <param name="Unreadable">The keys whose values the codec refused, each with its exception. They are not among the items.</param>
public sealed record RegisterViewState<T>(
    ulong Revision, ImmutableSortedDictionary<string, Versioned<T>> Items, ImmutableDictionary<string, Exception> Unreadable)
{
    internal static readonly RegisterViewState<T> Empty = new(0, ImmutableSortedDictionary.Create<string, Versioned<T>>(RegisterKey.ByBytes), []);

    internal RegisterViewState<T> After(RegisterBatch batch, RegisterDecoder<T> decoder)
    {
        var before = batch.IsReset ? Empty : this;
        var (items, unreadable) = (before.Items.ToBuilder(), before.Unreadable.ToBuilder());
        foreach (var change in batch.Events)
        {
            items.Remove(change.Key);
            unreadable.Remove(change.Key);
            try
            {
                if (change.Value is { } bytes)
                    items.Add(change.Key, decoder.Decode(change.Key, change.Version, bytes));
            }
            catch (Exception e) when (e is not OutOfMemoryException)
            {
                unreadable.Add(change.Key, e);
            }
        }
        return new(batch.Revision, items.ToImmutable(), unreadable.ToImmutable());
    }
}
