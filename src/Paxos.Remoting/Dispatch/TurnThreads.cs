using System.Collections.Concurrent;
using Akka.Dispatch;

namespace Paxos.Remoting.Dispatch;

/// <summary>
/// Finds a thread for a turn that begins a <see cref="SameThreadQueue"/>. That is a thread of the pool, unless the app blocks all of them.
/// Then spare threads run the turns, because Akka.Remote has threads of its own by default, and Akka.Cluster's heartbeats rely on that.
/// </summary>
internal static class TurnThreads
{
    // A spare thread stays at least this long, because the pool may soon be blocked again.
    private const int SpareForMs = 1000;

    private static readonly ConcurrentQueue<IRunnable> Waiting = [];
    private static readonly SemaphoreSlim ForSpares = new(0);
    private static readonly PoolItem Item = new();

    private static int Spares;
    private static long Taken;

    // The value of Taken at the last check. Null: no turn was waiting.
    private static long? Seen;

    public static void Start(IRunnable turn)
    {
        SameThreadWatchdog.EnsureStarted();
        Waiting.Enqueue(turn);
        if (Volatile.Read(ref Spares) > 0)
            ForSpares.Release();
        else
            ThreadPool.UnsafeQueueUserWorkItem(Item, preferLocal: false);
    }

    /// <summary>Adds a spare thread if a turn has waited since the last call. Only the watchdog calls it.</summary>
    public static void Check()
    {
        long? now = Waiting.IsEmpty ? null : Volatile.Read(ref Taken);
        if (now is not null && now == Seen)
        {
            Interlocked.Increment(ref Spares);
            new Thread(RunSpare) { IsBackground = true, Name = "paxos-spare" }.UnsafeStart();
        }
        Seen = now;
    }

    private static bool TryRunNext()
    {
        if (!Waiting.TryDequeue(out var turn))
            return false;
        Interlocked.Increment(ref Taken);
        SameThreadQueue.RunFrom(turn);
        return true;
    }

    private static void RunSpare()
    {
        var until = Environment.TickCount64 + SpareForMs;
        var poolWorks = Task.Run(static () => { });
        while (Environment.TickCount64 < until || !poolWorks.IsCompleted)
        {
            if (!TryRunNext())
                ForSpares.Wait(SpareForMs);
        }
        Interlocked.Decrement(ref Spares);
        for (var left = Waiting.Count; left > 0; left--)
            ThreadPool.UnsafeQueueUserWorkItem(Item, preferLocal: false);
    }

    private sealed class PoolItem : IThreadPoolWorkItem
    {
        public void Execute() => TryRunNext();
    }
}
