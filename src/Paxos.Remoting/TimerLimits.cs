namespace Paxos.Remoting;

/// <summary>The bounds of durations that only drive local timers.</summary>
/// <remarks>Never clamp a duration that is in the log, or that a holder relies on. Refuse it if it cannot work.</remarks>
internal static class TimerLimits
{
    /// <summary>About 49.7 days. The timers of .NET throw if a delay is longer.</summary>
    public static readonly TimeSpan Delay = TimeSpan.FromMilliseconds(uint.MaxValue - 1);

    /// <summary>For Akka's scheduler and for deadlines. A century overflows neither a backoff nor a timestamp in nanoseconds.</summary>
    public static readonly TimeSpan Schedule = TimeSpan.FromDays(36_525);

    /// <summary>Returns at most <see cref="Delay"/>.</summary>
    public static TimeSpan Clamp(TimeSpan duration) => Clamp(duration, Delay);

    public static TimeSpan Clamp(TimeSpan duration, TimeSpan limit) => duration < limit ? duration : limit;

    /// <summary>Returns a timeout that can be added to a clock. Infinite is -1 ms, so its deadline would have passed already.</summary>
    public static TimeSpan Finite(TimeSpan timeout) => timeout == Timeout.InfiniteTimeSpan ? Schedule : Clamp(timeout, Schedule);
}
