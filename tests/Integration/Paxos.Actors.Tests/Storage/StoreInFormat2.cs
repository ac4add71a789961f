using Paxos.Actors.Storage;
using Paxos.Protocol;

namespace Paxos.Actors.Tests.Storage;

internal static class StoreInFormat2
{
    /// <summary>Gives a store with ranges the format that releases with log rules 11 wrote, and opens it again.</summary>
    public static void RewriteInFormat2(this ChosenStore store)
    {
        var (tables, record) = (store.Tables, store.Tables.ReadState());
        var (gaps, after) = (new List<Gap>(), 0UL);
        foreach (var position in tables.Headers(0, record.State.Head).Select(row => row.Position).Append(record.State.Head + 1))
        {
            gaps.Add(new Gap(after, position - 1));
            after = position;
        }

        var (state, ranges) = (new CanonicalWriter(), record.State.Retired.Encode().ToArray());
        state.Number(2);
        state.Incarnation(store.Owner);
        record.State.Write(state);
        state.Number(record.IndexedThrough);
        state.Number(unchecked((ulong)record.IndexHash!.Value));
        state.Number(record.ScrubbedThrough);
        state.Bytes(ranges);
        state.Number(record.State.Vacant);
        foreach (var range in record.State.Retired.Items)
            state.Number(range.Position);

        tables.Begin();
        SqliteFiles.Ask(tables.Connection, """
            DROP TABLE retired;
            DROP TABLE retired_copies;
            DELETE FROM gaps;
            DELETE FROM gap_copies;
            CREATE TABLE ranges (id INTEGER PRIMARY KEY, checksum INTEGER, content BLOB);
            """);
        gaps.FindAll(gap => gap.Length > 0).ForEach(gap => tables.Gaps.Add(gap));
        tables.Command("REPLACE INTO ranges VALUES (1, $1, $2)", ChosenTables.Hash(ranges, seed: 0), ranges).ExecuteNonQuery();
        tables.Command("REPLACE INTO state VALUES (1, $1, $2)", ChosenTables.Hash(state.Written, seed: 0), state.Written.ToArray())
            .ExecuteNonQuery();
        tables.Commit();
        store.Open(mayCreate: false);
        Assert.True(store.Tables.HasFormat2);
    }
}
