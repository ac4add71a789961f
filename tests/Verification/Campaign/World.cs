using Paxos.Scenarios.Invariants;
using Paxos.TestKit.Runtime;

namespace Paxos.Verification.Campaign;

/// <summary>A guarantee that users rely on did not hold.</summary>
internal sealed class ViolationException(LogInvariant invariant, string what) : Exception($"{invariant} is broken: {what}")
{
    public LogInvariant Invariant => invariant;
}

/// <summary>What the clients, the faults and the operator of one run share.</summary>
internal sealed class World(VirtualRun run, RunPlan plan)
{
    private int disturbances;
    private long disturbancesBegun;
    private long lastUs;

    public RunPlan Plan => plan;

    public SeededRandom Random => run.Loop.Outside.Random;

    public TimeSpan Now => run.Loop.Now;

    /// <summary>The time in microseconds. It is higher at each call, so that it orders events of one moment.</summary>
    public long NextUs => lastUs = Math.Max(lastUs + 1, (long)Now.TotalMicroseconds);

    public Dictionary<string, int> Counts { get; } = [];

    /// <summary>The number of restores and recoveries. An answer to a call of an earlier era proves nothing.</summary>
    public int Era { get; set; }

    /// <summary>The number of links that are slow but lose nothing. They do not end a calm.</summary>
    public int SlowLinks { get; set; }

    /// <summary>Cancelled when the clients are to begin no more calls.</summary>
    public required CancellationToken Ending { get; init; }

    public bool IsEnding => Ending.IsCancellationRequested;

    /// <summary>Identifies the present time without faults and without an operator at work. Null: there is no calm now.</summary>
    public long? Calm => disturbances == 0 ? disturbancesBegun : null;

    public static TimeSpan Seconds(double seconds) => TimeSpan.FromSeconds(seconds);

    public bool IsCalmSince(long? calm) => calm is not null && calm == Calm;

    public void Count(string rare, bool hasHappened = true)
    {
        if (hasHappened)
            Counts[rare] = Counts.GetValueOrDefault(rare) + 1;
    }

    public void Note(string process, string text) => run.Events.Note(process, text);

    /// <summary>Ends the run unless the guarantee holds.</summary>
    public void Require(bool holds, LogInvariant invariant, Func<string> what)
    {
        if (!holds)
            run.Loop.Fail(new ViolationException(invariant, what()));
    }

    public Task DelayAsync(TimeSpan delay) => Task.Delay(delay, run.Loop.Outside.Clock);

    public Task DelayAsync(double minSeconds, double maxSeconds) => DelayAsync(Random.Between(Seconds(minSeconds), Seconds(maxSeconds)));

    /// <summary>Runs something that may keep calls from succeeding.</summary>
    public async Task DisturbAsync(Func<Task> disturbance)
    {
        (disturbances, disturbancesBegun) = (disturbances + 1, disturbancesBegun + 1);
        await disturbance();
        disturbances--;
    }

    /// <summary>Waits for a state that must come because the faults have ended.</summary>
    public async Task ProgressAsync(Func<bool> condition, Func<string> otherwise, double withinSeconds = 30, double everySeconds = 0.1)
    {
        for (var deadline = Now + Seconds(withinSeconds); !condition(); await DelayAsync(Seconds(everySeconds)))
            Require(Now < deadline, LogInvariant.Progress, () => $"{withinSeconds} s after the faults have ended, {otherwise()}.");
    }

    /// <summary>Runs code in a process. An exception ends the run.</summary>
    public void Spawn(VirtualProcess process, Func<Task> code) => _ = process.RunAsync(async () =>
    {
        try
        {
            await code();
        }
        catch (Exception e)
        {
            run.Loop.Fail(e);
        }
    });
}
