using Paxos.Actors;
using Paxos.Actors.Registers;

namespace Paxos.Bench.Growth.Workloads;

/// <summary>A measured part of a workload.</summary>
/// <param name="IsFixed">The work is the same at each size, and only the idle objects beside it grow.</param>
internal sealed record Step(string Name, bool IsFixed)
{
    public int Limit => IsFixed ? 2 : 13;
}

/// <summary>The CPU time and the allocated bytes of the whole process.</summary>
internal readonly record struct Cost(double CpuMs, long Bytes)
{
    public static Cost SoFar => new(Environment.CpuUsage.TotalTime.TotalMilliseconds, GC.GetTotalAllocatedBytes(precise: true));

    public Cost Since(Cost earlier) => new(CpuMs - earlier.CpuMs, Bytes - earlier.Bytes);

    public Cost Min(Cost other) => new(Math.Min(CpuMs, other.CpuMs), Math.Min(Bytes, other.Bytes));
}

/// <summary>One run of a workload at one size. It records the cost of each step.</summary>
internal sealed class Trial(PaxosExtension member, int size)
{
    private const int Callers = 16;
    private const int KeysPerFill = 1000;
    private const int QuietBytes = 32 * 1024;
    private const int MaxQuietChecks = 50;

    public static readonly int FixedCalls = QuickMode.Sized(300, 4);

    private static readonly TimeSpan QuietCheck = TimeSpan.FromMilliseconds(5);

    /// <summary>For preparations and checks, which bypass the measured interface.</summary>
    public PaxosExtension Member => member;

    public int N => size;

    public OrderedDictionary<Step, Cost> Costs { get; } = [];

    /// <summary>Makes the calls with the numbers from 0, from several callers at once.</summary>
    public static Task ForEachAsync(int count, Func<int, Task> call) =>
        Parallel.ForAsync(0, count, new ParallelOptions { MaxDegreeOfParallelism = Callers }, async (i, _) => await call(i));

    /// <summary>Fails the benchmark if the work did not have its effect.</summary>
    public static void Expect<T>(T expected, T actual)
    {
        if (!EqualityComparer<T>.Default.Equals(expected, actual))
            throw new InvalidOperationException($"Expected {expected}, but got {actual}.");
    }

    /// <summary>Waits for an effect that no reply confirms.</summary>
    public static async Task UntilAsync(Func<Task<bool>> condition)
    {
        while (!await condition())
            await Task.Delay(QuietCheck);
    }

    /// <summary>Writes keys without measuring that.</summary>
    public async Task FillAsync(int count, Func<int, string> key)
    {
        foreach (var chunk in Enumerable.Range(0, count).Chunk(KeysPerFill))
            await member.Registers.TransactAsync(new() { Then = [.. chunk.Select(i => RegisterStep.Put(key(i), "0"u8.ToArray()))] });
    }

    /// <summary>Measures work that grows with the size.</summary>
    public Task GrowingAsync(string name, Func<Task> work) => MeasureAsync(new Step(name, IsFixed: false), work);

    /// <summary>Measures <see cref="N"/> calls.</summary>
    public Task GrowingAsync(string name, Func<int, Task> call) => GrowingAsync(name, () => ForEachAsync(size, call));

    /// <summary>Measures work that is the same at each size.</summary>
    public Task FixedAsync(string name, Func<Task> work) => MeasureAsync(new Step(name, IsFixed: true), work);

    /// <summary>Measures the same number of calls at each size.</summary>
    public Task FixedAsync(string name, Func<int, Task> call) => FixedAsync(name, () => ForEachAsync(FixedCalls, call));

    // The work that goes on after the last reply belongs to the step, and not to the next one.
    private static async Task QuietAsync()
    {
        for (var check = 0; check < MaxQuietChecks; check++)
        {
            var before = Cost.SoFar;
            await Task.Delay(QuietCheck);
            if (Cost.SoFar.Since(before).Bytes < QuietBytes)
                return;
        }
    }

    private async Task MeasureAsync(Step step, Func<Task> work)
    {
        if (Costs.Count == 0)
            await QuietAsync();
        // Otherwise the step would pay for collecting the objects of earlier steps.
        GC.Collect(1);
        GC.Collect(1);
        var before = Cost.SoFar;
        await work();
        await QuietAsync();
        Costs.Add(step, Cost.SoFar.Since(before));
    }
}
