using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

/// <summary>Watchers that stop reading inside a reset or a long transaction keep old rows alive, which a limit must cover.</summary>
public sealed class SlowWatchersSpec
{
    private const int Keys = 2000;

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Only_the_oldest_and_the_newest_keep_what_they_have_not_read(bool isInReset) => VirtualTime.RunAsync(async () =>
    {
        // A transaction counts about 540 KB, and pins may use half of the limit.
        await using var cluster = await Simulated.StartAsync("paxos.log.watch-buffer-bytes = 4MiB", nodes: 1);
        var (store, watches) = (cluster["a"].Registers, new List<IAsyncEnumerator<RegisterEvent>>());
        var revision = await RewriteAsync(store);
        for (var i = 0; i < 10; i++)
        {
            watches.Add(store.WatchAsync("prices/", isPrefix: true, isInReset ? null : revision - 1).GetAsyncEnumerator());
            Assert.True(await watches[^1].MoveNextAsync());
            revision = await RewriteAsync(store);
        }

        // The answer to the last write may overtake its events, which drop one more watcher.
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(10));
        var outcomes = "";
        foreach (var watch in watches)
        {
            var failure = await Record.ExceptionAsync(async () =>
            {
                for (var read = 1; read < Keys; read++)
                    Assert.True(await watch.MoveNextAsync());
            });
            outcomes += failure switch
            {
                null => "+",
                NotAppliedException { Reason: NotAppliedReason.Overloaded } => "-",
                _ => $"{failure}",
            };
            await watch.DisposeAsync();
        }
        Assert.Matches(@"^\+-{6,8}\+{1,3}$", outcomes);
        await RewriteAsync(store);
        await cluster.UntilAsync(() => cluster["a"].Settings.Buffers.Watches.Bytes == 0, "all memory is released");
    });

    private static async Task<ulong> RewriteAsync(IRegisterStore store) => (await store.TransactAsync(new RegisterTransaction
    {
        Then = [.. Enumerable.Range(0, Keys).Select(key => RegisterStep.Put($"prices/{key}", "x"u8.ToArray()))],
    })).Revision;
}
