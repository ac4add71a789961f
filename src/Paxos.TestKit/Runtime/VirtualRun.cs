using System.Diagnostics;

namespace Paxos.TestKit.Runtime;

/// <param name="Trace">See <see cref="TraceHash"/>.</param>
/// <param name="Failure">Null: the run has passed.</param>
/// <param name="Report">For a failure: the state of the nodes, and the chart of the last events.</param>
/// <param name="WhyNotRepeatable">Null: the seed repeats the run.</param>
internal sealed record RunResult(int Seed, ulong Trace, long Steps, TimeSpan Elapsed, Exception? Failure, string Report, string? WhyNotRepeatable)
{
    /// <summary>The run was given up in real time, and its thread may still be working.</summary>
    public bool WasBlocked { get; init; }

    /// <summary>The run or its cleanup has met an endless loop, so another run would take as long.</summary>
    public bool HasStalled { get; init; }
}

/// <param name="TimeLimit">The run fails after this virtual time.</param>
internal sealed record RunOptions(int Seed, TimeSpan TimeLimit)
{
    /// <summary>Gets every event of the run, on the run's thread.</summary>
    public Action<RunEvent>? Observer { get; init; }

    /// <summary>Returns the chart for a failure. Null: the report shows the last messages.</summary>
    public Func<Exception, string>? Chart { get; init; }

    /// <summary>Returns whether the report of a failure has the status of Paxos.</summary>
    public Func<bool> ReportsPaxos { get; init; } = () => true;

    /// <inheritdoc cref="VirtualLoop.OnAppTimer"/>
    public Action<VirtualProcess, TimeSpan>? OnAppTimer { get; init; }

    /// <summary>Gets the steps of the run.</summary>
    public StepLog? Log { get; init; }

    /// <summary>False: behave as if .NET had no <see cref="PoolQueue"/>.</summary>
    public bool TakesPoolQueue { get; init; } = true;

    /// <summary>The run fails if one step waits for this real time.</summary>
    public TimeSpan MaxBlocked { get; init; } = TimeSpan.FromSeconds(30);
}

/// <summary>What a run must clean up, even if its code has failed.</summary>
internal interface IRunPart
{
    /// <summary>The state for the report of a failure.</summary>
    string Describe();

    Task EndAsync();
}

/// <summary>One run of asynchronous code in virtual time, on a thread of its own.</summary>
internal sealed class VirtualRun
{
    private const int BlockChecks = 10;

    private static readonly AsyncLocal<VirtualRun?> Ambient = new();
    private static readonly TimeSpan CleanupLimit = TimeSpan.FromMinutes(10);

    private readonly RunOptions options;
    private readonly List<IRunPart> parts = [];

    private VirtualRun(RunOptions options)
    {
        this.options = options;
        var problem = "the fallback was requested";
        var pool = options.TakesPoolQueue ? PoolQueue.TryTake(out problem) : null;
        WhyNotRepeatable = problem ?? ActorNames.Problem;
        Ambient.Value = this;
        Loop = new VirtualLoop(options.Seed, pool) { Log = options.Log, OnAppTimer = options.OnAppTimer };
        Loop.SystemTimers = pool is not null && TimerInbox.Instance is { } inbox ? new SystemTimers(Loop, inbox) : null;
        ThreadRandom.Seed(options.Seed);
        IClusterSupport.Instance?.Enter(Loop);
        Events = new RecentEvents(Loop) { Observer = options.Observer };
    }

    /// <summary>The run of the calling code, or null in real time.</summary>
    public static VirtualRun? Current => Ambient.Value;

    public int Seed => options.Seed;

    /// <summary>Null: the seed repeats the run.</summary>
    public string? WhyNotRepeatable { get; set; }

    /// <inheritdoc cref="RunOptions.ReportsPaxos"/>
    public bool ReportsPaxos => options.ReportsPaxos();

    public VirtualLoop Loop { get; }

    public RecentEvents Events { get; }

    public void Add(IRunPart part) => parts.Add(part);

    public static async Task<RunResult> RunAsync(RunOptions options, Func<Task> code)
    {
        RealTimerWatch.Start();
        SqliteFileSystem.Install();
        var ended = new TaskCompletionSource<RunResult>();
        VirtualRun? run = null;
        var thread = new Thread(() =>
        {
            Action complete;
            try
            {
                var result = (run = new VirtualRun(options)).Run(code);
                complete = () => ended.SetResult(result);
            }
            catch (Exception e)
            {
                complete = () => ended.SetException(e);
            }

            // Continuations that this thread queued would never run.
            ThreadPool.UnsafeQueueUserWorkItem(_ => complete(), null);
        })
        { IsBackground = true, Name = "paxos-virtual-time" };
        thread.Start();

        for (var (waits, steps) = (0, -1L); waits < BlockChecks;)
        {
            await ((Task)ended.Task).WaitAsync(options.MaxBlocked / BlockChecks).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (ended.Task.IsCompleted)
                return await ended.Task.ConfigureAwait(false);
            var isWaiting = (thread.ThreadState & System.Threading.ThreadState.WaitSleepJoin) != 0 && !Debugger.IsAttached;
            (waits, steps) = (isWaiting && run?.Loop.Steps == steps ? waits + 1 : 0, run?.Loop.Steps ?? -1);
        }

        run!.Loop.Fail(new SimulationException(
            $"The only thread of the simulation is blocked by {run.Loop.Running}. "
            + "Use await instead of Wait, Result or a lock that another task must release.")
        { Escape = Escape.Blocking, Actor = run.Loop.Running?.ActorType });
        var blocked = run.Result(run.Loop.Failure, report: "") with { WasBlocked = true };
        // The wait throws, so that the run can clean up.
        thread.Interrupt();
        return blocked;
    }

    private RunResult Run(Func<Task> code)
    {
        using var timers = Loop.SystemTimers;
        var task = Loop.Outside.RunAsync(code);
        if (!Loop.RunToEnd(() => task.IsCompleted || Loop.Failure is not null, options.TimeLimit, options.MaxBlocked / 2))
        {
            // Work on a real thread may be what the code waits for.
            Loop.Guests.AwaitQuiet();
            Loop.Fail(new SimulationException(
                $"The spec did not end within {options.TimeLimit.TotalSeconds:0.###} s of virtual time. It waits for something that does not happen."));
        }

        var failure = Loop.Failure ?? FailureOf(task);
        var result = Result(failure, failure is null ? "" : Report(failure));
        var cleanup = Loop.Outside.RunAsync(() => Task.WhenAll(parts.Select(part => part.EndAsync())));
        // More than the limit for one instant, so that a loop that begins in the cleanup is found and named.
        var lastStep = Loop.Steps + (2 * VirtualLoop.MaxStepsAtOneTime);
        Loop.RunToEnd(() => cleanup.IsCompleted || IsOver(), Loop.Now + CleanupLimit, options.MaxBlocked / 2);
        // Akka.NET runs most callbacks of a system after it has reported its end. Until they have run, its meters keep it in memory.
        Loop.RunUntil(IsOver, Loop.Now);
        Loop.Abandon();
        if (Loop.Stall is { } stall)
            return result with { Failure = failure ?? stall.Reason, HasStalled = true };
        if (failure is not null || cleanup.IsCompletedSuccessfully)
            return result;
        return result with { Failure = cleanup.IsCompleted ? FailureOf(cleanup) : new SimulationException("The spec has passed, but its actors do not stop.") };

        bool IsOver() => Loop.Steps > lastStep || Loop.IsPastStall;
    }

    private RunResult Result(Exception? failure, string report) =>
        new(Seed, Loop.Trace.Value, Loop.Steps, Loop.Now, failure, report, WhyNotRepeatable);

    private string Report(Exception failure) =>
        string.Concat(parts.Select(part => $"{part.Describe()}\n")) + (options.Chart?.Invoke(failure) ?? LastMessages());

    private string LastMessages() =>
        Events.Latest.Count == 0 ? "" : $"\nThe last events, without heartbeats:\n{EventChart.Render(Events.Earlier, Events.Latest)}";

    private static Exception? FailureOf(Task task)
    {
        try
        {
            task.GetAwaiter().GetResult();
            return null;
        }
        catch (Exception e)
        {
            return e;
        }
    }
}
