using Paxos.Bench.Growth.Apis;

namespace Paxos.Bench.Growth.Workloads;

/// <summary>The workloads for single calls of registers.</summary>
internal static class RegisterWork
{
    // One long transaction or one prefix delete is too short to be timed.
    private const int Repeats = 10;

    public static async Task WritesAndReadsAsync(IRegisterApi api, Trial trial)
    {
        await trial.GrowingAsync("write n keys", i => api.PutAsync($"k/{i}"));
        await trial.GrowingAsync("read n keys", i => api.GetAsync($"k/{i}"));
        await trial.FixedAsync("write beside n keys", i => api.PutAsync($"k/{i}-more"));
        await trial.FixedAsync("read beside n keys", i => api.GetAsync($"k/{i}-more"));
    }

    // The cluster keeps a deadline, a token and an idempotency key for each of these writes.
    public static async Task WritesWithOptionsAsync(IRegisterApi api, Trial trial)
    {
        await trial.GrowingAsync("write n keys", i => PutAsync($"k/{i}"));
        await trial.FixedAsync("write beside n keys", i => PutAsync($"k/{i}-more"));

        Task PutAsync(string key) => api.PutAsync(key, new()
        {
            Ttl = MethodApi.Lasting.Timeout,
            FencingToken = 1,
            IdempotencyKey = key,
        });
    }

    public static async Task UpdatesAsync(IRegisterApi api, Trial trial)
    {
        await trial.FillAsync(trial.N, i => $"k/{i}");
        await trial.GrowingAsync("update one key n times", async () =>
        {
            for (var i = 0; i < trial.N; i++)
                await api.IncrementAsync("k/0");
        });
        Trial.Expect(trial.N, await api.GetAsync("k/0"));
        await trial.FixedAsync("write and update beside n keys", async i =>
        {
            await api.PutAsync($"k/{i}-more");
            await api.IncrementAsync($"k/{i}-more");
        });
    }

    public static async Task TransactionsAsync(IRegisterApi api, Trial trial)
    {
        await trial.GrowingAsync("n short transactions", i => api.TransactAsync([$"a/{i}", $"b/{i}"]));
        await trial.FixedAsync("transact beside n keys", i => api.TransactAsync([$"a/{i}-more", $"b/{i}-more"]));
        await trial.GrowingAsync("transactions of n steps", async () =>
        {
            for (var repeat = 0; repeat < Repeats; repeat++)
                await api.TransactAsync(Enumerable.Range(0, trial.N).Select(i => $"long/{i}"));
        });
    }

    public static async Task PrefixDeletesAsync(IRegisterApi api, Trial trial)
    {
        await trial.FillAsync(Repeats * trial.N, i => $"{i % Repeats}/{i}");
        await trial.FixedAsync("write and delete beside n keys", async i =>
        {
            await api.PutAsync($"1/{i}/more");
            Trial.Expect(1, await api.DeletePrefixAsync($"1/{i}/"));
        });
        await trial.GrowingAsync("delete prefixes of n keys", async () =>
        {
            for (var repeat = 0; repeat < Repeats; repeat++)
                Trial.Expect(trial.N, await api.DeletePrefixAsync($"{repeat}/"));
        });
    }
}
