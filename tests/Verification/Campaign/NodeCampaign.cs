namespace Paxos.Verification.Campaign;

/// <param name="Counts">How often each <see cref="Rare"/> event has happened, including those that never did.</param>
/// <param name="Digest">Equal for two campaigns whose runs all took the same course.</param>
/// <param name="Failed">The run with the lowest seed that has failed, or null.</param>
internal sealed record NodeCampaignResult(
    int Runs, long Steps, TimeSpan VirtualTime, IReadOnlyDictionary<string, int> Counts, ulong Digest, CampaignRunResult? Failed)
{
    /// <summary>The rare events that never happened, and so were not tested.</summary>
    public IEnumerable<string> Never => Counts.Where(each => each.Value == 0).Select(each => each.Key);
}

/// <summary>Runs whole nodes with consecutive seeds, until there were enough runs or one has failed.</summary>
internal static class NodeCampaign
{
    /// <param name="cores">The number of runs at the same time. It does not change which failed seed is found.</param>
    /// <param name="run">Runs one seed, usually with <see cref="CampaignRun"/>.</param>
    /// <param name="ct">No run begins after it is cancelled.</param>
    public static async Task<NodeCampaignResult> RunAsync(
        int firstSeed, int runs, int cores, Func<int, Task<CampaignRunResult>> run, CancellationToken ct = default)
    {
        var gate = new Lock();
        var counts = Rare.All.ToDictionary(rare => rare, _ => 0);
        var total = new NodeCampaignResult(0, 0, TimeSpan.Zero, counts, 0, null);
        var begun = 0;
        await Task.WhenAll(Enumerable.Range(0, cores).Select(_ => WorkAsync())).ConfigureAwait(false);
        return total;

        // Seeds begin in ascending order, so the lowest seed that fails is always found.
        async Task WorkAsync()
        {
            while (total.Failed is null && !ct.IsCancellationRequested && Interlocked.Increment(ref begun) is var number && number <= runs)
                Add(await run(firstSeed + number - 1).ConfigureAwait(false));
        }

        void Add(CampaignRunResult next)
        {
            lock (gate)
            {
                foreach (var (rare, count) in next.Counts)
                    counts[rare] += count;
                var isFirstFailure = next.Run.Failure is not null && !(total.Failed?.Run.Seed < next.Run.Seed);
                total = new NodeCampaignResult(
                    total.Runs + 1,
                    total.Steps + next.Run.Steps,
                    total.VirtualTime + next.Run.Elapsed,
                    counts,
                    unchecked(total.Digest + next.Run.Trace),
                    isFirstFailure ? next : total.Failed);
            }
        }
    }
}
