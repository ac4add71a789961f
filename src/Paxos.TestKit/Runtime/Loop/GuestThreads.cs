namespace Paxos.TestKit.Runtime;

/// <summary>
/// Deals with other threads that run code of a simulation. Normally that code has escaped, and the run fails. Without a
/// <see cref="PoolQueue"/>, the thread pool runs the tasks, and its threads take turns with the loop.
/// </summary>
internal sealed class GuestThreads(bool areExpected, Action<SimulationException> onEscape)
{
    private const string Advice = "Use Task.Run, actors and fakes. New threads, ThreadPool.QueueUserWorkItem, Parallel, Task.Yield, "
        + "channels and asynchronous I/O can leave the simulation. A channel with AllowSynchronousContinuations stays in it.";

    private readonly Thread own = Thread.CurrentThread;
    private long visits;

    /// <summary>Held by the thread that runs code of the simulation, or changes its queues.</summary>
    public Lock Turn { get; } = new();

    /// <summary>Returns false, and fails the run, if the calling thread must not use the simulation.</summary>
    public bool Admit()
    {
        if (areExpected || Thread.CurrentThread == own)
            return true;
        onEscape(new($"The simulation was used by {CurrentThread()}:\n{CallStack.Here()}\n{Advice}") { Escape = Escape.Thread });
        return false;
    }

    public void OnEnter(Step origin)
    {
        if (Thread.CurrentThread == own)
            return;
        if (!areExpected)
        {
            var message = $"Work that was started by {origin} runs on {CurrentThread()}. {Advice}";
            onEscape(new(message) { Escape = Escape.Thread, Actor = origin.ActorType });
            return;
        }

        Turn.Enter();
        visits++;
    }

    public void OnLeave()
    {
        if (areExpected && Thread.CurrentThread != own)
            Turn.Exit();
    }

    /// <summary>Waits until the thread pool has run what was queued for the simulation.</summary>
    public void AwaitQuiet()
    {
        // The marker can overtake work in a pool thread's own queue, so one quiet round is not enough.
        for (var quiet = 0; quiet < 2;)
        {
            var before = Visits();
            using var passed = new ManualResetEventSlim();
            ThreadPool.UnsafeQueueUserWorkItem(static passed => passed.Set(), passed, preferLocal: false);
            passed.Wait();
            quiet = Visits() == before ? quiet + 1 : 0;
        }
    }

    private static string CurrentThread() => Thread.CurrentThread.Name is { } name ? $"the real thread '{name}'" : "a real thread";

    private long Visits()
    {
        lock (Turn)
            return visits;
    }
}
