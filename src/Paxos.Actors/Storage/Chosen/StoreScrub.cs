using Paxos.Actors.Wire;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Storage;

/// <summary>Reads the whole store on the learner's connection, so that damage is found while other nodes can still repair it.</summary>
internal static class StoreScrub
{
    private const int SliceBytes = 32 * 1024;

    /// <summary>
    /// Continues the pass, and returns the size of each part that it has read. The store notes damaged rows by itself. Commits may happen
    /// between two parts.
    /// </summary>
    /// <exception cref="Exception">If <see cref="SqliteFiles.IsDamage"/>, the store needs a rewrite.</exception>
    public static IEnumerable<long> Pass(ChosenStore store)
    {
        // A fixed end, because new rows may arrive faster than the scrub reads.
        for (var end = store.State.Head; store.ScrubbedThrough < end;)
        {
            // The scrub must not pass a hole that the store has no room to note. It then reads nothing, and a size makes it pause.
            yield return store.Holes.Count > ChosenStore.MaxHoles / 2 ? SliceBytes : ReadRows(store, end);
        }
        foreach (var bytes in store.Index.Check(store.Tables, () => store.State.Head))
            yield return bytes;
        foreach (var bytes in CheckRanges(store.Tables, () => store.State))
            yield return bytes;
        if (store.Tables.ReadState().State != store.State)
            throw new DamagedRecordException("its state record on disk differs from the one in memory");
        store.Tables.CheckSchema();
        store.ScrubbedThrough = 0;
    }

    /// <summary>Reads both copies of the gaps and of the ranges.</summary>
    /// <exception cref="DamagedRecordException">A copy is damaged or stale.</exception>
    public static IEnumerable<long> CheckRanges(ChosenTables tables, Func<StoreState> state)
    {
        if (state().Retired.IsEmpty)
            yield break;
        foreach (var bytes in tables.Gaps.Check())
            yield return bytes;
        if (!tables.Ranges.AreIntact(state().Retired))
            throw new DamagedRecordException("a copy of its retired ranges is missing, or does not match its checksum");
    }

    private static long ReadRows(ChosenStore store, ulong end)
    {
        var (bytes, damaged) = (0, new List<StoredRow>());
        foreach (var row in store.Tables.Rows(store.ScrubbedThrough, end))
        {
            store.ScrubbedThrough = row.Position;
            if (row.Value is null)
                damaged.Add(row);
            if ((bytes += row.Bytes) >= SliceBytes)
                break;
        }
        if (bytes < SliceBytes)
            store.ScrubbedThrough = end;
        store.NoteDamaged(damaged);
        return bytes;
    }
}
