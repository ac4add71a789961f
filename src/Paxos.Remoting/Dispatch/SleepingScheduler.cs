using System.Diagnostics;
using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Paxos.Remoting.Dispatch;

namespace Paxos.Remoting;

/// <summary>
/// A scheduler whose thread sleeps until a timer is due, and then runs the receivers itself. Akka's own scheduler wakes two threads with
/// every tick. Like that one, it rounds times up to akka.scheduler.tick-duration, so that many timers share a wake-up.
/// </summary>
/// <remarks>The speed-up is measured by tests/Benchmarks/idle-groups.sh with one group.</remarks>
[SuppressMessage("Performance", "CA1812", Justification = "Akka makes it, by the name in the configuration.")]
internal sealed class SleepingScheduler : ActionScheduler, IDisposable
{
    // Also the lock for all other fields. Ties keep the order in which the timers were set.
    private readonly SortedSet<Alarm> alarms = new(Comparer<Alarm>.Create((left, right) => (left.Due, left.Number).CompareTo((right.Due, right.Number))));
    private readonly long tick;
    private long lastNumber;
    private TimeSpan sleepsUntil;
    private bool isDisposed;

    public SleepingScheduler(Config config, ILoggingAdapter log)
        : base(config, log)
    {
        tick = Math.Max(TimeSpan.TicksPerMillisecond, config.GetTimeSpan("akka.scheduler.tick-duration").Ticks);
        StartThread();
    }

    public override TimeSpan MonotonicClock => HighResMonotonicClock;

    public override TimeSpan HighResMonotonicClock => Stopwatch.GetElapsedTime(0);

    protected override DateTimeOffset TimeNow => DateTimeOffset.UtcNow;

    /// <summary>Fires the remaining timers once, as Akka's scheduler does, so that no task waits for one for ever.</summary>
    public void Dispose()
    {
        List<Alarm> remaining;
        lock (alarms)
        {
            isDisposed = true;
            remaining = [.. alarms];
            alarms.Clear();
            Monitor.Pulse(alarms);
        }
        foreach (var alarm in remaining)
        {
            alarm.Registration.Unregister();
            alarm.Fire();
        }
    }

    protected override void Schedule(TimeSpan delay, TimeSpan? interval, Action action, ICancelable? cancelable)
    {
        var alarm = new Alarm(this, interval, action, cancelable?.Token ?? default);
        lock (alarms)
        {
            // Akka's actors expect this exception while their system ends.
            if (isDisposed)
                throw new SchedulerException("The scheduler has ended.");
            Add(alarm, HighResMonotonicClock, delay);
            // A cancelled timer must neither wake the thread nor keep its message alive.
            alarm.Registration = alarm.Cancelled.UnsafeRegister(static alarm => ((Alarm)alarm!).Remove(), alarm);
        }
    }

    private void Add(Alarm alarm, TimeSpan from, TimeSpan delay)
    {
        var due = from.Ticks + Math.Min(delay.Ticks, long.MaxValue / 2);
        alarm.Exact = TimeSpan.FromTicks(due);
        (alarm.Due, alarm.Number) = (TimeSpan.FromTicks((due + tick - 1) / tick * tick), ++lastNumber);
        alarms.Add(alarm);
        if (alarm.Due >= sleepsUntil)
            return;
        sleepsUntil = TimeSpan.Zero;
        Monitor.Pulse(alarms);
    }

    private void StartThread() => new Thread(Run) { IsBackground = true, Name = "paxos-timers" }.UnsafeStart();

    private void Run()
    {
        // If a receiver blocks this thread, another thread takes over the timers.
        var queue = new SameThreadQueue(onBroken: StartThread, mayBlock: false);
        var due = new List<Alarm>();
        while (TryAwait(due) && queue.Run(Fire))
            due.Clear();

        void Fire()
        {
            foreach (var alarm in due)
                alarm.Fire();
        }
    }

    private bool TryAwait(List<Alarm> due)
    {
        lock (alarms)
        {
            TimeSpan now;
            while (!isDisposed && (sleepsUntil = NextDue()) > (now = HighResMonotonicClock))
                Monitor.Wait(alarms, (int)Math.Min(Math.Ceiling((sleepsUntil - now).TotalMilliseconds), int.MaxValue));
            (sleepsUntil, now) = (TimeSpan.Zero, HighResMonotonicClock);
            while (alarms.Min is { } alarm && alarm.Due <= now)
            {
                alarms.Remove(alarm);
                due.Add(alarm);
                // After a pause of the process, a repeated timer fires once, and not once for each interval that has passed.
                if (alarm.Interval is { } interval)
                    Add(alarm, alarm.Exact + interval > now ? alarm.Exact : now, interval);
                else
                    alarm.Registration.Unregister();
            }
            return !isDisposed;
        }
    }

    // This is a separate method, because unoptimized code would keep the alarm and its message on the stack of the sleeping thread.
    private TimeSpan NextDue() => alarms.Min?.Due ?? TimeSpan.MaxValue;

    private sealed class Alarm(SleepingScheduler owner, TimeSpan? interval, Action action, CancellationToken cancelled)
    {
        public TimeSpan Due { get; set; }

        /// <summary>Before the rounding, which would otherwise lengthen each interval.</summary>
        public TimeSpan Exact { get; set; }

        public long Number { get; set; }

        public TimeSpan? Interval => interval;

        public CancellationToken Cancelled => cancelled;

        /// <summary>Keeps this alarm alive for as long as its cancelable, which many timers may share.</summary>
        public CancellationTokenRegistration Registration { get; set; }

        public void Remove()
        {
            lock (owner.alarms)
                owner.alarms.Remove(this);
        }

        public void Fire()
        {
            try
            {
                if (!cancelled.IsCancellationRequested)
                    action();
            }
            catch (SchedulerException) when (owner.isDisposed)
            {
                // The action has tried to set its next timer.
            }
            catch (Exception e)
            {
                owner.Log.Error(e, "A timer has failed.");
                // Akka's scheduler ends such a timer too. A shortage of memory is no fault of the action, and heartbeats must outlast it.
                if (e is OutOfMemoryException)
                    return;
                Remove();
                Registration.Unregister();
            }
        }
    }
}
