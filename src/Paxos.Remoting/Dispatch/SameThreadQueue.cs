using System.Diagnostics.CodeAnalysis;
using Akka.Dispatch;

namespace Paxos.Remoting.Dispatch;

/// <summary>
/// Runs the turns of actors one after the other on one thread. A turn is one run of an actor's mailbox. Its messages add turns to the same
/// queue, so no other thread needs to wake up. If a turn takes too long, the <see cref="SameThreadWatchdog"/> breaks the queue, and other
/// threads run the waiting turns.
/// </summary>
/// <param name="onBroken">
/// Called once, on any thread. The owner must then continue on another thread. Null: the owner needs this thread, so the queue takes no
/// <see cref="BlockingWork"/>.
/// </param>
/// <param name="isTimed">False: only a call of <see cref="Break"/> breaks the queue.</param>
/// <param name="mayBlock">False: after the other turns, the queue hands <see cref="BlockingWork"/> to another thread.</param>
internal sealed class SameThreadQueue(Action? onBroken = null, bool isTimed = true, bool mayBlock = true)
{
    // Other threads may add turns without end. After this time, no turn that may block begins, and other threads run the rest.
    // The turns that follow a blocking turn get this time again.
    private static readonly TimeSpan MaxTime = TimeSpan.FromMilliseconds(20);

    // Each thread of the pool reuses its queue.
    [ThreadStatic]
    private static SameThreadQueue? Own;

    private readonly Lock gate = new();
    private readonly Queue<IRunnable> turns = new();
    private readonly Queue<IRunnable> late = new();
    private readonly Queue<(IRunnable Turn, BlockingWork Of)> last = new();
    private readonly List<IFlushable> written = [];
    private long turn;
    private bool isBroken;

    /// <summary>The queue that the current thread runs, or null.</summary>
    [field: ThreadStatic]
    public static SameThreadQueue? Current { get; private set; }

    /// <summary>Odd during a turn, and even between two turns.</summary>
    public long Turn => Volatile.Read(ref turn);

    /// <summary>Runs the turn after the current one. If this thread runs no queue, the thread pool runs the turn.</summary>
    public static void Add(IRunnable turn)
    {
        if (Current?.TryAdd(turn) != true)
            Start(turn);
    }

    public static void Start(IRunnable first) => TurnThreads.Start(first);

    /// <summary>Runs the turn on this thread, and then the turns that it causes.</summary>
    public static void RunFrom(IRunnable first)
    {
        if (Own is null or { isBroken: true })
            Own = new SameThreadQueue();
        Own.TryAdd(first);
        Own.Run(begin: null);
    }

    /// <summary>Runs turns until the queue is empty or the time is over.</summary>
    /// <param name="begin">Called first, to add turns. It has no time limit.</param>
    /// <returns>False: the queue was broken, and the owner continues on another thread.</returns>
    public bool Run(Action? begin)
    {
        Current = this;
        SameThreadWatchdog.Watch(isTimed ? this : null);
        // Restored after each turn, so that the next turn does not see its AsyncLocal values.
        var context = ExecutionContext.Capture();
        var began = Environment.TickCount64;
        var lastBlocked = began;
        try
        {
            begin?.Invoke();
            while (TryBegin(mayBlock && !IsOver(began), out var next, out var of))
            {
                if (of is null)
                {
                    next.Run();
                }
                else
                {
                    of.Run(next);
                    // The actors that waited for a slow disk still run here. On a busy machine, another thread would begin much later.
                    lastBlocked = Environment.TickCount64;
                }
                End();
                if (context is not null)
                    ExecutionContext.Restore(context);
                if (IsOver(lastBlocked))
                    break;
            }
            lock (gate)
            {
                PassOn();
                return !isBroken;
            }
        }
        finally
        {
            SameThreadWatchdog.Watch(null);
            Current = null;
        }
    }

    public bool TryAdd(IRunnable next)
    {
        lock (gate)
        {
            if (!isBroken)
                turns.Enqueue(next);
            return !isBroken;
        }
    }

    /// <summary>Adds a turn that runs when the ordinary ones have ended, before any that may block. It waits in the queue at most once.</summary>
    public bool TryAddLate(IRunnable next)
    {
        lock (gate)
        {
            if (!isBroken && !late.Contains(next))
                late.Enqueue(next);
            return !isBroken;
        }
    }

    /// <summary>Adds a turn that may block. It runs after all others, when their messages have been sent.</summary>
    /// <returns>False: the queue is broken, or its owner needs the thread.</returns>
    public bool TryAddLast(IRunnable next, BlockingWork of)
    {
        lock (gate)
        {
            if (isBroken || onBroken is null)
                return false;
            last.Enqueue((next, of));
            return true;
        }
    }

    public void FlushAfterTurn(IFlushable connection)
    {
        // AssociationHandle.Equals compares only the addresses, and there may be two connections to one address.
        if (!written.Exists(other => ReferenceEquals(other, connection)))
            written.Add(connection);
    }

    /// <summary>Lets other threads run the waiting turns, unless the given turn has ended.</summary>
    public void Break(long during)
    {
        lock (gate)
        {
            if (isBroken || turn != during)
                return;
            isBroken = true;
            PassOn();
        }
        onBroken?.Invoke();
    }

    private bool IsOver(long since) => isTimed && Environment.TickCount64 - since > MaxTime.TotalMilliseconds;

    private void PassOn()
    {
        while (turns.TryDequeue(out var waiting) || late.TryDequeue(out waiting))
            Start(waiting);
        while (last.TryDequeue(out var waiting))
            waiting.Of.AddHere(waiting.Turn);
    }

    private bool TryBegin(bool takesBlocking, [NotNullWhen(true)] out IRunnable? next, out BlockingWork? of)
    {
        lock (gate)
        {
            (next, of) = (null, null);
            if (isBroken)
                return false;
            if (!turns.TryDequeue(out next) && !late.TryDequeue(out next))
            {
                if (!takesBlocking || !last.TryDequeue(out var waiting))
                    return false;
                (next, of) = waiting;
            }
            turn++;
            return true;
        }
    }

    private void End()
    {
        foreach (var connection in written)
            connection.Flush();
        written.Clear();
        lock (gate)
            turn++;
    }
}

/// <summary>Buffers what a turn writes, so that all of it is sent at once.</summary>
internal interface IFlushable
{
    void Flush();
}
