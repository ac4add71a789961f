using Paxos.Bench.Growth.Apis;

namespace Paxos.Bench.Growth.Workloads;

/// <summary>The workloads for lists.</summary>
internal static class PageWork
{
    private const int Repeats = 5;
    private const int LongPage = 100;
    private const int ShortPage = 2;

    public static async Task RegistersAsync(IPageApi api, Trial trial)
    {
        await trial.FillAsync(trial.N, i => $"k{i}");
        await ListAsync(api, trial, Listing.Registers);
    }

    public static async Task LocksAsync(IPageApi api, Trial trial)
    {
        var holder = new MethodApi(trial.Member);
        await Trial.ForEachAsync(trial.N, i => holder.LockAsync($"k{i}"));
        await ListAsync(api, trial, Listing.Locks);
    }

    public static async Task DecisionsAsync(IPageApi api, Trial trial)
    {
        await DecisionWork.DecideAsync(new MethodApi(trial.Member), trial, trial.N, i => $"k{i}");
        await ListAsync(api, trial, Listing.Decisions);
    }

    public static async Task SessionsAsync(IPageApi api, Trial trial)
    {
        var owner = new MethodApi(trial.Member);
        await Trial.ForEachAsync(trial.N, async i =>
            await owner.PutAsync($"k{i}", new() { Session = (await owner.OpenSessionAsync()).Id }));
        await ListAsync(api, trial, Listing.Sessions);
    }

    private static async Task ListAsync(IPageApi api, Trial trial, Listing listing)
    {
        List<string?> starts = [];
        await trial.GrowingAsync("list n items", async () =>
        {
            for (var repeat = 0; repeat < Repeats; repeat++)
            {
                var (total, after) = (0, (string?)null);
                do
                {
                    starts.Add(after);
                    (var count, after) = await api.PageAsync(listing, after, LongPage);
                    total += count;
                }
                while (after is not null);
                Trial.Expect(trial.N, total);
            }
        });
        await trial.FixedAsync("read short pages among n items", i => api.PageAsync(listing, starts[i % starts.Count], ShortPage));
    }
}
