namespace Paxos.Actors.Platforms;

/// <summary>Runs the callbacks of alarms and of lost locks without the thread pool, which the app may have blocked.</summary>
/// <remarks>Invariant: while a callback is queued, at least one thread is idle. So a callback that blocks delays no other one.</remarks>
internal static class AlarmThreads
{
    private static readonly TimeSpan EndAfterIdle = TimeSpan.FromSeconds(10);

    // An object, because Monitor.Wait needs one.
    private static readonly object Gate = new();
    private static readonly Queue<Action> Waiting = new();
    private static readonly Queue<Action> Awaited = new();
    private static int freeThreads;

    private static bool HasWork => Waiting.Count + Awaited.Count > 0;

    /// <summary>Returns when the token shows the cancellation. Its callbacks are the app's, so they run on another thread.</summary>
    public static void Cancel(Platform platform, CancellationTokenSource source)
    {
        if (platform.Time != Platform.Real.Time)
        {
            _ = source.CancelAsync();
        }
        else if (!source.IsCancellationRequested)
        {
            // CancelAsync would leave the callbacks, and with them all linked tokens, to the thread pool.
            Run(() => CancelHere(source), isAwaited: true);
            // The handle is set before the first callback runs.
            source.Token.WaitHandle.WaitOne();
        }
    }

    /// <summary>
    /// Runs the callbacks on this thread. An alarm calls this, because thousands may ring at once, and each would wait for a second thread.
    /// </summary>
    public static void CancelHere(CancellationTokenSource source)
    {
        try
        {
            source.Cancel();
        }
        catch (AggregateException)
        {
            // A callback of the app has thrown. All others have run, and the process must not end.
        }
    }

    /// <param name="isAwaited">True: a thread waits for the callback to begin, so it comes first.</param>
    public static void Run(Action callback, bool isAwaited = false)
    {
        lock (Gate)
        {
            (isAwaited ? Awaited : Waiting).Enqueue(callback);
            Wake();
        }
    }

    private static void Wake()
    {
        if (freeThreads > 0)
        {
            Monitor.Pulse(Gate);
            return;
        }
        new Thread(Work) { IsBackground = true, Name = "paxos-alarm" }.UnsafeStart();
        freeThreads++;
    }

    private static void Work()
    {
        while (Take() is { } callback)
        {
            callback();
            lock (Gate)
                freeThreads++;
        }
    }

    // Null: the thread has been idle for long, and ends.
    private static Action? Take()
    {
        lock (Gate)
        {
            while (!HasWork && Monitor.Wait(Gate, EndAfterIdle))
                continue;
            freeThreads--;
            if ((Awaited.TryDequeue(out var callback) || Waiting.TryDequeue(out callback)) && HasWork)
                Wake();
            return callback;
        }
    }
}
