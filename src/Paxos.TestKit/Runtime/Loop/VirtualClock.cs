namespace Paxos.TestKit.Runtime;

/// <summary>The clocks and timers of one process. They may run faster or slower than the time of the simulation.</summary>
internal sealed class VirtualClock(VirtualProcess process) : TimeProvider
{
    private static readonly DateTimeOffset Start = new(2030, 1, 1, 0, 0, 0, TimeSpan.Zero);

    // Like the uptime of a machine, this differs between processes.
    private long ticksAtRateChange = process.Random.NextInt64(TimeSpan.TicksPerMinute, TimeSpan.TicksPerDay);
    private TimeSpan rateChange = process.Loop.Now;
    private DateTimeOffset wallAtRateChange = Start + process.Loop.Now;

    /// <summary>The seconds of this clock in one second of the simulation.</summary>
    public double Rate
    {
        get;
        set => (ticksAtRateChange, wallAtRateChange, rateChange, field) = (GetTimestamp(), GetUtcNow(), process.Loop.Now, value);
    } = 1;

    public override long TimestampFrequency => TimeSpan.TicksPerSecond;

    public override TimeZoneInfo LocalTimeZone => TimeZoneInfo.Utc;

    private long TicksSinceRateChange => (long)((process.Loop.Now - rateChange).Ticks * Rate);

    /// <summary>Sets the wall clock forward or back. Timestamps and timers do not change.</summary>
    public void Shift(TimeSpan by) => wallAtRateChange += by;

    /// <summary>Lets a test throw in the middle of the code that reads this clock, or sets a timer.</summary>
    public Action? OnUse { get; set; }

    public override long GetTimestamp()
    {
        OnUse?.Invoke();
        return ticksAtRateChange + TicksSinceRateChange;
    }

    public override DateTimeOffset GetUtcNow() => wallAtRateChange.AddTicks(TicksSinceRateChange);

    /// <summary>Runs an action of the process after a time on this clock.</summary>
    public void After(TimeSpan delay, Action action)
    {
        OnUse?.Invoke();
        process.Loop.Post(TimeSpan.FromTicks((long)Math.Ceiling(Math.Min(delay.Ticks / Rate, long.MaxValue / 2))), new Step(process, action));
    }

    /// <summary>Waits for exactly this time. <see cref="Task.Delay(TimeSpan)"/> would round it to milliseconds.</summary>
    public Task DelayAsync(TimeSpan delay)
    {
        var over = new TaskCompletionSource();
        After(delay, over.SetResult);
        return over.Task;
    }

    public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
    {
        var timer = new VirtualTimer(this, callback, state);
        timer.Change(dueTime, period);
        return timer;
    }

    private sealed class VirtualTimer(VirtualClock clock, TimerCallback callback, object? state) : ITimer
    {
        // Counts the changes. A step from before the last one does nothing.
        private int generation;
        private bool isDisposed;

        public bool Change(TimeSpan dueTime, TimeSpan period)
        {
            var current = ++generation;
            if (!isDisposed && dueTime != Timeout.InfiniteTimeSpan)
                clock.After(dueTime, Fire);
            return !isDisposed;

            void Fire()
            {
                if (current != generation)
                    return;
                if (period > TimeSpan.Zero)
                    clock.After(period, Fire);
                callback(state);
            }
        }

        public void Dispose() => (isDisposed, generation) = (true, generation + 1);

        public ValueTask DisposeAsync()
        {
            Dispose();
            return ValueTask.CompletedTask;
        }
    }
}
