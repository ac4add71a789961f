using Paxos.Bench.Growth.Apis;

namespace Paxos.Bench.Growth.Workloads;

/// <summary>The workloads for decisions.</summary>
internal static class DecisionWork
{
    private const string Value = "value";

    public static async Task DecisionsAsync(IDecisionApi api, Trial trial)
    {
        await trial.GrowingAsync("decide n names", () => DecideAsync(api, trial, trial.N, i => $"k{i}"));
        await trial.GrowingAsync("read n decisions", async i => Trial.Expect(Value, await api.ReadDecisionAsync($"k{i}")));
        await trial.FixedAsync("decide beside n decisions", () => DecideAsync(api, trial, Trial.FixedCalls, i => $"k{i}-more"));
    }

    /// <summary>Decides names, and waits until they are in the store. Otherwise only the small size would read them from memory.</summary>
    public static async Task DecideAsync(IDecisionApi api, Trial trial, int count, Func<int, string> name)
    {
        await Trial.ForEachAsync(count, i => api.DecideAsync(name(i), Value));
        await Trial.UntilAsync(() => Task.FromResult(!trial.Member.DecisionBoard.Known!.HasWaiting));
    }

    public static async Task WaitsAsync(IDecisionApi api, Trial trial)
    {
        var waits = new Task<string>[trial.N];
        // Nothing confirms a wait, so another call follows it.
        await trial.GrowingAsync("begin n waits, and decide others", i =>
        {
            waits[i] = api.WaitForDecisionAsync($"k{i}");
            return api.DecideAsync($"k{i}-other", Value);
        });
        await trial.FixedAsync("wait and decide beside n waits", i =>
            Task.WhenAll(api.WaitForDecisionAsync($"k{i}-more"), api.DecideAsync($"k{i}-more", Value)));
        await trial.GrowingAsync("answer n waits", async i => Trial.Expect(await api.DecideAsync($"k{i}", Value), await waits[i]));
    }
}
