namespace Paxos.ZooKeeper.Tests;

/// <summary>The clock of a test or of a simulated node. Its timers fire once, and cannot be changed or stopped.</summary>
/// <param name="schedule">Runs an action after a delay.</param>
internal sealed class VirtualTime(Func<long> nowMs, Action<TimeSpan, Action> schedule) : TimeProvider
{
    public override long TimestampFrequency => TimeSpan.MillisecondsPerSecond;

    public override long GetTimestamp() => nowMs();

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        schedule(dueTime, () => callback(state));
        return new FixedTimer();
    }

    private sealed class FixedTimer : ITimer
    {
        public bool Change(TimeSpan dueTime, TimeSpan period) => throw new NotSupportedException();

        public void Dispose()
        {
        }

        public ValueTask DisposeAsync() => default;
    }
}
