using Paxos.Actors.Monitoring;

namespace Paxos.Actors.Tests;

public sealed class CallTimesTests
{
    [Theory]
    [InlineData(1)]
    [InlineData(5)]
    [InlineData(1_000)]
    [InlineData(1_023)]
    [InlineData(1_024)]
    [InlineData(5_000_000)]
    public void A_duration_is_told_a_quarter_too_long_at_most(int microseconds)
    {
        var told = Of(microseconds).Within(1)!.Value.TotalMicroseconds;

        Assert.InRange(told, microseconds, Math.Max(5, microseconds * 1.25));
    }

    [Fact]
    public void Some_slow_calls_do_not_change_the_median()
    {
        var counts = Of([.. Enumerable.Repeat(100, 98), 90_000, 90_000]);

        Assert.InRange(counts.Within(0.5)!.Value.TotalMicroseconds, 100, 125);
        Assert.InRange(counts.Within(0.98)!.Value.TotalMicroseconds, 100, 125);
        Assert.InRange(counts.Within(0.99)!.Value.TotalMicroseconds, 90_000, 112_500);
    }

    [Fact]
    public void Without_calls_there_is_no_duration()
    {
        var counts = Of(100, 200);

        Assert.Null(counts.Since(counts).Within(0.99));
    }

    [Fact]
    public void Endless_calls_are_in_the_last_bucket() => Assert.Equal(CallCounts.Buckets - 1, CallCounts.BucketOf(TimeSpan.MaxValue));

    private static CallCounts Of(params int[] microseconds)
    {
        var durations = new long[CallCounts.Buckets];
        foreach (var duration in microseconds)
            durations[CallCounts.BucketOf(TimeSpan.FromMicroseconds(duration))]++;
        return new CallCounts(microseconds.Length, 0, durations);
    }
}
