using System.Diagnostics;

namespace Paxos.TestKit.AkkaCluster.Shims;

[ShimsOf("System.DateTime")]
internal static class DateTimeShims
{
    [PerRun]
    public static DateTime UtcNow() => Simulation.Current?.Clock.GetUtcNow().UtcDateTime ?? DateTime.UtcNow;

    [PerRun]
    public static DateTime Now() => Simulation.Current?.Clock.GetUtcNow().LocalDateTime ?? DateTime.Now;

    [PerRun]
    public static DateTime Today() => Now().Date;
}

[ShimsOf("System.DateTimeOffset")]
internal static class DateTimeOffsetShims
{
    [PerRun]
    public static DateTimeOffset UtcNow() => Simulation.Current?.Clock.GetUtcNow() ?? DateTimeOffset.UtcNow;

    [PerRun]
    public static DateTimeOffset Now() => Simulation.Current?.Clock.GetUtcNow().ToLocalTime() ?? DateTimeOffset.Now;
}

[ShimsOf("System.Environment")]
internal static class EnvironmentShims
{
    public static long TickCount64() => (long?)Simulation.Current?.Clock.GetElapsedTime(0).TotalMilliseconds ?? Environment.TickCount64;

    public static int TickCount() => unchecked((int)TickCount64());

    // Akka.Hosting sets it on a node that was downed, and the tests would end with it.
    public static void ExitCode(int value)
    {
        if (Simulation.Current is null)
            Environment.ExitCode = value;
    }
}

[ShimsOf("System.TimeProvider")]
internal static class TimeProviderShims
{
    public static TimeProvider System() => Simulation.Current is null ? TimeProvider.System : new OfRunningProcess();

    /// <inheritdoc cref="RandomShims.NewStatic"/>
    public static TimeProvider SystemStatic() => new OfRunningProcess();

    // The kit takes over the timers of the base class anyway.
    private sealed class OfRunningProcess : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => DateTimeOffsetShims.UtcNow();

        public override long GetTimestamp() => StopwatchShims.GetTimestamp();
    }
}

[ShimsOf("System.Diagnostics.Stopwatch")]
internal static class StopwatchShims
{
    public static long GetTimestamp() => Simulation.Current is { } run ? TicksOf(run.Clock.GetElapsedTime(0)) : Stopwatch.GetTimestamp();

    public static TimeSpan GetElapsedTime(long startingTimestamp) => Stopwatch.GetElapsedTime(startingTimestamp, GetTimestamp());

    [PerRun]
    public static Stopwatch New() => Simulation.Current is { } run ? new VirtualStopwatch(run.Clock) : new Stopwatch();

    [PerRun]
    public static Stopwatch StartNew()
    {
        var watch = New();
        Start(watch);
        return watch;
    }

    public static void Start(Stopwatch self)
    {
        (self as VirtualStopwatch)?.Update();
        self.Start();
    }

    public static void Stop(Stopwatch self)
    {
        (self as VirtualStopwatch)?.Update();
        self.Stop();
    }

    public static void Reset(Stopwatch self)
    {
        self.Reset();
        (self as VirtualStopwatch)?.Clear();
    }

    public static void Restart(Stopwatch self)
    {
        Reset(self);
        Start(self);
    }

    // A static stopwatch, such as Akka's MonotonicClock, serves all processes. Each reads the uptime of its machine.
    public static TimeSpan Elapsed(Stopwatch self) =>
        (self as VirtualStopwatch)?.Update() ?? (self.IsRunning ? Simulation.Current?.Clock.GetElapsedTime(0) : null) ?? self.Elapsed;

    public static long ElapsedMilliseconds(Stopwatch self) => Elapsed(self).Ticks / TimeSpan.TicksPerMillisecond;

    public static long ElapsedTicks(Stopwatch self) =>
        self is VirtualStopwatch || Simulation.Current is not null ? TicksOf(Elapsed(self)) : self.ElapsedTicks;

    private static long TicksOf(TimeSpan time) => (long)((Int128)time.Ticks * Stopwatch.Frequency / TimeSpan.TicksPerSecond);

    /// <summary>Uses its base only to know whether it is running.</summary>
    private sealed class VirtualStopwatch(TimeProvider clock) : Stopwatch
    {
        private TimeSpan elapsed;
        private long updatedAt;

        public TimeSpan Update()
        {
            elapsed += IsRunning ? clock.GetElapsedTime(updatedAt) : TimeSpan.Zero;
            updatedAt = clock.GetTimestamp();
            return elapsed;
        }

        public void Clear() => elapsed = TimeSpan.Zero;

        public override string ToString() => Update().ToString();
    }
}
