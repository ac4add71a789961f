using Paxos.Actors.Monitoring;

namespace Paxos.Node.Http;

/// <param name="At">When the second ended. Every <c>At</c> is higher than the one before.</param>
/// <param name="Writes">In one second. The same is true of <paramref name="Reads"/>.</param>
/// <param name="Median">Half of the calls took at most this long. Null: there were no calls.</param>
/// <param name="Slowest">99 % of the calls took at most this long.</param>
internal sealed record ActivitySample(DateTimeOffset At, double Writes, double Reads, TimeSpan? Median, TimeSpan? Slowest);

/// <param name="Level">info, warning or error.</param>
internal sealed record ActivityEvent(DateTimeOffset At, string Level, string Text);

/// <summary>Remembers what the node has done in the last minutes. Any thread may use it.</summary>
internal sealed class RecentActivity(CallTimes calls, TimeProvider time)
{
    /// <summary>One sample is taken each second.</summary>
    public const int MaxSamples = 300;

    public const int MaxEvents = 200;
    public const int MaxTextLength = 1000;

    private readonly Lock gate = new();
    private readonly Queue<ActivitySample> samples = [];
    private readonly Queue<ActivityEvent> events = [];
    private CallCounts counted = calls.Current;
    private long countedAt = time.GetTimestamp();
    private DateTimeOffset last;

    public void Sample()
    {
        lock (gate)
        {
            var seconds = time.GetElapsedTime(countedAt).TotalSeconds;
            if (seconds <= 0)
                return;
            countedAt = time.GetTimestamp();
            var now = calls.Current;
            var ended = now.Since(counted);
            counted = now;
            Add(samples, MaxSamples, new ActivitySample(Next(), ended.Writes / seconds, ended.Reads / seconds, ended.Within(0.5), ended.Within(0.99)));
        }
    }

    public void Add(string level, string text)
    {
        lock (gate)
            Add(events, MaxEvents, new ActivityEvent(Next(), level, text.Length <= MaxTextLength ? text : text[..MaxTextLength] + "..."));
    }

    /// <summary>Returns what was added after a time, the oldest first.</summary>
    public (IReadOnlyList<ActivitySample> Samples, IReadOnlyList<ActivityEvent> Events) After(DateTimeOffset at)
    {
        lock (gate)
            return ([.. samples.SkipWhile(sample => sample.At <= at)], [.. events.SkipWhile(e => e.At <= at)]);
    }

    // Clients continue after the last time that they have got, so each one must be higher, also if the clock is set back.
    private DateTimeOffset Next()
    {
        var now = DateTimeOffset.FromUnixTimeMilliseconds(time.GetUtcNow().ToUnixTimeMilliseconds());
        return last = now > last ? now : last.AddMilliseconds(1);
    }

    private static void Add<T>(Queue<T> queue, int max, T item)
    {
        if (queue.Count == max)
            queue.Dequeue();
        queue.Enqueue(item);
    }
}
