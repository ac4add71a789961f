using System.Collections.Concurrent;

namespace Paxos.Actors.Storage;

/// <summary>
/// Damage counts only if a second replay finds it too. A plugin may read a replay in several queries, and an earlier instance of the role
/// may delete its oldest records between them.
/// </summary>
internal sealed class SuspectedDamage
{
    private readonly ConcurrentDictionary<string, long> found = new(StringComparer.Ordinal);

    /// <summary>Returns true if the previous replay found the same damage.</summary>
    /// <param name="record">
    /// The first missing record, or 0 for other damage. If the record was deleted, the next replay begins later and does not miss it.
    /// </param>
    public bool IsConfirmed(string persistenceId, long record)
    {
        var isConfirmed = found.TryGetValue(persistenceId, out var before) && before == record;
        found[persistenceId] = record;
        return isConfirmed;
    }

    public void Clear(string persistenceId) => found.TryRemove(persistenceId, out _);
}
