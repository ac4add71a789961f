using Paxos.Actors.Offline;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Tests.Storage;

/// <summary>A store forgets exactly the retired names, and can still tell a deleted row from a lost one.</summary>
public sealed class StoreSweepTests : IDisposable
{
    private const int Page = 4096;
    private const int StatePage = 4;

    private readonly TemporaryDirectory folder = new();
    private readonly List<string> added = [];
    private readonly Random random = new(1);
    private RetiredRanges retired;
    private int day = 100;

    private List<string> Kept => added.FindAll(name => !retired.Covers(name));

    public void Dispose() => folder.Dispose();

    [Theory]
    [InlineData(3_000)]
    [InlineData(10_000_000)]
    [Trait("Tier", "ci")]
    public void Sweeps_that_meet_commits_and_restarts_leave_exactly_the_kept_names(int recentBytes)
    {
        using var store = Open(recentBytes);
        for (var round = 0; round < 25; round++)
        {
            AddDay(store);
            var range = Retire(store, day - random.Next(4));
            foreach (var _ in new StoreSweep(store, range).Steps().Take(random.Next(4)))
            {
                AddDay(store);
                AssertAnswers(store);
            }
            if (round % 3 == 0)
                store.Open(mayCreate: false);
            Assert.Equal(0, new StoreSweep(store, range).Steps().Count(step => !step));
            AssertAnswers(store);
            Assert.Equal((ulong)Kept.Count, store.State.Count);
            Assert.Equal(Kept.ToHashSet(), store.Tables.SecondCopies().Select(copy => copy.Name).ToHashSet());
            Assert.Null(Repair(store));
        }
    }

    [Fact]
    public void One_sweep_deletes_ranges_whose_rows_alternate()
    {
        using var store = Open();
        for (var count = 0; count < 6; count++)
            AddDay(store);
        retired = retired.With(new RetiredRange("day/1", Below: null)).With(new RetiredRange("day/105", Below: null));
        Retire(store, below: 103);
        _ = new StoreSweep(store, retired).Steps().Count();
        Assert.Equal((ulong)Kept.Count, store.State.Count);
        AssertAnswers(store);
    }

    [Fact]
    public void The_file_stops_growing_and_keeps_no_retired_value()
    {
        using var store = Open(recentBytes: 30_000);
        var sizes = new List<int>();
        for (var round = 0; round < 60; round++)
        {
            AddDay(store, lasting: 0);
            _ = new StoreSweep(store, Retire(store, day - 10)).Steps().Count();
            sizes.Add(Bytes(store).Length);
        }
        Assert.InRange(sizes[^1], 0, sizes[15] * 1.1);
        var text = System.Text.Encoding.Latin1.GetString(Bytes(store));
        Assert.All(added, name => Assert.Equal(!retired.Covers(name), text.Contains(ValueOf(name).ToString(), StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(false, false)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(true, true)]
    [Trait("Tier", "ci")]
    public void Each_zeroed_page_is_repaired_except_the_header_and_the_state(bool isHalfSwept, bool hasFormat2)
    {
        var intact = Fill(isHalfSwept, hasFormat2)[^1];
        var outcomes = Enumerable.Range(0, intact.Length / Page).ToLookup(page => Examine(intact, new byte[intact.Length], page));
        Assert.Equal([0, StatePage], outcomes["refused"]);
        Assert.NotEmpty(outcomes["rewritten"]);
    }

    [Fact]
    [Trait("Tier", "ci")]
    public void No_stale_page_loses_a_name_or_reopens_one()
    {
        var versions = Fill(isHalfSwept: false);
        var (old, intact) = (versions[^2], versions[^1]);
        var outcomes = Enumerable.Range(1, (old.Length / Page) - 1)
            .Where(page => page != StatePage && !old.AsSpan(page * Page, Page).SequenceEqual(intact.AsSpan(page * Page, Page)))
            .Select(page => Examine(intact, old, page))
            .ToList();
        Assert.DoesNotContain("refused", outcomes);
        Assert.Contains("rewritten", outcomes);
    }

    [Fact]
    public void A_kept_row_between_two_gaps_is_missed_if_it_is_lost()
    {
        Fill(isHalfSwept: false);
        SqliteFiles.With(folder["store"], file =>
            SqliteFiles.Ask(file, "DELETE FROM chosen WHERE position = (SELECT MIN(position) FROM chosen)"));
        using var store = Open();
        Assert.Empty(store.ReadAfter(0, int.MaxValue).Rows);
        Assert.Contains("is missing", store.Damage, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_recovery_finds_the_ranges_without_the_state(bool hasFormat2)
    {
        Fill(isHalfSwept: true, hasFormat2);
        SqliteFiles.With(folder["store"], file => SqliteFiles.Ask(file, "UPDATE state SET checksum = 0"));
        using var scratch = new TemporaryDirectory();
        var offline = new OfflineStore(folder["store"], scratch.Path, default, marked: 1);
        Assert.Equal(retired, offline.Retired);
        Assert.Equal(Kept, offline.Rows().Select(row => row.Name));
    }

    private static Value ValueOf(string name) => Value.FromUtf8($"<value of {name}>");

    private ChosenStore Open(int recentBytes = 30_000)
    {
        var store = new ChosenStore(folder["store"], default, recentBytes);
        store.Open(mayCreate: true);
        return store;
    }

    // Random ids under a dated prefix, among names that stay.
    private void AddDay(ChosenStore store, double lasting = 0.1)
    {
        day++;
        List<string> names =
            [.. Enumerable.Range(0, 60).Select(_ => $"day/{(random.NextDouble() < lasting ? "1" : day)}/{random.NextInt64():x16}")];
        added.AddRange(names);
        store.Append([.. names.Select(name => new ChosenRow(name, ValueOf(name)))], store.State.Add(names.Count));
    }

    private RetiredRanges Retire(ChosenStore store, int below)
    {
        var range = new RetiredRange("day/", $"day/{Math.Max(100, below)}");
        store.Append([], store.State.Retire(retired = retired.With(range)));
        return RetiredRanges.Of(range);
    }

    private List<byte[]> Fill(bool isHalfSwept, bool hasFormat2 = false)
    {
        using var store = Open();
        return [.. Enumerable.Range(1, 4).Select(round =>
        {
            for (var count = 0; count < 4; count++)
                AddDay(store);
            _ = new StoreSweep(store, Retire(store, day - 3)).Steps().Take(isHalfSwept && round == 4 ? 2 : int.MaxValue).Count();
            if (hasFormat2)
                store.RewriteInFormat2();
            return Bytes(store);
        })];
    }

    private byte[] Bytes(ChosenStore store)
    {
        SqliteFiles.SyncLog(store.Tables.Connection);
        using var file = new FileStream(folder["store"], FileMode.Open, FileAccess.Read, FileShare.ReadWrite);
        var bytes = new byte[file.Length];
        file.ReadExactly(bytes);
        return bytes;
    }

    private string Examine(byte[] intact, byte[] other, int page)
    {
        var bytes = intact.ToArray();
        other.AsSpan(page * Page, Page).CopyTo(bytes.AsSpan(page * Page));
        File.WriteAllBytes(folder["store"], bytes);
        using var store = new ChosenStore(folder["store"], default, recentBytes: 30_000);
        var outcome = "intact";
        try
        {
            store.Open(mayCreate: false);
            Assert.DoesNotContain(added, name => store.Find(name) == default);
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
        AssertAnswers(store);
        return outcome;
    }

    // Does what a learner does. Returns null if it finds no damage.
    private string? Repair(ChosenStore store)
    {
        try
        {
            if (store.Holes is [_, ..] holes && store.Damage is null)
            {
                store.Fill([.. holes.Select(name => new ChosenRow(name, ValueOf(name)))]);
                return "filled";
            }
            _ = new StoreSweep(store, retired).Steps().Count();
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

    private void AssertAnswers(ChosenStore store)
    {
        Assert.All(added, name => Assert.Equal(
            retired.Find(name) is { } range ? new Retired(range) : new Chosen(ValueOf(name)), store.Find(name).Answer));
        Assert.Equal(Kept.Order(StringComparer.Ordinal).Take(1001), store.Names(new NameRange("", "", 1000)));
        var (copied, after) = (new List<string>(), 0UL);
        for (var pages = 0; after < store.State.Head && pages < added.Count; pages++)
        {
            (var rows, after) = store.ReadAfter(after, bytes: 5000);
            copied.AddRange(rows.Select(row => row.Name));
        }
        Assert.Equal(Kept, copied);
        Assert.Equal(Kept, store.IntactRows().Select(row => row.Name));
    }
}
