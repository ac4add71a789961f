using Paxos.Actors.Limits;
using Paxos.Actors.Log;
using Paxos.Actors.Registers;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

public sealed class WatchBytesSpec
{
    private readonly SharedBuffer memory = new(1_000_000);

    [Fact]
    public void A_slow_watcher_ends_at_half_of_the_limit_and_leaves_room_for_the_others()
    {
        Assert.Equal(5, Fill(NewWatcher(), 100_000));
        var other = NewWatcher();
        for (var i = 0; i < 10; i++)
            Assert.True(other.Offer(Change(100)));
    }

    [Fact]
    public void At_the_limit_a_watcher_gets_one_event_at_a_time()
    {
        Assert.Equal(1, Fill(NewWatcher(), 1_000_000));
        Assert.Equal(1, Fill(NewWatcher(), 100));
    }

    [Fact]
    public async Task Reading_and_closing_release_the_bytes()
    {
        var (read, closed) = (NewWatcher(), NewWatcher());
        Assert.True(closed.Offer(Change(100_000)));
        Assert.Equal(4, Fill(read, 100_000));
        read.End();
        await foreach (var change in read.ReadAsync(CancellationToken.None))
            Assert.Equal(TopicEventKind.Notification, change.Kind);
        Assert.InRange(memory.Bytes, 100_000, 101_000);

        closed.Close();
        Assert.False(closed.Offer(Change(100_000)));
        Assert.Equal(0, memory.Bytes);
    }

    [Fact]
    public Task A_watcher_of_large_values_that_falls_behind_begins_again_with_the_current_state() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.log.watch-buffer-bytes = 100000", nodes: 1);
        var registers = cluster["a"].Registers;
        await using var lamp = registers.WatchAsync("lamp", isPrefix: false).GetAsyncEnumerator();
        await using var door = registers.WatchAsync("door", isPrefix: false).GetAsyncEnumerator();
        Assert.Equal(RegisterEventKind.Reset, await NextAsync(lamp));
        Assert.Equal(RegisterEventKind.Reset, await NextAsync(door));

        await registers.WriteAsync("lamp", new byte[60_000]);
        var last = await registers.WriteAsync("lamp", new byte[60_000]);
        // Changes are offered in order, so this one shows that both writes were offered.
        await registers.WriteAsync("door", new byte[1]);
        Assert.Equal(RegisterEventKind.Put, await NextAsync(door));

        Assert.Equal(RegisterEventKind.Put, await NextAsync(lamp));
        Assert.Equal(RegisterEventKind.Reset, await NextAsync(lamp));
        Assert.Equal(last.Version, lamp.Current.Version);
    });

    private static async Task<RegisterEventKind> NextAsync(IAsyncEnumerator<RegisterEvent> events)
    {
        Assert.True(await events.MoveNextAsync());
        return events.Current.Kind;
    }

    private static Notified Change(int bytes) => new(1, "lamp", new Value(new byte[bytes]));

    // Returns the number of changes that the watcher took.
    private static int Fill(TopicWatcher watcher, int bytes)
    {
        var (change, taken) = (Change(bytes), 0);
        while (watcher.Offer(change))
            taken++;
        return taken;
    }

    private TopicWatcher NewWatcher() => new("lamp", isPrefix: false, after: null, buffer: 1000, memory: memory);
}
