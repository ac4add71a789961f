using Paxos.Protocol.Registers;

namespace Paxos.Actors.Registers;

/// <summary>Decodes the batches of one typed watch or subscription.</summary>
/// <remarks>
/// Invariant: no reset lacks an unreadable key of which the subscriber may have a value. If that value is unknown, the reset is owed until
/// the key is readable or gone. Meanwhile each position owes the reset too, so a subscriber that resumes there still gets it.
/// </remarks>
internal sealed class WatchedValues<T>(bool isPrefix, bool resumes, RegisterDecoder<T> decoder, Action<UnreadableValue>? onUnreadable)
{
    // The last readable value of each key that exists.
    private readonly Dictionary<string, KeptValue<T>> good = new(StringComparer.Ordinal);

    // The unreadable keys that hold a reset back.
    private readonly HashSet<string> awaited = new(StringComparer.Ordinal);

    // False while the subscriber may have values from an earlier subscription.
    private bool knowsAll = !resumes;

    /// <summary>Returns null if the batch has nothing for the subscriber.</summary>
    public RegisterBatch<T>? Next(RegisterBatch batch)
    {
        var isResetDue = batch.IsReset || awaited.Count > 0;
        var changes = batch.IsReset ? BeginReset(batch) : [];
        foreach (var @event in batch.Events)
        {
            if (decoder.TryDecode(@event, out var value, out var failure))
            {
                Remember(@event, value);
                changes.Add(new Change<T>(@event.Key, value, batch.Revision, IsReset: false) { Position = @event.Position });
                continue;
            }
            onUnreadable?.Invoke(failure);
            // The reset of a single key has nothing else to say, so it always waits.
            if (batch.IsReset && !(isPrefix && (knowsAll || good.ContainsKey(@event.Key))))
                awaited.Add(@event.Key);
        }
        if (isResetDue && awaited.Count == 0)
            return Reset(batch, changes);
        if (changes.Count == 0)
            return null;
        return isResetDue
            ? Message(batch, isReset: false, Owing(batch, changes), OwingReset(batch))
            : Message(batch, isReset: false, changes, batch.Position);
    }

    // Returns the deletions that the reset implies.
    private List<Change<T>> BeginReset(RegisterBatch batch)
    {
        awaited.Clear();
        var gone = good.Keys.Except(batch.Events.Select(each => each.Key)).Order(RegisterKey.ByBytes).ToList();
        gone.ForEach(key => good.Remove(key));
        return [.. gone.Select(key => new Change<T>(key, Value: null, batch.Revision, IsReset: false))];
    }

    private void Remember(RegisterEvent @event, Versioned<T>? value)
    {
        awaited.Remove(@event.Key);
        if (value is null)
            good.Remove(@event.Key);
        else
            good[@event.Key] = new KeptValue<T>(@event, value);
    }

    private RegisterBatch<T> Reset(RegisterBatch batch, List<Change<T>> unsent)
    {
        knowsAll = true;
        // Nobody has got the values of this batch yet, so they need no second decoding.
        Dictionary<string, Versioned<T>?> decoded = new(StringComparer.Ordinal);
        unsent.ForEach(change => decoded[change.Key] = change.Value);
        var changes = good.OrderBy(each => each.Key, RegisterKey.ByBytes).Select(each => new Change<T>(
            each.Key, decoded.GetValueOrDefault(each.Key) ?? each.Value.Read(each.Key, decoder), batch.Revision, IsReset: true));
        return Message(batch, isReset: true, Owing(batch, changes), batch.Position);
    }

    private static WatchPosition OwingReset(RegisterBatch batch) => batch.Position with { IsInReset = true };

    private static List<Change<T>> Owing(RegisterBatch batch, IEnumerable<Change<T>> changes) =>
        [.. changes.Select(change => change with { Position = OwingReset(batch) })];

    // The position of the last change also covers the unreadable values that follow it.
    private static RegisterBatch<T> Message(RegisterBatch batch, bool isReset, List<Change<T>> changes, WatchPosition end)
    {
        if (changes is [.., var last] && last.Position != end)
            changes[^1] = last with { Position = end };
        return new RegisterBatch<T>(batch.Revision, isReset, changes) { Position = end };
    }
}
