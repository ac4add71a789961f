using System.Diagnostics;

namespace Paxos.Node.Cli;

/// <summary>Keeps watches open while a run writes, and measures how late their events arrive.</summary>
internal sealed class BenchWatches(IBenchTarget target, IReadOnlyList<Uri> endpoints, IWriteOperation operation, BenchKeys keys, BenchValues values, int count)
    : IAsyncDisposable
{
    // The number of watches that are opened at the same time. More would only wait for each other.
    private const int Opening = 64;

    private static readonly TimeSpan OpenTimeout = TimeSpan.FromSeconds(30);

    // After this time without an event, the missing events count as missed.
    private static readonly TimeSpan SilentAfter = TimeSpan.FromSeconds(10);
    private static readonly TimeSpan LookEvery = TimeSpan.FromMilliseconds(20);

    private readonly BenchValues values = values;
    private readonly CancellationTokenSource ending = new();
    private readonly Task?[] watching = new Task?[count];

    private readonly Latencies delays = new(TimeSpan.TicksPerHour);
    private long began = long.MaxValue;
    private long lastEventAt;
    private long expected;
    private long events;
    private long breaks;
    private long resets;

    /// <summary>Opens all watches, and waits for their first events.</summary>
    /// <exception cref="UsageException">A watch could not be opened.</exception>
    public Task OpenAsync(CancellationToken ct) => Parallel.ForEachAsync(
        Enumerable.Range(0, count),
        new ParallelOptions { MaxDegreeOfParallelism = Opening, CancellationToken = ct },
        async (index, token) =>
        {
            var key = keys.Of(index);
            var first = index % endpoints.Count;
            var watch = new Watch(this);
            watching[index] = target.WatchAsync([.. endpoints.Skip(first), .. endpoints.Take(first)], key, watch, ending.Token);
            try
            {
                await watch.Opened.WaitAsync(OpenTimeout, token);
            }
            catch (TimeoutException)
            {
                throw new UsageException(
                    $"--watches: watch {index + 1} of {count} ('{key}') did not open within {OpenTimeout.TotalSeconds} s: {watch.Problem ?? "no event arrived"}");
            }
        });

    /// <summary>Only writes that start after this call count.</summary>
    public void Begin()
    {
        (events, breaks, resets) = (0, 0, 0);
        Volatile.Write(ref began, Stopwatch.GetTimestamp());
    }

    /// <summary>The write was acknowledged, so each watch of its register should receive an event.</summary>
    public void Expect(BenchTurn turn)
    {
        var key = operation.KeyOf(turn) % keys.Count;
        if (key < count)
            Interlocked.Add(ref expected, (count - key - 1) / keys.Count + 1);
    }

    public async Task<WatchResult> EndAsync(CancellationToken ct)
    {
        var since = Stopwatch.GetTimestamp();
        while (Volatile.Read(ref events) < expected && Stopwatch.GetElapsedTime(Math.Max(since, Volatile.Read(ref lastEventAt))) < SilentAfter)
            await Task.Delay(LookEvery, ct);
        var came = Volatile.Read(ref events);
        return new WatchResult(
            count,
            came,
            Math.Max(0, expected - came),
            Volatile.Read(ref breaks),
            Volatile.Read(ref resets),
            came == 0 ? 0 : came / Stopwatch.GetElapsedTime(began, Volatile.Read(ref lastEventAt)).TotalSeconds,
            delays.P50Ms,
            delays.P99Ms,
            delays.MaxMs);
    }

    public async ValueTask DisposeAsync()
    {
        await ending.CancelAsync();
        foreach (var watch in watching)
        {
            if (watch is not null)
                await watch.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
        ending.Dispose();
    }

    private sealed class Watch(BenchWatches all) : IBenchWatch
    {
        private readonly TaskCompletionSource opened = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public Task Opened => opened.Task;

        public string? Problem { get; private set; }

        public void OnReset()
        {
            if (!opened.TrySetResult())
                Interlocked.Increment(ref all.resets);
        }

        public void OnPut(ReadOnlySpan<byte> value)
        {
            if (all.values.StartedAt(value) is not { } started || started < Volatile.Read(ref all.began))
                return;
            var now = Stopwatch.GetTimestamp();
            all.delays.Record(Stopwatch.GetElapsedTime(started, now));
            Volatile.Write(ref all.lastEventAt, now);
            Interlocked.Increment(ref all.events);
        }

        public void OnBreak(string why)
        {
            Problem = why;
            Interlocked.Increment(ref all.breaks);
        }
    }
}
