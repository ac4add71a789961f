using Paxos.Protocol.SingleDecree;

namespace Paxos.Protocol.Tests.SingleDecree;

public sealed class RetiredRangeTests
{
    // Every text of up to four of these characters. One sorts below the slash, and two above it.
    private static readonly string[] Texts = [.. Enumerable.Range(0, 5).SelectMany(Of)];
    private static readonly string[] Names = [.. Texts.Concat(Of(5)).Where(text => TextRules.NameProblem("name", text) is null)];

    private static readonly RetiredRange[] Ranges =
    [
        .. Texts.Where(prefix => prefix.Length < 4)
            .SelectMany(prefix => Texts.Select(below => new RetiredRange(prefix, below is "" ? null : below)))
            .Where(range => range.Problem is null),
    ];

    [Theory]
    [InlineData("orders/", "orders/200", "orders/150 orders/150/paid orders/000", "orders/200 orders/200/a orders/99 orders/1000 orders")]
    [InlineData("day/", "day/2026-12-31", "day/2026-12-30 day/2025-01-01/f81d", "day/2026-12-31/0 day/2026-12-30-f81d day/2026")]
    [InlineData("", "b", "a a/b", "b aa")]
    [InlineData("orders/17", null, "orders/17 orders/17/paid", "orders/170 orders/1 orders/17-1")]
    [InlineData("old/", null, "old/a old/a/b", "old older")]
    public void A_range_covers_the_lower_names_of_its_length(string prefix, string? below, string covered, string open)
    {
        Assert.All(covered.Split(' '), name => Assert.True(new RetiredRange(prefix, below).Covers(name)));
        Assert.All(open.Split(' '), name => Assert.False(new RetiredRange(prefix, below).Covers(name)));
    }

    [Theory]
    [InlineData("", null, "Give at least one")]
    [InlineData("/", null, "is empty")]
    [InlineData("orders/", "200", "a whole name")]
    [InlineData("orders/1", "orders/1", "a whole name")]
    [InlineData("orders", "orders/200", "Use the prefix 'orders/'")]
    [InlineData("orders/", "", "is empty")]
    [InlineData("orders/", "orders/200/", "trailing slash")]
    public void A_malformed_range_says_what_is_wrong(string prefix, string? below, string words) =>
        Assert.Contains(words, new RetiredRange(prefix, below).Problem, StringComparison.Ordinal);

    [Fact]
    public void No_covered_name_lies_before_the_prefix_or_after_the_end() => Assert.All(Ranges, range =>
    {
        var end = Names.Where(range.EndsBefore).Min(StringComparer.Ordinal);
        Assert.All(Names.Where(range.Covers), name =>
            Assert.True(string.CompareOrdinal(name, range.Prefix) >= 0 && (end is null || string.CompareOrdinal(name, end) < 0)));
    });

    [Fact]
    public void A_range_includes_another_only_if_it_covers_all_its_names()
    {
        var covered = Ranges.ToDictionary(range => range, range => Names.Where(range.Covers).ToHashSet());
        Assert.All(Ranges, one => Assert.All(Ranges.Where(one.Includes), other => Assert.Subset(covered[one], covered[other])));
        Assert.All(Ranges, range => Assert.True(range.Includes(range)));
    }

    [Fact]
    public void A_union_covers_the_names_of_its_ranges_in_any_order_and_survives_its_encoding()
    {
        var random = new Random(1);
        for (var attempt = 0; attempt < 300; attempt++)
        {
            var some = random.GetItems(Ranges, 6);
            var union = some.Aggregate(default(RetiredRanges), (all, range) => all.With(range));
            Assert.Equal(Names.Where(name => some.Any(range => range.Covers(name))), Names.Where(union.Covers));
            Assert.Equal(union, some.Reverse().Aggregate(default(RetiredRanges), (all, range) => all.With(range)));
            Assert.Equal(union, RetiredRanges.Decode(union.Encode().Span));
        }
    }

    [Fact]
    public void Only_voters_that_had_the_range_in_this_epoch_make_a_quorum()
    {
        Member[] members = [.. "abcd".Select(id => new Member(new NodeId($"{id}"), default))];
        var retirer = new Retirer(new StoreRange(7, Ranges[0]), new Configuration(2, [.. members[..3]], [members[3]]));
        retirer.On(members[0].Id, new RangeStored(7, VotingEpoch: 2));
        retirer.On(members[1].Id, new RangeStored(7, VotingEpoch: 0));
        retirer.On(members[1].Id, new RangeStored(6, VotingEpoch: 2));
        retirer.On(members[2].Id, new RangeStored(7, VotingEpoch: 1));
        retirer.On(members[3].Id, new RangeStored(7, VotingEpoch: 2));
        Assert.False(retirer.HasQuorum);
        Assert.Equal("bc", string.Concat(retirer.Silent));
        retirer.On(members[1].Id, new RangeStored(7, VotingEpoch: 2));
        Assert.True(retirer.HasQuorum);
    }

    private static IEnumerable<string> Of(int length) =>
        length == 0 ? [""] : Of(length - 1).SelectMany(text => "-/12".Select(last => text + last));
}
