using System.Diagnostics.CodeAnalysis;
using System.Diagnostics.Tracing;
using System.Reflection;
using Microsoft.Data.Sqlite;

namespace Paxos.TestKit.Runtime;

/// <summary>Gets all new timers of the process while a simulation runs, and passes each to its simulation or to a real queue.</summary>
/// <remarks>
/// Invariant: a timer of a simulation is never in a queue that fires. .NET reports the start of a timer under the queue's lock, just before
/// it adds the timer, but does not say which one it is. So the timer in the inbox is always the one that was reported last.
/// </remarks>
[SuppressMessage("Design", "CA1001", Justification = "The only instance lives as long as the process.")]
internal sealed class TimerInbox
{
    private readonly AutoResetEvent hasRealTimer = new(false);
    private readonly object[] realQueues;
    private readonly object inbox;
    private object? destination;
    private int simulations;

    private TimerInbox()
    {
        realQueues = [.. Internals.Queues];
        Gate = Internals.LockOf(realQueues[0]);
        inbox = NewQueue();
        new Thread(PassRealTimersOn) { IsBackground = true, Name = "paxos-real-timers" }.UnsafeStart();
    }

    /// <summary>Null: this version of .NET does not allow it.</summary>
    public static TimerInbox? Instance { get; } = TryCreate();

    public TimerInternals Internals { get; } = new();

    /// <summary>The lock of the inbox, and of all queues to which it passes timers.</summary>
    public Lock Gate { get; }

    public object NewQueue() => Internals.NewIdleQueue(realQueues[0]);

    public void Open()
    {
        lock (Gate)
        {
            if (simulations++ == 0)
                Array.Fill(Internals.Queues, inbox);
        }
    }

    public void Close()
    {
        lock (Gate)
        {
            if (--simulations == 0)
                realQueues.CopyTo(Internals.Queues, 0);
        }
    }

    /// <summary>The caller holds <see cref="Gate"/>.</summary>
    /// <param name="queue">Null: the timer is a real one.</param>
    public void OnStarting(object? queue)
    {
        PassOn();
        destination = queue;
        if (queue is null)
            hasRealTimer.Set();
    }

    /// <summary>The caller holds <see cref="Gate"/>.</summary>
    public void PassOn()
    {
        foreach (var timer in Internals.TimersIn(inbox))
        {
            // The timer of a connection pool belongs to the whole process, and only closes idle connections.
            var isOfPool = Internals.CallbackOf(timer).Target?.GetType().Assembly == typeof(SqliteConnection).Assembly;
            Internals.Move(timer, destination is null || isOfPool ? realQueues[0] : destination);
        }
    }

    private static TimerInbox? TryCreate()
    {
        // Without the reports, no timer would leave the inbox.
        if (AppContext.TryGetSwitch($"{typeof(EventSource)}.IsSupported", out var isSupported) && !isSupported)
            return null;
        try
        {
            return new TimerInbox();
        }
        catch (Exception e) when (e is MemberAccessException or InvalidCastException or ArgumentException or AmbiguousMatchException)
        {
            return null;
        }
    }

    private void PassRealTimersOn()
    {
        while (true)
        {
            hasRealTimer.WaitOne(TimeSpan.FromSeconds(1));
            lock (Gate)
                PassOn();
        }
    }
}
