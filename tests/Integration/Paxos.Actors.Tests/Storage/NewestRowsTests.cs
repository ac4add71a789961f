using Paxos.Actors.Storage;

namespace Paxos.Actors.Tests;

public sealed class NewestRowsTests
{
    [Theory]
    [InlineData(1, int.MaxValue, "")]
    [InlineData(4, int.MaxValue, "5 6 7")]
    [InlineData(5, 1, "6")]
    [InlineData(7, int.MaxValue, "")]
    public void Names_are_served_only_from_the_last_run_of_positions(ulong after, int bytes, string expected)
    {
        var newest = new NewestRows();
        newest.Add(Rows(first: 1, count: 2));
        newest.Add(Rows(first: 5, count: 3));
        Assert.Equal(expected, string.Join(" ", newest.After(after, bytes)));
    }

    [Fact]
    public void The_oldest_names_are_dropped_and_the_others_keep_their_positions()
    {
        var newest = new NewestRows();
        newest.Add(Rows(first: 1, count: 100_000));
        Assert.Empty(newest.After(0, int.MaxValue));
        Assert.Equal("99999 100000", string.Join(" ", newest.After(99_998, int.MaxValue)));
    }

    private static RowHeader[] Rows(int first, int count) =>
        [.. Enumerable.Range(first, count).Select(position => new RowHeader((ulong)position, $"{position}", Digest: 0))];
}
