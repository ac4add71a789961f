using System.Diagnostics.CodeAnalysis;

namespace Paxos.Actors.State;

/// <summary>Gives turns to background calls that come in thousands, such as watches after a failover. Any thread may use it.</summary>
[SuppressMessage("Design", "CA1001", Justification = "The semaphore has no wait handle.")]
internal sealed class Pace(int turns, TimeProvider time)
{
    private const int MinPauseMs = 100;
    private const int MaxPauseMs = 1000;

    private readonly SemaphoreSlim free = new(turns);
    private int pausing;

    public Task EnterAsync(CancellationToken ct) => free.WaitAsync(ct);

    public void Leave() => free.Release();

    /// <summary>Pauses after a failure, for longer if many callers have failed.</summary>
    public async Task PauseAsync(CancellationToken ct)
    {
        var pause = TimeSpan.FromMilliseconds(Math.Clamp(Interlocked.Increment(ref pausing), MinPauseMs, MaxPauseMs));
        await Task.Delay(pause, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        Interlocked.Decrement(ref pausing);
    }
}
