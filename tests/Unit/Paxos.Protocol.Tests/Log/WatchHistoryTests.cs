using Paxos.Protocol.Log;

namespace Paxos.Protocol.Tests.Log;

public sealed class WatchHistoryTests
{
    // Each notification has 100 bytes.
    [Theory]
    [InlineData(9, 9_999, 9_999, "1 2 2 2 4", 0)]
    [InlineData(3, 9_999, 9_999, "1 2 2 2 4", 0)]
    [InlineData(2, 9_999, 9_999, "2 2 2 4", 1)]
    [InlineData(1, 9_999, 9_999, "4", 2)]
    [InlineData(9, 400 + (2 * WatchHistory.ItemBytes), 9_999, "2 2 2 4", 1)]
    [InlineData(9, 399 + (2 * WatchHistory.ItemBytes), 9_999, "4", 2)]
    [InlineData(9, 100, 9_999, "4", 2)]
    [InlineData(9, 9_999, 4 * (100 + WatchHistory.ItemBytes), "2 2 2 4", 1)]
    [InlineData(9, 99, 9_999, "", 4)]
    public void A_history_keeps_the_latest_whole_commands_that_fit(int revisions, long bytes, long memory, string kept, ulong wholeAfter)
    {
        var history = new WatchHistory(new HistoryLimits(revisions, bytes, memory));

        history.Reset(0, [At(1), At(2), At(2), At(2), At(4)]);

        Assert.Equal((kept, wholeAfter), (string.Join(' ', history.Select(item => item.Index)), history.WholeAfter));
    }

    [Theory]
    [InlineData(1)]
    [InlineData(15)]
    [InlineData(16)]
    [InlineData(100)]
    public void A_history_finds_each_index_while_its_ring_grows_and_wraps(int revisions)
    {
        var history = new WatchHistory(new HistoryLimits(revisions, long.MaxValue));
        List<Notified> all = [];
        for (var command = 1; command <= 300; command++)
        {
            for (var count = 1 + (command / 100); count > 0; count--)
            {
                all.Add(At(2 * (ulong)command));
                history.Add(all[^1]);
            }
            history.Trim();

            Assert.Equal(2 * (ulong)Math.Max(0, command - revisions), history.WholeAfter);
            var kept = all.FindAll(item => item.Index > history.WholeAfter);
            Assert.True(kept.SequenceEqual(history.ToArray(), ReferenceEqualityComparer.Instance));
            foreach (var after in (ulong[])[0, history.WholeAfter + 2, history.WholeAfter + 3, all[^1].Index - 1, all[^1].Index])
                Assert.Equal(kept.Count(item => item.Index <= after), history.FirstAfter(after));
        }
    }

    [Fact]
    public void A_full_history_allocates_nothing_for_a_notification()
    {
        var history = new WatchHistory(new HistoryLimits(100, long.MaxValue));
        var items = Enumerable.Range(1, 1000).Select(index => At((ulong)index)).ToArray();
        history.Reset(0, items[..500]);
        var before = GC.GetAllocatedBytesForCurrentThread();

        foreach (var item in items.AsSpan(500))
        {
            history.Add(item);
            history.Trim();
        }

        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());
    }

    private static Notified At(ulong index) => new(index, "topic", new Value(new byte[90]));
}
