using System.Numerics;

namespace Paxos.Actors.Monitoring;

/// <summary>
/// Counts the successful calls of this node, and how long they took. Reads of the node's own copy are not counted. Any thread may use it.
/// </summary>
internal sealed class CallTimes(TimeProvider time)
{
    private readonly long[] durations = new long[CallCounts.Buckets];
    private long writes;
    private long reads;

    /// <param name="since">A timestamp of the node's clock.</param>
    public void Wrote(long since)
    {
        Interlocked.Increment(ref writes);
        Took(since);
    }

    /// <param name="since">A timestamp of the node's clock.</param>
    public void Read(long since)
    {
        Interlocked.Increment(ref reads);
        Took(since);
    }

    public CallCounts Current => new(Volatile.Read(ref writes), Volatile.Read(ref reads), [.. durations]);

    private void Took(long since) => Interlocked.Increment(ref durations[CallCounts.BucketOf(time.GetElapsedTime(since))]);
}

/// <param name="Durations">The number of calls in each bucket. Each power of two, in microseconds, has four buckets.</param>
internal sealed record CallCounts(long Writes, long Reads, IReadOnlyList<long> Durations)
{
    // The last bucket is for calls of two hours and more.
    public const int Buckets = 4 * 31;

    /// <summary>Returns the calls that have ended since an earlier count.</summary>
    public CallCounts Since(CallCounts earlier) => new(
        Writes - earlier.Writes, Reads - earlier.Reads, [.. Durations.Zip(earlier.Durations, (now, before) => now - before)]);

    /// <summary>Returns a duration that this share of the calls did not exceed, at most a quarter too long. Null: there were no calls.</summary>
    /// <param name="share">More than 0, and at most 1.</param>
    public TimeSpan? Within(double share)
    {
        var rest = (long)Math.Ceiling(Durations.Sum() * share);
        if (rest == 0)
            return null;
        var bucket = 0;
        while ((rest -= Durations[bucket]) > 0)
            bucket++;
        return EndOf(bucket);
    }

    public static int BucketOf(TimeSpan duration)
    {
        // From 4 µs on, the two bits after the highest one choose the bucket.
        var microseconds = Math.Max(4, (ulong)duration.TotalMicroseconds);
        var power = BitOperations.Log2(microseconds);
        return Math.Min(Buckets - 1, 4 * (power - 2) + (int)((microseconds >> (power - 2)) & 3));
    }

    private static TimeSpan EndOf(int bucket) => TimeSpan.FromMicroseconds((5L + bucket % 4) << (bucket / 4));
}
