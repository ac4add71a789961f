using Paxos.Bench.Growth.Apis;

namespace Paxos.Bench.Growth.Workloads;

/// <summary>The workload for an app's state machine.</summary>
internal static class MachineWork
{
    public static async Task CallsAsync(IMachineApi api, Trial trial)
    {
        await trial.GrowingAsync("apply n commands", i => api.ApplyAsync($"k{i}"));
        await trial.GrowingAsync("make n queries", async i => Trial.Expect(1, await api.QueryAsync($"k{i}")));
        await trial.FixedAsync("apply and query beside n counters", async i =>
            Trial.Expect(await api.ApplyAsync($"k{i}-more"), await api.QueryAsync($"k{i}-more")));
    }
}
