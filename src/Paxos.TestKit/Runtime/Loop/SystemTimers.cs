namespace Paxos.TestKit.Runtime;

/// <summary>Runs the timers that the code of one simulation starts without a clock, each on the clock of its process.</summary>
internal sealed class SystemTimers : IDisposable
{
    [ThreadStatic]
    private static SystemTimers? OfThisThread;

    private readonly VirtualLoop loop;
    private readonly TimerInbox inbox;
    private readonly object queue;
    private long lastMark;

    // The process that has started or changed a timer since the last call of Adopt.
    private VirtualProcess? starter;

    /// <summary>Takes over the timers of the calling thread.</summary>
    public SystemTimers(VirtualLoop loop, TimerInbox inbox)
    {
        (this.loop, this.inbox, OfThisThread) = (loop, inbox, this);
        queue = inbox.NewQueue();
        inbox.Open();
    }

    private TimerInternals Internals => inbox.Internals;

    /// <summary>.NET is about to start a timer on this thread. Returns false if it will be a real one.</summary>
    public static bool TryTakeNext()
    {
        if (TimerInbox.Instance is not { Gate.IsHeldByCurrentThread: true } inbox)
            return false;
        var timers = OfThisThread;
        var process = (Step.Current ?? timers?.loop.Running)?.Process;
        if (timers?.starter != process)
            timers?.Adopt();
        inbox.OnStarting(timers?.queue);
        timers?.starter = process;
        return timers is not null;
    }

    /// <summary>Schedules the timers that were started or changed. The loop calls it after each step.</summary>
    public void Adopt()
    {
        if (starter is null)
            return;
        lock (inbox.Gate)
        {
            inbox.PassOn();
            foreach (var timer in Internals.TimersIn(queue).Where(timer => Internals.MarkOf(timer) >= 0))
            {
                Schedule(timer, starter, Internals.TimesOf(timer).DueMs);
                loop.OnAppTimer?.Invoke(starter, TimeSpan.FromMilliseconds(Internals.TimesOf(timer).DueMs));
            }
        }
        starter = null;
    }

    public void Dispose()
    {
        OfThisThread = null;
        inbox.Close();
    }

    private void Schedule(object timer, VirtualProcess process, uint afterMs)
    {
        var mark = --lastMark;
        Internals.Mark(timer, mark);
        process.Clock.After(TimeSpan.FromMilliseconds(afterMs), () =>
        {
            lock (inbox.Gate)
            {
                if (Internals.MarkOf(timer) != mark)
                    return;
                if (Internals.TimesOf(timer).PeriodMs is not TimerInternals.Never and var periodMs && !process.IsDead)
                    Schedule(timer, process, periodMs);
                else
                    Internals.Stop(timer);
            }
            if (!process.IsDead)
                Internals.Fire(timer);
        });
    }
}
