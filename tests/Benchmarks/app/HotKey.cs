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
}
