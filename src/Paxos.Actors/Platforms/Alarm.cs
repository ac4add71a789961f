namespace Paxos.Actors.Platforms;

/// <summary>A timer that fires although the app has blocked the thread pool. Its callback may block too.</summary>
/// <remarks>With any clock but the system's, it is a timer of that clock, so that virtual time controls it.</remarks>
internal sealed class Alarm : IDisposable
{
    // An object, because Monitor.Wait needs one.
    private static readonly object Gate = new();
    private static readonly SortedDictionary<(long DueMs, long Number), Alarm> Pending = [];
    private static long lastNumber;
    private static bool isStarted;

    private readonly Action callback;
    private readonly ITimer? simulated;
    private (long DueMs, long Number) key;
    private bool isDisposed;

    private Alarm(TimeProvider time, Action callback)
    {
        this.callback = callback;
        if (time != Platform.Real.Time)
            simulated = time.CreateTimer(_ => callback(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
    }

    /// <summary>Returns an alarm that is not set.</summary>
    public static Alarm Create(TimeProvider time, Action callback) => new(time, callback);

    public static void Once(TimeProvider time, TimeSpan after, Action callback)
    {
        Alarm alarm = null!;
        alarm = new Alarm(time, () =>
        {
            alarm.Dispose();
            callback();
        });
        alarm.Set(after);
    }

    /// <summary>The alarm fires once after this time, instead of the time that was set before.</summary>
    public void Set(TimeSpan after)
    {
        if (simulated is not null)
        {
            simulated.Change(after, Timeout.InfiniteTimeSpan);
            return;
        }
        lock (Gate)
        {
            if (isDisposed)
                return;
            Pending.Remove(key);
            Pending.Add(key = (Platform.Real.NowMs + (long)Math.Ceiling(after.TotalMilliseconds), ++lastNumber), this);
            if (!isStarted)
                new Thread(Ring) { IsBackground = true, Name = "paxos-alarms" }.UnsafeStart();
            isStarted = true;
            if (Pending.First().Value == this)
                Monitor.Pulse(Gate);
        }
    }

    public void Dispose()
    {
        simulated?.Dispose();
        lock (Gate)
        {
            isDisposed = true;
            Pending.Remove(key);
        }
    }

    private static void Ring()
    {
        while (true)
            AlarmThreads.Run(NextDue().callback);
    }

    private static Alarm NextDue()
    {
        lock (Gate)
        {
            while (true)
            {
                var (key, first) = Pending.FirstOrDefault();
                var waitMs = first is null ? int.MaxValue : key.DueMs - Platform.Real.NowMs;
                if (waitMs <= 0 && Pending.Remove(key))
                    return first!;
                Monitor.Wait(Gate, (int)Math.Min(waitMs, int.MaxValue));
            }
        }
    }
}
