using Paxos.Actors.Registers;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>Repeats calls, and measures their gaps in virtual time.</summary>
internal static class CallLoops
{
    public static async Task<ulong> NextPutAsync(IAsyncEnumerator<RegisterEvent> watch)
    {
        while (await watch.MoveNextAsync() && watch.Current.Kind == RegisterEventKind.Progress)
            continue;
        Assert.Equal(RegisterEventKind.Put, watch.Current.Kind);
        return watch.Current.Version;
    }

    // In seconds.
    public static async Task<double> LongestGapAsync(CancellationTokenSource end, Func<Task> call, TimeSpan? pause = null)
    {
        var (longest, last) = (TimeSpan.Zero, VirtualTime.Elapsed);
        try
        {
            while (!end.IsCancellationRequested)
            {
                await call();
                (longest, last) = (TimeSpan.FromTicks(Math.Max(longest.Ticks, (VirtualTime.Elapsed - last).Ticks)), VirtualTime.Elapsed);
                await VirtualTime.DelayAsync(pause ?? TimeSpan.FromMilliseconds(20));
            }
        }
        catch (OperationCanceledException) when (end.IsCancellationRequested)
        {
            // The watch has waited for the next write.
        }
        return longest.TotalSeconds;
    }
}
