using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Tests;

public sealed class DistanceTests
{
    [Fact]
    public void A_peer_that_is_often_slow_is_not_distant()
    {
        var trip = new RoundTrip();
        for (var i = 0; i < 100; i++)
        {
            trip.Add(i % 10 == 9 ? 1UL : 300);
            Assert.Equal(0UL, trip.Ms);
        }
    }

    [Fact]
    public void A_distance_follows_large_changes_and_ignores_small_ones()
    {
        var trip = new RoundTrip();
        (ulong, ulong)[] steps = [(80, 80), (90, 80), (70, 80), (150, 150), (5, 5), (1, 0), (10, 0), (30, 30)];
        foreach (var (tookMs, expected) in steps)
        {
            for (var i = 0; i < 16; i++)
                trip.Add(tookMs);
            Assert.Equal(expected, trip.Ms);
        }
    }

    [Theory]
    [InlineData(0, 1, 0, true)]
    [InlineData(0, 2, 1000, false)]
    [InlineData(80, 7, 0, true)]
    [InlineData(80, 8, 9, false)]
    [InlineData(80, 8, 10, true)]
    [InlineData(80, 16, 1000, false)]
    public void A_batch_waits_for_an_answer_only_if_that_is_near(ulong roundTripMs, int unanswered, ulong nowMs, bool mayStart) =>
        Assert.Equal(mayStart, new Pacing(nearLimit: 2, window: 16) { RoundTripMs = roundTripMs }.MayStart(unanswered, nowMs));

    // Pages of 256 KiB on links from 5 Mbit/s to 2 Gbit/s.
    [Theory]
    [InlineData(400)]
    [InlineData(99)]
    [InlineData(50)]
    [InlineData(20)]
    [InlineData(8)]
    [InlineData(1)]
    public void Bursts_use_the_link_and_leave_time_for_heartbeats(ulong pageMs)
    {
        const ulong RoundTripMs = 80;
        const ulong Total = 1000;
        var size = new BurstSize(maxPages: 16);
        var (askedMs, freeMs, end) = (0UL, 0UL, 0UL);
        var pages = size.Ask(default);
        while (end < Total)
        {
            var (count, startMs) = (pages, Math.Max(freeMs, askedMs + (RoundTripMs / 2)));
            (freeMs, end) = (startMs + ((ulong)count * pageMs), end + (ulong)count);
            Assert.InRange(freeMs - askedMs - (RoundTripMs / 2), 0UL, Math.Max(pageMs, 400));
            for (var page = 0; page < count; page++)
            {
                var now = new Now(startMs + ((ulong)(page + 1) * pageMs) + (RoundTripMs / 2), 0);
                size.OnPage(end - (ulong)(count - page - 1), Burst.Of(page, count, end), RoundTripMs, now);
                if (page == 0)
                    (pages, askedMs) = (size.Ask(now), now.MonotonicMs);
            }
        }
        Assert.InRange(freeMs, 0UL, Total * Math.Max(pageMs, RoundTripMs / 16) * 4 / 3);
    }
}
