using System.Collections.Immutable;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Registers;

/// <summary>All registers of a prefix at one revision. The state never changes, and never has a part of a transaction.</summary>
/// <param name="Items">By their whole keys. An unreadable key has the last value that the view could read, if there is one.</param>
/// <param name="Unreadable">The keys whose current values the codec refused, each with its exception.</param>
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
            if (decoder.TryDecode(change, out var value, out var failure))
                unreadable.Remove(change.Key);
            else
                (unreadable[change.Key], value) = (failure.Cause, Items.GetValueOrDefault(change.Key));
            if (value is null)
                items.Remove(change.Key);
            else
                items[change.Key] = value;
        }
        return new(batch.Revision, items.ToImmutable(), unreadable.ToImmutable());
    }
}
