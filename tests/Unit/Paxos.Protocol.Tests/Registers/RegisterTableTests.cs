using System.Text;
using Paxos.Protocol.Registers;

namespace Paxos.Protocol.Tests.Registers;

public sealed class RegisterTableTests
{
    private readonly RegisterTable table = new();
    private readonly SortedDictionary<string, ulong> model = new(StringComparer.Ordinal);

    [Fact]
    public void Frozen_ranges_equal_a_model_while_pages_split_and_merge()
    {
        var random = new Random(1);
        var views = new List<(RegisterRange Range, (string, ulong)[] Expected)>();
        var pages = new List<int>();
        var version = 0UL;
        foreach (var putShare in (double[])[0.9, 0, 0.6, 0])
        {
            for (var step = 0; step < 25_000; step++)
            {
                Change($"{random.Next(8 * RegisterTable.MaxPerPage)}", random.NextDouble() < putShare ? ++version : null);
                if (step % 250 != 0)
                    continue;
                var (prefix, after) = ($"{random.Next(10, 50)}"[..random.Next(3)], $"{random.Next(100, 500)}"[..random.Next(4)]);
                var expected = model.Where(each => each.Key.StartsWith(prefix, StringComparison.Ordinal) && string.CompareOrdinal(each.Key, after) > 0);
                views.Add((table.Range(prefix, after), [.. expected.Select(each => (each.Key, each.Value))]));
                table.Freeze();
            }
            Assert.Equal(model.Count, table.Count);
            pages.Add(table.Locate([0xFF]).Page + 1);
        }
        Assert.True(pages is [> 6, 1, > 4, 1], string.Join(", ", pages));
        foreach (var (range, expected) in views)
        {
            Assert.True(expected.SequenceEqual(range.Select(row => (row.Key, row.Version))));
            Assert.True(range.SequenceEqual(Enumerable.Range(0, range.Count).Select(index => range[index])));
        }
    }

    [Fact]
    public void A_cut_keeps_sizes_deadlines_and_frozen_ranges_right()
    {
        var random = new Random(2);
        for (var round = 0; round < 150; round++)
        {
            for (var step = 0; step < 600; step++)
                Change($"{random.Next(1000, 5000)}", random.Next(5) == 0 ? null : (ulong)random.Next(1, 500));
            var (frozen, before) = (table.Range(""), model.Keys.ToList());
            table.Freeze();
            var prefix = round % 40 == 39 ? "" : $"{random.Next(1000, 6000)}"[..random.Next(1, 5)];
            var cut = table.Cut(prefix);
            var gone = before.FindAll(key => key.StartsWith(prefix, StringComparison.Ordinal) && model.Remove(key));

            Assert.True(gone.SequenceEqual(cut.Range("").Select(row => row.Key)) && gone.TrueForAll(key => cut.Find(key) is not null));
            Assert.True(model.Keys.SequenceEqual(table.Range("").Select(row => row.Key)) && before.SequenceEqual(frozen.Select(row => row.Key)));
            Assert.Equal((gone.Count, model.Count, model.Count * 264L), (cut.Count, table.Count, table.SizeBytes));
            Assert.Equal(model.OrderBy(each => each.Value).FirstOrDefault().Key, table.Earliest?.ToRow().Key);
        }
    }

    [Fact]
    public void A_prefix_may_end_inside_a_surrogate_pair()
    {
        string[] inside = ["a\uD83D\uDC00", "a\uD83D\uDFFFz"];
        foreach (var key in (string[])["a\uFFFD", "a\uD83C\uDFFF", .. inside, "a\uD83E\uDC00"])
            Change(key, version: 1);
        Assert.Equal(inside, table.Range("a\uD83D").Select(row => row.Key));
        Assert.Equal(inside[0], table.Range("a", after: "a\uD83D")[0].Key);
    }

    [Theory]
    [InlineData(1, 0, ulong.MaxValue)]
    [InlineData(127, 128, 0)]
    [InlineData(128, 70_000, ulong.MaxValue - 1)]
    public void A_stored_register_has_its_parts_and_its_notification(int keyBytes, int valueBytes, ulong dueMs)
    {
        var (key, value) = (new string('k', keyBytes), Value.FromUtf8(new string('v', valueBytes)));
        var register = new StoredRegister(Bytes(key), value.Bytes.Span, version: 300, dueMs, new CanonicalWriter());
        Assert.Equal((new RegisterRow(key, 300, value), dueMs), (register.ToRow(), register.DueMs));
        Assert.Equal(new RegisterChange(value, 300).Encode(), register.Change);
    }

    private static byte[] Bytes(string text) => Encoding.UTF8.GetBytes(text);

    private void Change(string key, ulong? version)
    {
        var place = table.Locate(Bytes(key));
        Assert.Equal(model.GetValueOrDefault(key), place.Found?.Version ?? 0);
        if (version is { } put)
            table.Set(place, new StoredRegister(Bytes(key), [], model[key] = put, dueMs: put, new CanonicalWriter()));
        else if (model.Remove(key))
            table.Remove(place);
    }
}
