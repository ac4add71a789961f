namespace Paxos.Remoting.Dispatch;

/// <summary>
/// Breaks a <see cref="SameThreadQueue"/> if one of its turns takes too long, because a blocked actor must not delay the others.
/// </summary>
internal static class SameThreadWatchdog
{
    // A queue is broken if two checks in a row see the same turn. This does no harm if the thread only got no CPU time.
    private static readonly TimeSpan Period = TimeSpan.FromMilliseconds(50);

    private static readonly List<WeakReference<Place>> Places = [];
    private static volatile Thread? Watcher;

    [ThreadStatic]
    private static Place? Here;

    public static void Watch(SameThreadQueue? queue) => (Here ??= NewPlace()).SameThreadQueue = queue;

    public static void EnsureStarted()
    {
        if (Watcher is not null)
            return;
        lock (Places)
        {
            if (Watcher is not null)
                return;
            // Not a thread of the pool, because blocked actors may occupy all of them.
            Watcher = new Thread(LookAgainAndAgain) { IsBackground = true, Name = "paxos-chains" };
            Watcher.UnsafeStart();
        }
    }

    private static Place NewPlace()
    {
        EnsureStarted();
        var place = new Place();
        lock (Places)
            Places.Add(new WeakReference<Place>(place));
        return place;
    }

    private static void LookAgainAndAgain()
    {
        while (true)
        {
            Thread.Sleep(Period);
            TurnThreads.Check();
            lock (Places)
            {
                Places.RemoveAll(static known => !known.TryGetTarget(out _));
                foreach (var known in Places)
                {
                    if (known.TryGetTarget(out var place))
                        place.Look();
                }
            }
        }
    }

    /// <summary>Only its thread keeps this object alive, so both disappear together.</summary>
    private sealed class Place
    {
        private SameThreadQueue? seen;
        private long seenTurn;

        public volatile SameThreadQueue? SameThreadQueue;

        public void Look()
        {
            var queue = SameThreadQueue;
            var turn = queue?.Turn ?? 0;
            if (queue is not null && queue == seen && turn == seenTurn && turn % 2 == 1)
                queue.Break(turn);
            (seen, seenTurn) = (queue, turn);
        }
    }
}
