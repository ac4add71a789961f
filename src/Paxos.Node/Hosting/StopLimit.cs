namespace Paxos.Node.Hosting;

/// <summary>
/// Ends the process if its orderly end takes too long, for example because a disk hangs. Everything that the node has confirmed is on its disk.
/// </summary>
internal sealed class StopLimit : IDisposable
{
    private readonly Timer timer;
    private readonly TimeSpan within;
    private int begun;

    /// <param name="exit">Ends the process.</param>
    public StopLimit(TimeSpan within, NodeLog log, Action exit)
    {
        this.within = within;
        timer = new Timer(_ =>
        {
            log.Warn("the node exits immediately, because its graceful shutdown "
                + $"took longer than {within.TotalSeconds} s (paxos.stop-within)");
            exit();
        });
    }

    /// <summary>The node has been asked to end, or has to.</summary>
    public void Begin()
    {
        if (Interlocked.Exchange(ref begun, 1) == 0)
            timer.Change(within, Timeout.InfiniteTimeSpan);
    }

    public void Dispose() => timer.Dispose();
}
