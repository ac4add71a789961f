using Paxos.Actors.Offline;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Tests.Storage;

/// <summary>A sweep frees space and keeps all other rows, however the retired names lie between them.</summary>
[Trait("Tier", "ci")]
public sealed class MixedNamesTests : IDisposable
{
    private const int Count = 20_000;

    private readonly TemporaryDirectory folder = new();

    public void Dispose() => folder.Dispose();

    [Theory]
    [InlineData(2, 1, false)]
    [InlineData(3, 2, false)]
    [InlineData(3, 2, true)]
    [InlineData(10, 9, true)]
    [InlineData(50, 30, true)]
    public void The_used_pages_are_about_those_of_the_kept_rows(int kinds, int retired, bool isRandom)
    {
        var names = Names(kinds, isRandom);
        using var store = Filled("mixed", names);
        var before = FileBytes(store);

        for (var kind = 0; kind < retired; kind++)
            _ = Retire(store, kind).Count();

        using var onlyKept = Filled("kept", AssertWhole(store, names));
        Assert.InRange(FileBytes(store), 0, before * 1.02);
        Assert.InRange(FileBytes(store) - store.Tables.FreeBytes, 0, FileBytes(onlyKept) * 1.5);
    }

    [Fact]
    public void A_sweep_that_began_in_format_2_ends_in_format_3_and_survives_a_rewrite()
    {
        var names = Names(kinds: 3, isRandom: true);
        using var store = Filled("mixed", names);
        _ = Retire(store, 0).Take(4).Count();
        var position = store.State.Retired.Items[0].Position;
        store.RewriteInFormat2();

        _ = Retire(store, 1).Count();
        AssertWhole(store, names);
        _ = new StoreRewrite(store).Steps().Count();

        AssertWhole(store, names);
        Assert.Equal((false, position), (store.Tables.HasFormat2, store.State.Retired.Items[0].Position));
    }

    [Fact]
    public void Format_3_frees_what_a_sweep_in_format_2_has_left()
    {
        var names = Names(kinds: 2, isRandom: false);
        using var store = Filled("mixed", names);
        // A sweep in format 2 deleted the rows, and left the others in their pages.
        _ = Retire(store, 0);
        var retired = store.Tables.Rows(0, store.State.Head).Select(row => row.Header!.Value.Indexed)
            .Where(row => store.State.Retired.Covers(row.Name)).ToList();
        store.Delete(retired, fromIndex: false);
        store.Delete(retired, fromIndex: true);
        store.RewriteInFormat2();
        using var onlyKept = Filled("kept", AssertWhole(store, names));
        Assert.InRange(FileBytes(store) - store.Tables.FreeBytes, FileBytes(onlyKept) * 1.8, long.MaxValue);

        _ = new StoreSweep(store, store.State.Retired).PackSteps().Count();

        AssertWhole(store, names);
        Assert.Empty(store.Tables.Gaps.CrowdedBlocks());
        Assert.InRange(FileBytes(store) - store.Tables.FreeBytes, 0, FileBytes(onlyKept) * 1.5);
    }

    [Theory]
    [InlineData("MIN", true)]
    [InlineData("MAX", false)]
    public void A_range_is_lost_only_with_both_copies_and_then_noticed(string ofCopies, bool isLost)
    {
        using var store = Filled("mixed", Names(kinds: 3, isRandom: false)[..30]);
        _ = Retire(store, 0).Count() + Retire(store, 1).Count();
        SqliteFiles.Ask(store.Tables.Connection, $"""
            DELETE FROM retired WHERE position = (SELECT MIN(position) FROM retired);
            DELETE FROM retired_copies WHERE position = (SELECT {ofCopies}(position) FROM retired_copies);
            """);

        Assert.Throws<DamagedRecordException>(() => StoreScrub.Pass(store).Count());
        Assert.Equal(isLost, Record.Exception(() => store.Open(mayCreate: false)) is DamagedRecordException);
        store.Dispose();
        var offline = new OfflineStore(folder["mixed"], folder.Path, default, marked: 30);
        Assert.Equal((10, isLost ? 1 : 2, isLost), (offline.Rows().Count(), offline.Retired.Items.Count, offline.Loss is not null));
    }

    private static long FileBytes(ChosenStore store) => (long)SqliteFiles.Ask(store.Tables.Connection, "PRAGMA page_count")! * 4096;

    private static List<string> Names(int kinds, bool isRandom)
    {
        var random = new Random(1);
        return [.. Enumerable.Range(0, Count).Select(number => $"kind-{(isRandom ? random.Next(kinds) : number % kinds)}/{number:D8}")];
    }

    private ChosenStore Filled(string file, List<string> names)
    {
        var store = new ChosenStore(folder[file], default, recentBytes: 500_000);
        store.Open(mayCreate: true);
        foreach (var some in names.Chunk(500))
            store.Append([.. some.Select(name => new ChosenRow(name, Value.FromUtf8("worker-1")))], store.State.Add(some.Length));
        return store;
    }

    private static IEnumerable<bool> Retire(ChosenStore store, int kind)
    {
        store.Append([], store.State.Retire(RetiredRanges.Of(new RetiredRange($"kind-{kind}/", Below: null))));
        return new StoreSweep(store, store.State.Retired).Steps();
    }

    // Returns the kept names.
    private static List<string> AssertWhole(ChosenStore store, List<string> names)
    {
        store.Open(mayCreate: false);
        var kept = names.FindAll(name => !store.State.Retired.Covers(name));
        _ = StoreScrub.Pass(store).Count();
        Assert.Equal((null, (ulong)kept.Count), (store.Damage, store.State.Count));
        Assert.Equal(kept, store.ReadAfter(0, int.MaxValue).Rows.Select(row => row.Name));
        Assert.DoesNotContain(kept, name => store.Find(name).Chosen is null);
        return kept;
    }
}
