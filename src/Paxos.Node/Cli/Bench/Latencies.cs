using HdrHistogram;

namespace Paxos.Node.Cli;

/// <param name="maxTicks">Higher latencies count as this one. In ticks of 100 ns.</param>
internal sealed class Latencies(long maxTicks)
{
    // All clients share one histogram of 180 KiB. One for each client would not fit into the CPU's caches.
    private readonly LongConcurrentHistogram histogram = new(1, maxTicks, 3);

    public long Count => histogram.TotalCount;

    // In milliseconds, or 0 if nothing was measured.
    public double P50Ms => Percentile(50);

    public double P99Ms => Percentile(99);

    public double MaxMs => Count == 0 ? 0 : Milliseconds(histogram.GetMaxValue());

    public void Record(TimeSpan latency) => histogram.RecordValue(Math.Clamp(latency.Ticks, 0, maxTicks));

    public void Reset() => histogram.Reset();

    private double Percentile(double percentile) => Count == 0 ? 0 : Milliseconds(histogram.GetValueAtPercentile(percentile));

    private static double Milliseconds(long ticks) => TimeSpan.FromTicks(ticks).TotalMilliseconds;
}
