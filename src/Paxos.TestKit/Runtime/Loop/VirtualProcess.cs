using System.Diagnostics;
using Akka.Event;

namespace Paxos.TestKit.Runtime;

/// <summary>One run of a program in a simulation, with a clock of its own. It can be paused, and it can die.</summary>
internal sealed class VirtualProcess
{
    // Each entry gets another context, because .NET runs a continuation inline if its context is the current one, also in a dead process.
    private static readonly AsyncLocal<VirtualProcess?> OfApp = new(change =>
    {
        if (change.CurrentValue is { } entered)
            SynchronizationContext.SetSynchronizationContext(new Context(entered));
    });

    private readonly Context context;
    private List<Step>? deferred;

    public VirtualProcess(VirtualLoop loop, string name)
    {
        (Loop, Name) = (loop, name);
        Random = loop.Random.Fork();
        Clock = new VirtualClock(this);
        context = new Context(this);
    }

    public VirtualLoop Loop { get; }

    public string Name { get; }

    public SeededRandom Random { get; }

    /// <summary>Its timers outlive the process, so that a spec's call at a dead node ends with its timeout.</summary>
    public VirtualClock Clock { get; }

    /// <summary>The same clock for the code of an app. Its timers die with the process.</summary>
    public TimeProvider AppClock => field ??= new MortalClock(this);

    /// <summary>Writes to the log of its machine. Null: it has none.</summary>
    public Action<LogEvent>? Log { get; set; }

    /// <summary>When an outage of the shared store has last failed one of its requests, or null.</summary>
    public TimeSpan? StoreFailedAt { get; set; }

    public bool IsPaused => deferred is not null;

    /// <summary>A dead process reaches neither the network nor its disk. Its actors still run until they have stopped.</summary>
    public bool IsDead { get; private set; }

    /// <summary>Stops actors, timers and <see cref="RunAsync"/> until <see cref="Resume"/>, as SIGSTOP does. The clock goes on.</summary>
    public void Pause() => deferred ??= [];

    public void Resume()
    {
        (var steps, deferred) = (deferred, null);
        steps?.ForEach(Loop.Post);
    }

    public void Kill()
    {
        IsDead = true;
        Resume();
    }

    /// <summary>Keeps the step until the pause ends. Returns false if the process is not paused.</summary>
    public bool TryDefer(Step step)
    {
        deferred?.Add(step);
        return deferred is not null;
    }

    /// <summary>Runs asynchronous code in this process. If the process dies, the code stops at its next await, and the task never ends.</summary>
    public Task RunAsync(Func<Task> code)
    {
        var started = new TaskCompletionSource<Task>();
        context.Post(_ => started.SetResult(CallAsync()), null);
        return started.Task.Unwrap();

        async Task CallAsync() => await code();
    }

    /// <summary>Like <see cref="RunAsync"/>, but the tasks and timers that the code starts also pause and die with the process.</summary>
    public Task RunAppAsync(Func<Task> code) => RunAsync(() =>
    {
        OfApp.Value = this;
        return code();
    });

    /// <summary>Like <see cref="RunAppAsync"/>, but runs the code at once, within the caller's step.</summary>
    public void RunApp(Action code)
    {
        var (step, app, callerContext) = (Step.Current, OfApp.Value, SynchronizationContext.Current);
        try
        {
            Step.Current = new Step(this, code);
            OfApp.Value = this;
            code();
        }
        finally
        {
            (Step.Current, OfApp.Value) = (step, app);
            SynchronizationContext.SetSynchronizationContext(callerContext);
        }
    }

    private sealed class MortalClock(VirtualProcess process) : TimeProvider
    {
        public override long TimestampFrequency => process.Clock.TimestampFrequency;

        public override TimeZoneInfo LocalTimeZone => process.Clock.LocalTimeZone;

        public override long GetTimestamp() => process.Clock.GetTimestamp();

        public override DateTimeOffset GetUtcNow() => process.Clock.GetUtcNow();

        public override ITimer CreateTimer(TimerCallback callback, object? state, TimeSpan dueTime, TimeSpan period)
        {
            process.Loop.OnAppTimer?.Invoke(process, dueTime);
            return process.Clock.CreateTimer(
                _ =>
                {
                    if (!process.IsDead)
                        callback(state);
                },
                state: null,
                dueTime,
                period);
        }
    }

    private sealed class Context : SynchronizationContext
    {
        private readonly VirtualProcess process;

        public Context(VirtualProcess process)
        {
            this.process = process;
            SetWaitNotificationRequired();
        }

        // Any other wait may be a short one for a lock of .NET, so only its duration tells.
        public override int Wait(IntPtr[] waitHandles, bool waitAll, int millisecondsTimeout) =>
            new StackTrace().GetFrames().Any(frame => frame.GetMethod()?.DeclaringType?.FullName == "Akka.TestKit.TestKitBase")
                ? throw SimulationException.OfAkkaTestKit()
                : base.Wait(waitHandles, waitAll, millisecondsTimeout);

        public override void Post(SendOrPostCallback d, object? state) => process.Loop.Post(new Step(process, () =>
        {
            SetSynchronizationContext(this);
            if (!process.IsDead)
                d(state);
        }));

        public override SynchronizationContext CreateCopy() => this;
    }
}
