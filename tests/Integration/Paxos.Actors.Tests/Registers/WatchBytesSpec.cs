using Paxos.Actors.Limits;
using Paxos.Actors.Log;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Tests;

public sealed class WatchBytesSpec
{
    private readonly SharedBuffer memory = new(1_000_000);
    private ulong index;

    [Fact]
    public void A_slow_watcher_pauses_at_half_of_the_limit_and_leaves_room_for_the_others()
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
    public void Reading_and_closing_release_the_bytes()
    {
        var (read, closed) = (NewWatcher(), NewWatcher());
        Assert.True(closed.Offer(Change(100_000)));
        Assert.Equal(4, Fill(read, 100_000));
        while (read.TryTake(out var change))
            Assert.Equal(TopicEventKind.Notification, change.Kind);
        Assert.InRange(memory.Bytes, 100_000, 101_000);

        closed.Close();
        Assert.False(closed.Offer(Change(100_000)));
        Assert.Equal(0, memory.Bytes);
    }

    private Notified Change(int bytes) => new(++index, "lamp", new Value(new byte[bytes]));

    // Returns the number of changes that the watcher took.
    private int Fill(TopicWatcher watcher, int bytes)
    {
        var taken = 0;
        while (watcher.Offer(Change(bytes)))
            taken++;
        return taken;
    }

    private TopicWatcher NewWatcher() => new("lamp", isPrefix: false, after: null, buffer: 1000, memory: memory);
}
