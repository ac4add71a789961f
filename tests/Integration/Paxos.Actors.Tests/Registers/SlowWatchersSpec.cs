using Paxos.Actors.Registers;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>Watchers that stop reading inside a reset or a long transaction keep old rows alive, which a limit must cover.</summary>
public sealed class SlowWatchersSpec
{
    private const int Keys = 2000;

    [Theory]
    [InlineData(true, 1, @"^\+-{6,8}\+{1,3}$")]
    [InlineData(false, 1, @"^\+-{6,8}\+{1,3}$")]
    [InlineData(true, 100, @"^\+{10}$")]
    [InlineData(false, 100, @"^\+{10}$")]
    public Task Only_the_oldest_and_the_newest_keep_what_they_have_not_read(
        bool isInReset, int history, string expected) => VirtualTime.RunAsync(async () =>
    {
        // A transaction counts about 540 KB, and pins may use half of the limit.
        await using var cluster = await Simulated.StartAsync(
            $"paxos.log {{ watch-buffer-bytes = 4MiB, watch-history-events = {history} }}", nodes: 1);
        var (store, watches) = (cluster["a"].Registers, new List<IAsyncEnumerator<RegisterEvent>>());
        var revision = await RewriteAsync(store);
        for (var i = 0; i < 10; i++)
        {
            watches.Add(store.WatchAsync("prices/", isPrefix: true, isInReset ? null : WatchPosition.EndOf(revision - 1))
                .GetAsyncEnumerator());
            Assert.True(await watches[^1].MoveNextAsync());
            revision = await RewriteAsync(store);
        }

        // The answer to the last write may overtake its events, which drop one more watcher.
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(10));
        var outcomes = "";
        foreach (var watch in watches)
        {
            var first = watch.Current;
            for (var read = 1; read < Keys; read++)
                Assert.True(await watch.MoveNextAsync());
            var isReset = watch.Current.Kind == RegisterEventKind.Reset && watch.Current.Revision > first.Revision;
            outcomes += watch.Current.Version == first.Version ? "+" : isReset ? "-" : "?";
            await watch.DisposeAsync();
        }
        Assert.Matches(expected, outcomes);
        await cluster.UntilAsync(() => cluster["a"].Settings.Buffers.Watches.Bytes == 0, "all memory is released");
    });

    private static async Task<ulong> RewriteAsync(IRegisterStore store) => (await store.TransactAsync(new RegisterTransaction
    {
        Then = [.. Enumerable.Range(0, Keys).Select(key => RegisterStep.Put($"prices/{key}", "x"u8.ToArray()))],
    })).Revision;
}
