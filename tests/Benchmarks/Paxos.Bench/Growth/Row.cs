using Paxos.Bench.Growth.Workloads;

namespace Paxos.Bench.Growth;

/// <summary>The cost of one step at the usual size and at ten times that size.</summary>
internal sealed record Factors(Step Step, Cost Small, Cost Large)
{
    public double Cpu => Large.CpuMs / Small.CpuMs;

    public double Allocations => (double)Large.Bytes / Small.Bytes;

    public bool IsAboveLimit => Math.Max(Cpu, Allocations) > Step.Limit;
}

/// <summary>Measures one feature through one interface.</summary>
internal sealed class Row(Feature feature, Via via, double scale)
{
    private const int Multiple = 10;

    private static readonly int MaxRounds = QuickMode.Sized(3, 1);
    private static readonly TimeSpan TrialTimeout = TimeSpan.FromMinutes(5);

    // Noise only adds to a cost, so each step keeps its lowest one for each size.
    private readonly OrderedDictionary<Step, Cost> small = [];
    private readonly OrderedDictionary<Step, Cost> large = [];

    public Feature Feature => feature;

    public Via Via => via;

    public string Name => $"{feature.Name}/{via.Name}";

    public int Size { get; } = Math.Max(2, (int)(feature.Size * scale));

    public IEnumerable<Factors> Factors => small.Select(step => new Factors(step.Key, step.Value, large[step.Key]));

    public async Task MeasureAsync(string directory)
    {
        // The first trial warms up the code.
        await RunAsync(Size, small, directory);
        for (var round = 0; round == 0 || (round < MaxRounds && Factors.Any(step => step.IsAboveLimit)); round++)
        {
            await RunAsync(Multiple * Size, large, directory);
            await RunAsync(Size, small, directory);
        }
    }

    private async Task RunAsync(int size, OrderedDictionary<Step, Cost> lowest, string directory)
    {
        await using var cluster = new FreshCluster(directory);
        await cluster.Member.ReadyAsync().WaitAsync(TrialTimeout);
        var trial = new Trial(cluster.Member, size);
        await feature.RunAsync(await via.ConnectAsync(cluster).WaitAsync(TrialTimeout), trial).WaitAsync(TrialTimeout);
        foreach (var (step, cost) in trial.Costs)
            lowest[step] = cost.Min(lowest.GetValueOrDefault(step, cost));
    }
}
