using Akka.Event;

namespace Paxos.Remoting;

/// <summary>
/// Logs a warning that repeats only once per interval, and cuts off a flood of different warnings. Any thread may use it.
/// </summary>
/// <param name="clock">A monotonic clock. Null: the system's.</param>
internal sealed class LogThrottle(TimeSpan interval, Action<string> warn, Func<TimeSpan>? clock = null)
{
    public const int MaxKeys = 1000;
    public const int MaxLinesPerMinute = 30;

    public static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);
    public static readonly TimeSpan TenMinutes = TimeSpan.FromMinutes(10);

    private readonly Lock gate = new();
    private readonly Dictionary<string, TimeSpan> dueAt = [];
    private TimeSpan minuteEnds;
    private int logged;
    private int dropped;

    public LogThrottle(TimeSpan interval, ILoggingAdapter log, Func<TimeSpan>? clock = null)
        : this(interval, line => log.Warning("{0}", line), clock)
    {
    }

    private TimeSpan Now => clock?.Invoke() ?? TimeSpan.FromMilliseconds(Environment.TickCount64);

    /// <param name="key">Identifies the warning if its text varies. Null: the line itself.</param>
    public void Warn(string line, string? key = null)
    {
        if (!IsDue(key ?? line))
            return;
        int missing;
        lock (gate)
        {
            if (Now >= minuteEnds)
                (minuteEnds, logged) = (Now + Minute, 0);
            if (logged++ >= MaxLinesPerMinute)
            {
                dropped++;
                return;
            }
            (missing, dropped) = (dropped, 0);
        }
        if (missing > 0)
            warn($"{missing} more warnings were not logged, because there were more than {MaxLinesPerMinute} in a minute.");
        warn(line);
    }

    /// <summary>Returns true once per interval for each key. Use it for a line that a flood of other lines must not suppress.</summary>
    public bool IsDue(string key)
    {
        lock (gate)
        {
            if (dueAt.TryGetValue(key, out var due) && Now < due)
                return false;
            // Clients choose some keys, such as their addresses.
            if (dueAt.Count >= MaxKeys)
                dueAt.Clear();
            dueAt[key] = Now + interval;
            return true;
        }
    }

    /// <summary>Forgets a key whose cause has ended. Returns true if the key had a warning, so that the caller can log the recovery.</summary>
    public bool End(string key)
    {
        lock (gate)
            return dueAt.Remove(key);
    }
}
