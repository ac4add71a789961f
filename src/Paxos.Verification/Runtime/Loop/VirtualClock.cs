namespace Paxos.TestKit.Runtime;

/// <summary>The clocks and timers of one process. They may run faster or slower than the time of the simulation.</summary>
internal sealed class VirtualClock(VirtualProcess process) : TimeProvider
{
    private static readonly DateTimeOffset Start = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    // Like the uptime of a machine, this differs between processes.
    private long ticksThen = process.Random.NextInt64(TimeSpan.TicksPerMinute, TimeSpan.TicksPerDay);
    private TimeSpan then = process.Loop.Now;
    private DateTimeOffset wallThen = Start + process.Loop.Now;

    /// <summary>The seconds of this clock in one second of the simulation.</summary>
    public double Rate
    {
        get;
        set => (ticksThen, wallThen, then, field) = (GetTimestamp(), GetUtcNow(), process.Loop.Now, value);
    } = 1;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

    private long TicksSinceThen => (long)((process.Loop.Now - then).Ticks * Rate);

    /// <summary>Sets the wall clock forward or back. Timestamps and timers do not change.</summary>
    public void Shift(TimeSpan by) => wallThen += by;

    public override long GetTimestamp() => ticksThen + TicksSinceThen;

    public override DateTimeOffset GetUtcNow() => wallThen.AddTicks(TicksSinceThen);

    /// <summary>Runs an action of the process after a time on this clock.</summary>
    public void After(TimeSpan delay, Action action) =>
        process.Loop.Post(TimeSpan.FromTicks((long)Math.Ceiling(Math.Min(delay.Ticks / Rate, long.MaxValue / 2))), new Step(process, action));

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new VirtualTimer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    private sealed class VirtualTimer(VirtualClock clock, TimerCallback callback, object? state) : ITimer
    {
        // A step of an earlier setting does nothing.
        private int setting;
        private bool isDisposed;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            var current = ++setting;
            if (!isDisposed && dueTime != Timeout.InfiniteTimeSpan)
                clock.After(dueTime, Fire);
            return !isDisposed;

            void Fire()
            {
                if (current != setting)
                    return;
                if (period > TimeSpan.Zero)
                    clock.After(period, Fire);
                callback(state);
            }
        }

        public void Dispose() => (isDisposed, setting) = (true, setting + 1);

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
