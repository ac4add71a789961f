using System.Diagnostics;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;

/// <summary>The load of hot-key.sh inside the README's app.</summary>
internal static class HotKey
{
    /// <summary>Returns the successful calls per second, the number of failed calls, and the longest call in milliseconds.</summary>
    /// <param name="op">"write" or "update".</param>
    public static async Task<string> RunAsync(IPaxos paxos, string op, int callers, int seconds)
    {
        var (counter, clock) = (paxos.Register<int>("hot"), Stopwatch.StartNew());
        var (succeeded, failed) = (0, 0);
        var longest = await Task.WhenAll(Enumerable.Range(0, callers).Select(_ => CallAsync()));
        return $"{succeeded / seconds} {failed} {longest.Max()}\n";

        async Task<long> CallAsync()
        {
            var longestMs = 0L;
            while (clock.ElapsedMilliseconds is var beganMs && beganMs < seconds * 1000)
            {
                try
                {
                    await (op == "write" ? counter.WriteAsync(0) : counter.UpdateAsync(old => old + 1));
                    if (clock.Elapsed.TotalSeconds < seconds)
                        Interlocked.Increment(ref succeeded);
                }
                catch (PaxosException)
                {
                    Interlocked.Increment(ref failed);
                }
                longestMs = Math.Max(longestMs, clock.ElapsedMilliseconds - beganMs);
            }
            return longestMs;
        }
    }

    /// <summary>
    /// Measures the key's capacity, and then lets updates with a deadline of one second arrive at a multiple of it. Returns the capacity,
    /// the share of it that succeeds, and the share of the applied updates whose callers had given up.
    /// </summary>
    public static async Task<string> OverloadAsync(IPaxos paxos, double load, int seconds)
    {
        var capacity = int.Parse((await RunAsync(paxos, "update", callers: 200, seconds)).Split(' ')[0]);
        var counter = paxos.Register<int>("hot");
        var before = (await counter.ReadAsync())!.Value;
        var (succeeded, succeededInTime, clock) = (0, 0, Stopwatch.StartNew());
        List<Task> calls = [];
        for (; clock.Elapsed.TotalSeconds < seconds; await Task.Delay(1))
        {
            while (calls.Count < clock.Elapsed.TotalSeconds * capacity * load)
                calls.Add(CallAsync());
        }
        await Task.WhenAll(calls);
        var applied = Math.Max(1, (await counter.ReadAsync())!.Value - before);
        var (served, abandoned) = ((double)succeededInTime / seconds / Math.Max(1, capacity), (double)(applied - succeeded) / applied);
        return FormattableString.Invariant($"capacity {capacity} op/s, served {served:F2} of it, applied for nobody {abandoned:F3}\n");

        async Task CallAsync()
        {
            using var deadline = new CancellationTokenSource(TimeSpan.FromSeconds(1));
            Task update = counter.UpdateAsync(old => old + 1, ct: deadline.Token);
            await update.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!update.IsCompletedSuccessfully)
                return;
            Interlocked.Increment(ref succeeded);
            if (clock.Elapsed.TotalSeconds < seconds)
                Interlocked.Increment(ref succeededInTime);
        }
    }
}
