using System.Diagnostics;

namespace Paxos.Node.Tests.Processes;

internal static class Eventually
{
    // Dozens of processes can share two cores, and a node with PostgreSQL needs several seconds of processor time to start.
    public static readonly TimeSpan Bound = TimeSpan.FromMinutes(3);
    public static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(50);

    public static async Task HoldsAsync(Func<Task<bool>> condition, Func<string> otherwise)
    {
        using var timer = new PeriodicTimer(Interval);
        var started = Stopwatch.GetTimestamp();
        while (!await condition())
        {
            if (Stopwatch.GetElapsedTime(started) > Bound)
                Assert.Fail(otherwise());
            await timer.WaitForNextTickAsync();
        }
    }
}
