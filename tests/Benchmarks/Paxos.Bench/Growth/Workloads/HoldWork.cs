using System.Threading.Channels;
using Paxos.Bench.Growth.Apis;
using Paxos.Coordination;

namespace Paxos.Bench.Growth.Workloads;

/// <summary>The workloads for everything that a process holds and renews.</summary>
internal static class HoldWork
{
    private static readonly int FixedWaiters = QuickMode.Sized(100, 2);

    // A gateway confirms a release before it is applied, so the member's state says when a step has ended.
    public static Task LocksAsync(ILockApi api, Trial trial) =>
        HoldAsync(trial, api.LockAsync, async prefix => (await trial.Member.ListLocksAsync(prefix, limit: 1)).Items.Count == 0);

    public static Task ElectionsAsync(ILockApi api, Trial trial) =>
        HoldAsync(trial, api.CampaignAsync, async prefix => (await trial.Member.ListElectionsAsync(prefix, limit: 1)).Items.Count == 0);

    public static Task SessionsAsync(ISessionApi api, Trial trial) => HoldAsync(
        trial,
        async key =>
        {
            var (id, close) = await api.OpenSessionAsync();
            await api.PutAsync(key, new() { Session = id });
            return close;
        },
        prefix => HasNoKeysAsync(trial, prefix));

    public static Task MachineSessionsAsync(MethodApi api, Trial trial) =>
        HoldAsync(trial, _ => api.OpenMachineSessionAsync(), _ => Task.FromResult(true));

    public static async Task EphemeralKeysAsync(MessageApi api, Trial trial)
    {
        await HoldAsync(trial, api.HoldKeyAsync, prefix => HasNoKeysAsync(trial, prefix));
        await trial.GrowingAsync("change one key n times", () =>
        {
            api.ChangeKey("changing", trial.N);
            return trial.Member.Register<int>("changing").WatchAsync().FirstAsync(change => change.Value?.Value == trial.N).AsTask();
        });
    }

    public static async Task KeysOfSessionAsync(ISessionApi api, Trial trial)
    {
        var (id, close) = await api.OpenSessionAsync();
        await trial.GrowingAsync("write n keys", i => api.PutAsync($"k/{i}", new() { Session = id }));
        await trial.FixedAsync("write beside n keys", i => api.PutAsync($"k/{i}-more", new() { Session = id }));
        await trial.GrowingAsync("close the session", () => close());
        Trial.Expect(true, await HasNoKeysAsync(trial, "k/"));
    }

    public static async Task WaitersAsync(ILockApi api, Trial trial)
    {
        var grants = Channel.CreateUnbounded<Task<EndAsync>>();
        var release = await api.LockAsync("k");
        var waiting = 0;
        await trial.GrowingAsync("queue n waiters", () => QueueAsync(trial.N));
        await trial.FixedAsync("queue behind n waiters", () => QueueAsync(FixedWaiters));
        await trial.FixedAsync("pass the lock on before n waiters", () => PassOnAsync(FixedWaiters));
        await trial.GrowingAsync("pass the lock on to n waiters", () => PassOnAsync(trial.N));
        await release();

        Task QueueAsync(int count)
        {
            for (var i = 0; i < count; i++)
                _ = api.LockAsync("k").ContinueWith(grants.Writer.TryWrite, TaskScheduler.Default);
            waiting += count;
            return Trial.UntilAsync(async () => (await trial.Member.ListLocksAsync()).Items[0].Waiting == waiting);
        }

        async Task PassOnAsync(int count)
        {
            for (var i = 0; i < count; i++)
            {
                await release();
                release = await await grants.Reader.ReadAsync();
            }
        }
    }

    private static async Task<bool> HasNoKeysAsync(Trial trial, string prefix) =>
        (await trial.Member.Registers.RangeAsync(prefix, limit: 1)).Items.Count == 0;

    /// <param name="areReleased">Returns whether no name with the prefix is held.</param>
    private static async Task HoldAsync(Trial trial, Func<string, Task<EndAsync>> hold, Func<string, Task<bool>> areReleased)
    {
        var held = new EndAsync[trial.N];
        await trial.GrowingAsync("acquire n", async i => held[i] = await hold($"k/{i}"));
        await trial.FixedAsync("acquire and release beside n", async () =>
        {
            await Trial.ForEachAsync(Trial.FixedCalls, async i => await (await hold($"more/{i}"))());
            await Trial.UntilAsync(() => areReleased("more/"));
        });
        await trial.GrowingAsync("release n", async () =>
        {
            await Trial.ForEachAsync(trial.N, i => held[i]());
            await Trial.UntilAsync(() => areReleased("k/"));
        });
    }
}
