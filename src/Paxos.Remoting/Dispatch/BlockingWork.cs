using Akka.Dispatch;

namespace Paxos.Remoting.Dispatch;

/// <summary>
/// Runs actors that wait for a disk. While the disk is fast, they run at the end of the sender's <see cref="SameThreadQueue"/>, so no other
/// thread must wake up. While it is slow, they have their own thread.
/// </summary>
internal sealed class BlockingWork(string name)
{
    // A longer turn shows that the disk is slow.
    private const int LongMs = 10;

    // After a long turn, the actors have their own thread for this time.
    private const int SlowForMs = 1000;

    private readonly Queue<IRunnable> waiting = new();
    private bool hasThread;
    private bool isEnded;
    private long slowUntil;

    public void Add(IRunnable turn)
    {
        if (Environment.TickCount64 < Volatile.Read(ref slowUntil) || SameThreadQueue.Current?.TryAddLast(turn, this) != true)
            AddHere(turn);
    }

    public void AddHere(IRunnable turn)
    {
        lock (waiting)
        {
            waiting.Enqueue(turn);
            if (hasThread)
                Monitor.Pulse(waiting);
            else
                StartThread();
            hasThread = true;
        }
    }

    public void Run(IRunnable turn)
    {
        var began = Environment.TickCount64;
        turn.Run();
        var ended = Environment.TickCount64;
        if (ended - began > LongMs)
            Volatile.Write(ref slowUntil, ended + SlowForMs);
    }

    public void End()
    {
        lock (waiting)
        {
            isEnded = true;
            Monitor.Pulse(waiting);
        }
    }

    private void StartThread() => new Thread(RunHere) { IsBackground = true, Name = name }.UnsafeStart();

    private void RunHere()
    {
        // A turn may wait for a later one. So if a turn takes too long, another thread runs the next ones.
        var queue = new SameThreadQueue(onBroken: StartThread);
        do
        {
            if (Next() is not { } turn)
                return;
            queue.TryAddLast(turn, this);
        }
        while (queue.Run(begin: null));
    }

    private IRunnable? Next()
    {
        lock (waiting)
        {
            while (waiting.Count == 0 && !isEnded)
                Monitor.Wait(waiting);
            // A turn that is added after the end starts a new thread.
            hasThread = waiting.TryDequeue(out var turn);
            return turn;
        }
    }
}
