using Paxos.Actors.Offline;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Tests.Storage;

public sealed class ChosenStoreTests : IDisposable
{
    // UTF-8 and UTF-16 sort the last three differently.
    private static readonly string[] Letters = ["a", "b", "/", "ü", "\uE000", "\uFFFD", "😀"];

    private readonly TemporaryDirectory folder = new();
    private readonly SortedSet<string> names = new(StringComparer.Ordinal);
    private readonly Random random = new(1);

    public void Dispose() => folder.Dispose();

    [Theory]
    [InlineData(8)]
    [InlineData(128)]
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
        Assert.All(names, name => Assert.Equal(name, store.Find(name).ToString()));
        Assert.All(names, name => Assert.Null(store.Find($"{name}!")));
        Assert.All(names, name => Assert.Equal(Presence.Different, store.Compare(new ChosenRow(name, default))));
        using var tables = new ChosenTables(store.Path, default);
        // A start reads only the rows after this position.
        Assert.InRange(store.State.Head - tables.ReadState().IndexedThrough, 0UL, 600UL);
    }

    [Fact]
    public void Damage_never_looks_like_an_undecided_name_or_another_value()
    {
        using (var store = Open())
        {
            for (var commit = 0; commit < 10; commit++)
                Add(store, 60, maxLetters: 8);
        }
        var (intact, noticed) = (File.ReadAllBytes(folder["store"]), 0);
        for (var attempt = 0; attempt < 150; attempt++)
        {
            var bytes = intact.ToArray();
            // The start of a page has the number of its cells, and their places.
            bytes[(4096 * random.Next(bytes.Length / 4096)) + random.Next(attempt % 2 == 0 ? 24 : 4096)] ^= (byte)(1 << random.Next(8));
            File.WriteAllBytes(folder["store"], bytes);
            using var store = new ChosenStore(folder["store"], default);
            try
            {
                store.Open(mayCreate: false);
                Assert.Equal(names, store.Names(new NameRange("", "", 1000)));
                Assert.Equal(names, names.Select(name => store.Find(name).ToString()).ToList());
            }
            catch (Exception e) when (ChosenTables.IsDamage(e))
            {
                noticed++;
            }
        }
        Assert.InRange(noticed, 50, 150);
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
        Assert.True(ChosenTables.IsDamage(Assert.ThrowsAny<Exception>(() => damaged.Open(mayCreate: false))));
    }

    private ChosenStore Open()
    {
        var store = new ChosenStore(folder["store"], default, recentBytes: 30_000);
        store.Open(mayCreate: true);
        return store;
    }

    private void Add(ChosenStore store, int count, int maxLetters)
    {
        var added = Enumerable.Range(0, count).Select(_ => Name(1, maxLetters)).Where(names.Add).ToList();
        store.Append([.. added.Select(name => new ChosenRow(name, Value.FromUtf8(name)))], store.State.Add(added.Count));
    }

    private string Name(int min, int max) => string.Concat(random.GetItems(Letters, random.Next(min, max + 1)));
}
