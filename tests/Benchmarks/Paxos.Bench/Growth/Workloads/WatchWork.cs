using Paxos.Bench.Growth.Apis;

namespace Paxos.Bench.Growth.Workloads;

/// <summary>The workloads for watches, which actors call subscriptions.</summary>
internal static class WatchWork
{
    private const int ChangesOfOneKey = 10;

    public static Task KeysAsync(IRegisterApi api, Trial trial) => WatchAsync(trial, name => api.Watch(name), api.PutAsync, api.PutAsync);

    public static Task PrefixesAsync(IRegisterApi api, Trial trial) => WatchAsync(
        trial,
        name => api.Watch($"{name}/", isPrefix: true),
        name => api.TransactAsync([$"{name}/k", "unwatched"]),
        name => api.PutAsync($"{name}/k"));

    public static Task TopicsAsync(IMachineApi api, Trial trial) => WatchAsync(trial, api.WatchTopic, api.ApplyAsync);

    public static Task LeadersAsync(ILockApi api, Trial trial) => WatchAsync(trial, api.Observe, api.CampaignAsync);

    public static async Task OneKeyAsync(IRegisterApi api, Trial trial)
    {
        var feeds = new Feed[trial.N];
        await api.PutAsync("k");
        await trial.GrowingAsync("open n watches", i => (feeds[i] = api.Watch("k")).ResetAsync());
        await trial.GrowingAsync("deliver changes to n watches", async () =>
        {
            for (var change = 0; change < ChangesOfOneKey; change++)
            {
                await api.PutAsync("k");
                await Task.WhenAll(feeds.Select(feed => feed.ChangeAsync()));
            }
        });
        await trial.FixedAsync("open and close beside n watches", async _ =>
        {
            await using var feed = api.Watch("k");
            await feed.ResetAsync();
        });
        await trial.GrowingAsync("close n watches", async i => await feeds[i].DisposeAsync());
    }

    public static async Task ResumedAsync(IRegisterApi api, Trial trial)
    {
        var start = (await trial.Member.Register<int>("start").WriteAsync(0)).Version;
        await Trial.ForEachAsync(trial.N, i => api.PutAsync($"k/{i}"));
        await trial.GrowingAsync("resume n watches", ResumeAsync);
        await trial.FixedAsync("resume behind n changes", i => ResumeAsync(i % trial.N));

        async Task ResumeAsync(int i)
        {
            await using var feed = api.Watch($"k/{i}", after: start);
            await feed.ChangeAsync();
        }
    }

    /// <param name="prepare">Creates a name before it is watched, so that its reset has exactly one event.</param>
    private static async Task WatchAsync(
        Trial trial, Func<string, Feed> watch, Func<string, Task> change, Func<string, Task>? prepare = null)
    {
        prepare ??= _ => Task.CompletedTask;
        var feeds = new Feed[trial.N];
        await Trial.ForEachAsync(trial.N, i => prepare($"k{i}"));
        await trial.GrowingAsync("open n watches", i => (feeds[i] = watch($"k{i}")).ResetAsync());
        await trial.GrowingAsync("deliver a change to each", i => Task.WhenAll(change($"k{i}"), feeds[i].ChangeAsync()));
        await trial.FixedAsync("write beside n watches", i => change($"k{i}-unwatched"));
        await trial.FixedAsync("use a watch beside n watches", async i =>
        {
            await prepare($"k{i}-more");
            await using var feed = watch($"k{i}-more");
            await feed.ResetAsync();
            await Task.WhenAll(change($"k{i}-more"), feed.ChangeAsync());
        });
        await trial.GrowingAsync("close n watches", async i => await feeds[i].DisposeAsync());
    }
}
