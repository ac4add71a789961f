using System.Text;
using Paxos.Actors.Offline;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Tests.Storage;

public sealed class ChosenStoreTests : IDisposable
{
    private const int Page = 4096;
    private const int StatePage = 4;
    private const int RecentBytes = 30_000;

    // UTF-8 and UTF-16 sort the last three differently.
    private static readonly string[] Letters = ["a", "b", "/", "ü", "\uE000", "\uFFFD", "😀"];

    private readonly TemporaryDirectory folder = new();
    private readonly SortedSet<string> names = new(StringComparer.Ordinal);
    private readonly List<string> inOrder = [];
    private readonly Random random = new(1);

    public void Dispose() => folder.Dispose();

    [Theory]
    [InlineData(8)]
    [InlineData(128)]
    [Trait("Tier", "ci")]
    public void Lookups_and_pages_match_a_sorted_set_through_merges_and_restarts(int maxLetters)
    {
        using var store = Open();
        for (var commit = 0; commit < 60; commit++)
        {
            Add(store, random.Next(80), maxLetters);
            if (commit % 7 == 0)
                store.Open(mayCreate: false);
            var range = new NameRange(Name(0, 2), Name(0, 3), random.Next(1, 400));
            Assert.Equal(names.Where(range.Contains).Take(range.Limit + 1), store.Names(range));
        }
        Assert.All(names, name => Assert.Equal(name, store.Find(name).Chosen.ToString()));
        Assert.All(names, name => Assert.Equal(default, store.Find($"{name}!")));
        Assert.All(names, name => Assert.Equal(Presence.Different, store.Compare(new ChosenRow(name, default))));
        using var tables = new ChosenTables(store.Path, default);
        // A start reads only the rows after this position.
        Assert.InRange(store.State.Head - tables.ReadState().IndexedThrough, 0UL, 600UL);
    }

    [Fact]
    [Trait("Tier", "ci")]
    public void A_flipped_bit_is_never_a_wrong_answer_and_is_repaired()
    {
        var intact = Fill()[^1];
        var outcomes = Enumerable.Range(0, 150).Select(attempt =>
        {
            var bytes = intact.ToArray();
            // The start of a page has the number of its cells, and their places.
            bytes[(Page * random.Next(bytes.Length / Page)) + random.Next(attempt % 2 == 0 ? 24 : Page)] ^= (byte)(1 << random.Next(8));
            return Examine(bytes);
        }).ToLookup(outcome => outcome);
        Assert.InRange(outcomes["rewritten"].Count(), 20, 150);
        Assert.InRange(outcomes["filled"].Count(), 5, 150);
        Assert.InRange(outcomes["refused"].Count(), 0, 15);
    }

    [Fact]
    [Trait("Tier", "ci")]
    public void Each_zeroed_page_is_repaired_except_the_header_and_the_state()
    {
        var intact = Fill()[^1];
        var refused = Enumerable.Range(0, intact.Length / Page)
            .Where(page => Examine(With(intact, new byte[intact.Length], page)) is "refused");
        Assert.Equal([0, StatePage], refused);
    }

    [Fact]
    [Trait("Tier", "ci")]
    public void No_set_of_stale_pages_makes_a_name_undecided()
    {
        var versions = Fill();
        var (old, intact) = (versions[^4], versions[^1]);
        int[] changed = [.. Enumerable.Range(1, (old.Length / Page) - 1)
            .Where(page => page != StatePage && !old.AsSpan(page * Page, Page).SequenceEqual(intact.AsSpan(page * Page, Page)))];
        var single = changed.Select(page => Examine(With(intact, old, page))).ToList();
        Assert.DoesNotContain("refused", single);
        Assert.Contains("rewritten", single);
        // These include a bucket together with the page that has its checksum.
        for (var attempt = 0; attempt < 40; attempt++)
            Examine(With(intact, old, [.. changed.Where(_ => random.Next(2) == 0)]));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_store_of_an_earlier_version_gets_its_second_copies_and_is_checked_first(bool isStale)
    {
        var versions = Fill();
        var old = Query("SELECT quote(low) || ',' || checksum || ',' || quote(content) FROM buckets ORDER BY low LIMIT 1", versions[^5]);
        File.WriteAllBytes(folder["store"], versions[^1]);
        using (var tables = new ChosenTables(folder["store"], default))
        {
            var (record, writer) = (tables.ReadState(), new CanonicalWriter());
            writer.Number(1);
            writer.Incarnation(default);
            record.State.Write(writer);
            writer.Number(record.IndexedThrough);
            SqliteFiles.Ask(tables.Connection, $"""
                DROP TABLE names;
                DROP INDEX bucket_checksums;
                UPDATE state SET checksum = {RowName.DigestOf(new Value(writer.Written.ToArray()))},
                    content = x'{Convert.ToHexString(writer.Written)}';
                {(isStale ? $"REPLACE INTO buckets VALUES ({old})" : "")}
                """);
        }

        Assert.Equal(isStale ? "rewritten" : "intact", Examine(File.ReadAllBytes(folder["store"])));

        Query("UPDATE chosen SET name = x'00' WHERE position = (SELECT MAX(position) FROM chosen)");
        Assert.Equal("filled", Examine(File.ReadAllBytes(folder["store"])));
    }

    [UnixTheory]
    [InlineData("SQLite format")]
    [InlineData("CREATE TABLE chosen")]
    [InlineData("digest INTEGER")]
    public void No_rewrite_discards_the_rows_behind_a_damaged_header(string damaged)
    {
        var bytes = Fill()[^1];
        bytes[bytes.AsSpan().IndexOf(Encoding.ASCII.GetBytes(damaged))] ^= 1;
        using var store = Open();
        using (var file = new FileStream(folder["store"], FileMode.Open, FileAccess.Write, FileShare.ReadWrite))
            file.Write(bytes);
        store.Tables.DropCache();

        Assert.True(SqliteFiles.IsDamage(Assert.ThrowsAny<Exception>(() => Repair(store))));

        store.Dispose();
        Assert.Equal(bytes, File.ReadAllBytes(folder["store"]));
    }

    [Fact]
    public void A_store_stays_damaged_if_its_rewrite_has_failed()
    {
        using var store = Open();
        store.NeedRewrite("an old row is missing");
        Assert.Throws<IOException>(() => store.Reopen(() => throw new IOException(), []));
        store.Open(mayCreate: false);
        Assert.Equal("an old row is missing", store.Damage);
    }

    [UnixTheory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_deleted_store_can_be_read_although_nothing_was_looked_up(bool isRewritten)
    {
        using var store = Open();
        Add(store, 100, maxLetters: 12);
        if (isRewritten)
            _ = new StoreRewrite(store).Steps().Count();
        foreach (var suffix in (string[])["", "-wal", "-shm"])
            File.Delete(folder["store"] + suffix);
        Assert.Equal(inOrder, store.IntactRows().Select(row => row.Name));
    }

    [Fact]
    [Trait("Tier", "ci")]
    public void More_holes_than_the_store_notes_at_once_are_all_found()
    {
        using (var store = Open())
        {
            while (names.Count <= ChosenStore.MaxHoles + 500)
                Add(store, 500, maxLetters: 12);
        }
        Query("DELETE FROM chosen");
        Assert.Equal("rewritten", Examine(File.ReadAllBytes(folder["store"])));
    }

    [Theory]
    [InlineData(16, 0)]
    [InlineData(18, 0)]
    [InlineData(47, 0)]
    [InlineData(99, 4096)]
    public void A_wrong_header_or_length_is_damage_and_costs_no_intact_row(int flipped, int cutBytes)
    {
        using (var store = Open())
            Add(store, 300, maxLetters: 60);
        var bytes = File.ReadAllBytes(folder["store"]);
        bytes[flipped] ^= 1;
        File.WriteAllBytes(folder["store"], bytes[..^cutBytes]);

        var offline = new OfflineStore(folder["store"], Directory.CreateDirectory(folder["scratch"]).FullName, default, (ulong)names.Count);
        Assert.InRange(offline.Rows().Count(), names.Count - (cutBytes / 100), names.Count);
        Assert.NotNull(offline.Loss ?? offline.Mistake());
        using var damaged = new ChosenStore(folder["store"], default);
        Assert.True(SqliteFiles.IsDamage(Assert.ThrowsAny<Exception>(() => damaged.Open(mayCreate: false))));
    }

    // Returns the file after each of its commits.
    private List<byte[]> Fill()
    {
        using var store = Open();
        return [.. Enumerable.Range(0, 12).Select(_ =>
        {
            Add(store, 60, maxLetters: 12);
            SqliteFiles.SyncLog(store.Tables.Connection);
            using var file = new FileStream(folder["store"], FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
            var bytes = new byte[file.Length];
            file.ReadExactly(bytes);
            return bytes;
        })];
    }

    private static byte[] With(byte[] intact, byte[] other, params int[] pages)
    {
        var bytes = intact.ToArray();
        foreach (var page in pages)
            other.AsSpan(page * Page, Page).CopyTo(bytes.AsSpan(page * Page));
        return bytes;
    }

    private object? Query(string sql, byte[]? bytes = null)
    {
        if (bytes is not null)
            File.WriteAllBytes(folder["store"], bytes);
        return SqliteFiles.With(folder["store"], connection => SqliteFiles.Ask(connection, sql));
    }

    // Does what a learner does with this file, and checks every answer on the way.
    private string Examine(byte[] bytes)
    {
        File.WriteAllBytes(folder["store"], bytes);
        using var store = new ChosenStore(folder["store"], default, RecentBytes);
        var outcome = "intact";
        try
        {
            store.Open(mayCreate: false);
            Assert.All(names, name => Assert.Contains(store.Find(name), (Lookup[])[Lookup.Damaged, new(Value.FromUtf8(name))]));
            // The last round finds nothing.
            for (var round = 0; Repair(store) is { } done; round++)
            {
                Assert.InRange(round, 0, 10);
                outcome = outcome is "rewritten" ? outcome : done;
            }
        }
        catch (Exception e) when (SqliteFiles.IsDamage(e))
        {
            return "refused";
        }
        Assert.Equal(names.Take(1001), store.Names(new NameRange("", "", 1000)));
        Assert.Equal(names, names.Select(name => store.Find(name).Chosen.ToString()).ToList());
        Assert.Equal(inOrder, store.ReadAfter(0, int.MaxValue).Rows.Select(row => row.Name));
        return outcome;
    }

    private static string? Repair(ChosenStore store)
    {
        try
        {
            if (store.Holes is [_, ..] holes && store.Damage is null)
            {
                store.Fill([.. holes.Select(name => new ChosenRow(name, Value.FromUtf8(name)))]);
                return "filled";
            }
            store.Append([], store.State);
            _ = StoreScrub.Pass(store).TakeWhile(_ => store.Holes.Count == 0).Count();
        }
        catch (Exception e) when (e is RewriteNeededException || SqliteFiles.IsDamage(e))
        {
            store.NeedRewrite(e.Message);
        }
        if (store.Damage is null)
            return store.Holes.Count > 0 ? "filled" : null;
        _ = new StoreRewrite(store).Steps().Count();
        return "rewritten";
    }

    private ChosenStore Open()
    {
        var store = new ChosenStore(folder["store"], default, RecentBytes);
        store.Open(mayCreate: true);
        return store;
    }

    private void Add(ChosenStore store, int count, int maxLetters)
    {
        var added = Enumerable.Range(0, count).Select(_ => Name(1, maxLetters)).Where(names.Add).ToList();
        inOrder.AddRange(added);
        store.Append([.. added.Select(name => new ChosenRow(name, Value.FromUtf8(name)))], store.State.Add(added.Count));
    }

    private string Name(int min, int max) => string.Concat(random.GetItems(Letters, random.Next(min, max + 1)));
}
