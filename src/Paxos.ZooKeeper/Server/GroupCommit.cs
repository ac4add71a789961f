namespace Paxos.ZooKeeper.Server;

/// <summary>
/// Passes the writes of a busy server to the log together, so that they share messages and a disk write. Callers must hold
/// <see cref="Tree.TreeObserver.Gate"/>.
/// </summary>
/// <remarks>
/// Most clients send their next request when they get a reply. So after many replies, the first new writes wait for the others. This class
/// only chooses when a batch goes to the log. Batch numbers keep each client's writes in order.
/// </remarks>
/// <param name="minWrites">The smallest group that is worth waiting for. 0: writes never wait.</param>
internal sealed class GroupCommit(int minWrites, TimeSpan maxDelay, Lock gate, TimeProvider time)
{
    // The expected requests may never come. So the delay is limited to a multiple of the log's latency.
    private const int LatencyFactor = 2;

    // The weight of a new sample in the average, as in TCP (RFC 6298).
    private const double SampleWeight = 1.0 / 8;

    private static readonly TimeSpan TimerResolution = TimeSpan.FromMilliseconds(1);

    private readonly List<Action> batches = [];
    private TimeSpan latency;

    // Each reply to a write adds one, and each request removes one.
    private int expectedRequests;
    private int pendingWrites;

    // The timestamp of the last reply before this group's first write.
    private long waitStartedAt;
    private bool isTimerRunning;

    private TimeSpan Delay => TimeSpan.FromTicks(Math.Min(latency.Ticks * LatencyFactor, maxDelay.Ticks));

    /// <summary>Adds a batch to the group. <see cref="OnWrites"/> must follow.</summary>
    /// <param name="submit">Passes the batch to the log.</param>
    public void Add(Action submit) => batches.Add(submit);

    /// <summary>Counts writes that were added to a batch of the group.</summary>
    public void OnWrites(int count)
    {
        pendingWrites += count;
        OnRequests(count);
    }

    /// <summary>Counts a read, so that the group expects one write fewer.</summary>
    public void OnRead() => OnRequests(1);

    /// <summary>Counts a reply to a write.</summary>
    public void OnReplied()
    {
        expectedRequests++;
        if (batches.Count == 0)
            waitStartedAt = time.GetTimestamp();
    }

    /// <summary>Adds a sample to the log's average latency.</summary>
    public void OnLogged(TimeSpan took) => latency += (took - latency) * SampleWeight;

    private void OnRequests(int count)
    {
        expectedRequests = Math.Max(0, expectedRequests - count);
        SubmitIfDue();
    }

    private void SubmitIfDue()
    {
        if (batches.Count == 0)
            return;
        var left = Delay - time.GetElapsedTime(waitStartedAt);
        if (left <= TimeSpan.Zero || minWrites == 0)
            expectedRequests = 0;
        if (expectedRequests == 0 || expectedRequests + pendingWrites < minWrites)
            SubmitAll();
        else if (!isTimerRunning)
            _ = CheckAgainAsync(left + TimerResolution);
    }

    private async Task CheckAgainAsync(TimeSpan after)
    {
        isTimerRunning = true;
        await Task.Delay(after, time).ConfigureAwait(false);
        lock (gate)
        {
            isTimerRunning = false;
            SubmitIfDue();
        }
    }

    private void SubmitAll()
    {
        foreach (var submit in batches)
            submit();
        batches.Clear();
        pendingWrites = 0;
    }
}
