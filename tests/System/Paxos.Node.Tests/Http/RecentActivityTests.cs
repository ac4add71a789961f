using Paxos.Actors.Monitoring;
using Paxos.Node.Http;

namespace Paxos.Node.Tests.Http;

public sealed class RecentActivityTests
{
    private readonly SetTime time = new();
    private readonly CallTimes calls = new(TimeProvider.System);
    private readonly RecentActivity activity;

    public RecentActivityTests()
    {
        activity = new RecentActivity(calls, time);
    }

    [Fact]
    public void A_sample_has_the_calls_in_one_second_since_the_one_before()
    {
        for (var i = 0; i < 6; i++)
            calls.Wrote(since: 0);
        calls.Read(since: 0);
        time.Advance(TimeSpan.FromSeconds(2));
        activity.Sample();
        time.Advance(TimeSpan.FromSeconds(1));
        activity.Sample();

        var samples = activity.After(default).Samples;
        Assert.Equal([(3, 0.5), (0, 0)], samples.Select(sample => (sample.Writes, sample.Reads)));
        Assert.NotNull(samples[0].Median);
        Assert.Null(samples[1].Median);
    }

    [Fact]
    public void Only_the_newest_are_kept_and_each_is_found_after_the_one_before()
    {
        for (var i = 0; i < RecentActivity.MaxEvents + 5; i++)
            activity.Add("info", $"{i}");

        // Many of them are of the same millisecond, but each has its own time.
        var events = activity.After(default).Events;
        Assert.Equal(Enumerable.Range(5, RecentActivity.MaxEvents).Select(i => $"{i}"), events.Select(e => e.Text));
        Assert.Equal(["203", "204"], activity.After(events[^3].At).Events.Select(e => e.Text));
    }
}
