using Paxos.Remoting;

namespace Paxos.Actors.Tests.Remoting;

public sealed class LogThrottleTests
{
    private readonly List<string> lines = [];
    private readonly LogThrottle throttle;
    private TimeSpan now;

    public LogThrottleTests() => throttle = new LogThrottle(LogThrottle.TenMinutes, lines.Add, () => now);

    [Fact]
    public void An_outage_is_logged_when_it_begins_at_intervals_and_when_it_is_over()
    {
        for (var minute = 0; minute < 60; minute++)
        {
            now = TimeSpan.FromMinutes(minute);
            if (minute is (>= 5 and < 30) or 31)
                throttle.Warn($"down {minute}", key: "peer");
            else if (throttle.End("peer"))
                lines.Add($"up {minute}");
        }
        Assert.Equal(["down 5", "down 15", "down 25", "up 30", "down 31", "up 32"], lines);
    }

    [Fact]
    public void Each_line_has_its_own_interval()
    {
        foreach (var line in (string[])["a", "b", "a", "b"])
            throttle.Warn(line);
        Assert.Equal(["a", "b"], lines);
    }

    [Fact]
    public void A_flood_is_cut_off_and_the_next_minute_reports_how_many_lines_are_missing()
    {
        for (var i = 0; i < 100; i++)
            throttle.Warn($"failure {i}");
        Assert.Equal(LogThrottle.MaxLinesPerMinute, lines.Count);
        Assert.True(throttle.IsDue("bug"));

        now += LogThrottle.Minute;
        throttle.Warn("later");
        Assert.StartsWith("70 more warnings", lines[^2]);
        Assert.Equal("later", lines[^1]);
    }

    [Fact]
    public void The_number_of_remembered_keys_is_bounded()
    {
        var keys = Enumerable.Range(0, 5 * LogThrottle.MaxKeys).Select(i => $"{i}").ToList();
        Assert.All(keys, key => Assert.True(throttle.IsDue(key)));
        Assert.InRange(keys.Count(throttle.End), 1, LogThrottle.MaxKeys);
    }
}
