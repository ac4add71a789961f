using Akka.Actor.Internal;
using Akka.Dispatch;

namespace Paxos.TestKit.Runtime;

/// <summary>
/// Runs all work of a simulation on one thread. The seed chooses among the steps that are ready. If none is ready, the time jumps to the
/// next timer.
/// </summary>
internal sealed class VirtualLoop
{
    // Far more than a cluster needs to start thousands of groups.
    public const int MaxStepsAtOneTime = 5_000_000;

    private const int MaxStepsAfterStall = 200_000;

    // A spec may end while a process is paused.
    private static readonly TimeSpan MaxPause = TimeSpan.FromMinutes(10);

    private readonly PoolQueue? pool;
    private readonly SeededRandom choices;
    private readonly List<Step> ready = [];
    private readonly List<Step> posted = [];
    private readonly PriorityQueue<Step, (long Due, long Number)> timers = new();
    private readonly ExecutionContext outside = ExecutionContext.Capture()!;
    private long now;
    private long lastTimer;
    private readonly List<(Step Step, (long Due, long Number) At)> delayed = [];
    private long steps;
    private long stepsBeforeNow;
    private StallWatch? watch;
    private Exception? failure;

    /// <param name="pool">Null: the thread pool runs the tasks, so the seed does not repeat a run.</param>
    public VirtualLoop(int seed, PoolQueue? pool)
    {
        this.pool = pool;
        Random = new SeededRandom((ulong)seed);
        choices = Random.Fork();
        Guests = new GuestThreads(areExpected: pool is null, Fail);
        Outside = new VirtualProcess(this, "the spec");
    }

    /// <summary>The loop of the calling code, or null in real time.</summary>
    public static VirtualLoop? Current => Step.Current?.Process.Loop;

    /// <summary>The source from which each part forks its own.</summary>
    public SeededRandom Random { get; }

    public GuestThreads Guests { get; }

    /// <summary>The process of the spec and the network. It never pauses, and its clock is exact.</summary>
    public VirtualProcess Outside { get; }

    public TraceHash Trace { get; } = new();

    /// <summary>Null: the steps are not kept.</summary>
    public StepLog? Log { get; init; }

    /// <summary>Null: a timer without a clock fails the run.</summary>
    public SystemTimers? SystemTimers { get; set; }

    /// <summary>True while a blocked step waits for its own process. It may be starting that process, so no fault may begin.</summary>
    public bool IsInsideWait { get; private set; }

    /// <summary>Hears when the app of a process starts a timer. Paxos uses another clock.</summary>
    public Action<VirtualProcess, TimeSpan>? OnAppTimer { get; init; }

    public TimeSpan Now => new(Volatile.Read(ref now));

    public long Steps => Volatile.Read(ref steps);

    /// <summary>The step that runs, or ran last.</summary>
    public Step? Running { get; private set; }

    /// <summary>The first reason to end the run early, or null.</summary>
    public Exception? Failure => Volatile.Read(ref failure);

    /// <summary>The step in which the run was given up because the time could not advance, and the reason. Null: it was not.</summary>
    public (long Step, Exception Reason)? Stall { get; private set; }

    /// <summary>True if the cleanup after a <see cref="Stall"/> has used up its steps.</summary>
    public bool IsPastStall => steps - Stall?.Step > MaxStepsAfterStall;

    /// <summary>Ends the run after the current step. Any thread may call it.</summary>
    public void Fail(Exception reason) => Interlocked.CompareExchange(ref failure, reason, null);

    public void Post(Step step)
    {
        if (!Guests.Admit())
            return;
        lock (Guests.Turn)
            posted.Add(step);
    }

    public void Post(TimeSpan after, Step step)
    {
        if (!Guests.Admit())
            return;
        lock (Guests.Turn)
            timers.Enqueue(step, At(after));
    }

    /// <summary>
    /// Posts an actor's step after a random delay. The actors that one step wakes get their delays in the order of their names.
    /// </summary>
    public void PostToActor(TimeSpan after, Step step)
    {
        if (!Guests.Admit())
            return;
        lock (Guests.Turn)
            delayed.Add((step, At(after)));
    }

    /// <summary>Returns false if the condition is still false at the deadline, or if nothing is left to do.</summary>
    public bool RunUntil(Func<bool> condition, TimeSpan deadline)
    {
        while (!condition())
        {
            if (!TryStep() && !TryAdvance(deadline))
                return condition();
        }

        return true;
    }

    /// <summary>Like <see cref="RunUntil"/>, for a condition whose absence fails the run.</summary>
    /// <param name="patience">
    /// The real time to wait for the thread pool before giving up. A pool thread that has taken a task, but has lost the CPU, is invisible to
    /// <see cref="GuestThreads.AwaitQuiet"/>.
    /// </param>
    public bool RunToEnd(Func<bool> condition, TimeSpan deadline, TimeSpan patience) =>
        RunUntil(condition, deadline) || (pool is null && SpinWait.SpinUntil(() => RunUntil(condition, deadline), patience));

    /// <summary>Runs other steps while a step blocks, until the task has ended and the blocked process is not paused.</summary>
    /// <remarks>
    /// Most waits need only their own process, and no time. Otherwise the whole simulation goes on, inside the blocked step. That step's
    /// actor cannot run meanwhile, because its mailbox is still scheduled. If a second step blocks, the first one resumes after it.
    /// </remarks>
    /// <param name="timeout">In virtual time.</param>
    public void RunWhileBlocked(Task awaited, TimeSpan timeout)
    {
        var (blocked, waiter, wasInside) = (Running, Step.Current?.Process ?? Outside, IsInsideWait);
        var (context, actor) = (SynchronizationContext.Current, InternalCurrentActorCellKeeper.Current);
        var stepsBeforeWait = steps;
        SystemTimers?.Adopt();
        AdmitTasks(waiter);
        // The task hides the waiter's scheduler and execution context from the other steps.
        new Task(RunOthers, TaskCreationOptions.HideScheduler).RunSynchronously(TaskScheduler.Default);
        (Running, IsInsideWait, InternalCurrentActorCellKeeper.Current) = (blocked, wasInside, actor);
        SynchronizationContext.SetSynchronizationContext(context);

        void RunOthers()
        {
            (IsInsideWait, InternalCurrentActorCellKeeper.Current) = (true, null);
            SynchronizationContext.SetSynchronizationContext(null);
            ExecutionContext.Restore(outside);
            while (!IsOver() && TakeWhileBlocked(waiter) is { } step)
                Run(step);
            // The spec must not go on inside one of its own steps.
            if (awaited.IsCompleted || blocked?.Process == Outside)
                return;
            IsInsideWait = wasInside;
            RunUntil(IsOver, Now + timeout);
            RunUntil(() => !waiter.IsPaused || Failure is not null, Now + MaxPause);
        }

        bool IsOver() => awaited.IsCompleted || Stall?.Step > stepsBeforeWait || IsPastStall;
    }

    /// <summary>Drops all work, so that the thread pool does not inherit it from this thread.</summary>
    public void Abandon()
    {
        while (pool?.Pop() is not null)
            steps++;
    }

    private bool TryStep()
    {
        lock (Guests.Turn)
        {
            AdmitPosted();
            if (ready.Count == 0)
                return false;
            var chosen = choices.Next(ready.Count);
            var step = ready[chosen];
            ready[chosen] = ready[^1];
            ready.RemoveAt(ready.Count - 1);
            if (!step.WaitsDuringPause || !step.Process.TryDefer(step))
                Run(step);
            return true;
        }
    }

    private void Run(Step step)
    {
        var isWatched = ++steps - stepsBeforeNow > StallWatch.UnwatchedSteps;
        var handledBefore = isWatched ? ActorCounters.HandledMessages(step.Work) : 0;
        Trace.Add(now, step);
        Step.Current = Running = step;
        try
        {
            if (step.Work is Action action)
                action();
            else if (step.Work is Task task)
                pool!.Run(task);
            else
                StreamClocks.Execute((IThreadPoolWorkItem)step.Work, step.Process.Clock);
        }
        catch (Exception e)
        {
            Fail(e);
        }

        SystemTimers?.Adopt();
        Log?.Add(now, step, Trace.Value);
        ExecutionContext.Restore(outside);
        SynchronizationContext.SetSynchronizationContext(null);
        AdmitTasks(step.Process);
        if (isWatched && Stall is null
            && (watch ??= new StallWatch()).Add(step, Math.Max(0, ActorCounters.HandledMessages(step.Work) - handledBefore)) is { } reason)
        {
            GiveUp(reason);
        }
    }

    // The work that is ready belongs to the endless loop, and would keep the cleanup from ending. Actors must still run in order to stop.
    private void GiveUp(SimulationException reason)
    {
        (Stall, watch) = ((steps, reason), null);
        Fail(reason);
        AdmitPosted();
        ready.RemoveAll(step => step.Work is not Mailbox);
        foreach (var queue in ready.Select(step => ((Mailbox)step.Work).MessageQueue))
        {
            while (queue.HasMessages)
                queue.TryDequeue(out _);
        }
    }

    // A task may belong to the spec although a node's step has started it, so a pause does not hold tasks back.
    private void AdmitTasks(VirtualProcess process)
    {
        while (pool?.Pop() is { } item)
            ready.Add(new Step(process, item, WaitsDuringPause: false));
    }

    // Tasks come first. They bring the answer to the waiter, before another actor can touch what the waiter is still constructing.
    private Step? TakeWhileBlocked(VirtualProcess waiter)
    {
        AdmitPosted();
        var index = ready.FindIndex(step => step.Work is Task && MayRun(step));
        if (index < 0 && (index = ready.FindIndex(MayRun)) < 0)
            return null;
        var taken = ready[index];
        ready.RemoveAt(index);
        return taken;

        // If the spec waits, it waits for a node, and none of its own continuations may run.
        bool MayRun(Step step) => (waiter == Outside || step.Process == waiter)
            && !(step.WaitsDuringPause && (step.Process == Outside || step.Process.IsPaused));
    }

    // Akka.NET stops children in the order of their names' hash codes, which differs between processes.
    private void AdmitPosted()
    {
        ready.AddRange(posted.Count > 1 ? ByName(posted) : posted);
        posted.Clear();
        if (delayed.Count == 0)
            return;
        timers.EnqueueRange(ByName(delayed.Select(each => each.Step)).Zip(delayed.Select(each => each.At)));
        delayed.Clear();
    }

    private static IEnumerable<Step> ByName(IEnumerable<Step> steps) =>
        steps.OrderBy(step => ActorNames.PathOf(step.Work)?.Name, StringComparer.Ordinal);

    private (long Due, long Number) At(TimeSpan after) => (now + Math.Clamp(after.Ticks, 0, long.MaxValue / 2), ++lastTimer);

    private bool TryAdvance(TimeSpan deadline)
    {
        if (pool is null)
            Guests.AwaitQuiet();
        lock (Guests.Turn)
        {
            if (posted.Count > 0 || delayed.Count > 0)
                return true;
            if (!timers.TryPeek(out _, out var next) || next.Due > deadline.Ticks)
                return false;
            if (next.Due > now)
                (now, stepsBeforeNow, watch) = (next.Due, steps, null);
            while (timers.TryPeek(out _, out next) && next.Due <= now)
                ready.Add(timers.Dequeue());
            return true;
        }
    }
}

/// <summary>The simulation cannot go on, for example because code has escaped from it. The message says what to do.</summary>
internal sealed class SimulationException(string message) : Exception(message)
{
    /// <summary>Null: no code has escaped.</summary>
    public Escape? Escape { get; init; }

    /// <summary>The class of the actor whose code has escaped, or null.</summary>
    public Type? Actor { get; init; }

    public static SimulationException OfAkkaTestKit() =>
        new("The probes of Akka.TestKit need real time. Use cluster.CreateTestProbe(node), and 'await probe.ExpectMsgAsync(...)'.");
}

/// <summary>The ways in which code can leave a simulation.</summary>
internal enum Escape
{
    Thread,
    Blocking,
    ClockOrChance,
}
