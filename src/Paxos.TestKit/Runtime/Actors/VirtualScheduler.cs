using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Paxos.Remoting.Dispatch;

namespace Paxos.TestKit.Runtime;

/// <summary>Akka's scheduler on the clock of a simulated process.</summary>
internal sealed class VirtualScheduler(Config config, ILoggingAdapter log) : ActionScheduler(config, log), IDisposable
{
    private bool isDisposed;

    /// <summary>Akka.NET creates the scheduler from a name in the settings, and passes no setup.</summary>
    public VirtualSystem Owner { get; } = VirtualSystem.Starting;

    public override TimeSpan MonotonicClock => Clock.GetElapsedTime(0);

    public override TimeSpan HighResMonotonicClock => MonotonicClock;

    protected override DateTimeOffset TimeNow => Clock.GetUtcNow();

    private VirtualClock Clock => Owner.Process.Clock;

    public void Dispose() => isDisposed = true;

    protected override void Schedule(TimeSpan delay, TimeSpan? interval, Action action, ICancelable? cancelable)
    {
        Clock.After(delay, Fire);

        void Fire()
        {
            if (isDisposed || cancelable is { IsCancellationRequested: true })
                return;
            if (interval is { } again)
                Clock.After(again, Fire);
            action();
        }
    }
}
