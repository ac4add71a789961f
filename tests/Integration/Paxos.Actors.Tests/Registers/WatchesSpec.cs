using Akka.Actor;
using Akka.TestKit;
using Paxos.Actors.Log;
using Paxos.Actors.Registers;
using Paxos.Actors.Settings;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Registers;

namespace Paxos.Actors.Tests;

public sealed class WatchesSpec : Akka.TestKit.Xunit2.TestKit
{
    private readonly TestProbe supervisor;
    private readonly IActorRef watches;

    public WatchesSpec()
        : base(Eventually.OfProbes)
    {
        var defaults = PaxosExtension.DefaultConfig();
        supervisor = CreateTestProbe();
        watches = supervisor.ChildActorOf(
            WatchesActor.Props(new LogSection(defaults.GetConfig("paxos.log"), defaults.GetConfig("paxos.election"))));
    }

    [Fact]
    [Trait("Tier", "ci")]
    public void Who_begins_while_the_learner_comes_again_to_where_it_was_misses_nothing()
    {
        watches.Tell(new WatchesBegin(0, 0, []));
        watches.Tell(new Changes([Put(1, "on"), Put(2, "off")]));
        // The learner restarts from a snapshot of revision 1.
        watches.Tell(new WatchesBegin(1, 1, []));
        var watcher = Begin();
        watches.Tell(new AddWatcher(watcher, 1, () => watcher.Reset(1, [new RegisterRow("lamp", 1, Value.FromUtf8("on"))])));
        watches.Tell(new Changes([Put(2, "off")]));
        // The learner is asked again when it is back where it was.
        supervisor.ExpectMsg<BeginWatch>();
        watches.Tell(new AddWatcher(watcher, 2, () => watcher.Reset(2, [new RegisterRow("lamp", 2, Value.FromUtf8("off"))])));
        watches.Tell(new Changes([Put(3, "on")]));
        Assert.Equal(["Reset 2 off", "Put 3 on"], Taken(watcher, 2));
    }

    [Fact]
    [Trait("Tier", "ci")]
    public void Who_begins_while_the_learner_is_down_is_asked_for_when_it_is_back()
    {
        watches.Tell(new WatchesBegin(0, 0, []));
        var watcher = Begin();
        watches.Tell(new WatchesBegin(5, 5, []));
        Assert.Same(watcher, supervisor.ExpectMsg<BeginWatch>().Watcher);
        watches.Tell(new AddWatcher(watcher, 5, () => watcher.Reset(5, [])));
        // A late answer of the previous learner.
        watches.Tell(new AddWatcher(watcher, 4, () => watcher.Reset(4, [])));
        Assert.Equal(["Reset 5 "], Taken(watcher, 1));
    }

    [Fact]
    public void Each_is_told_of_its_key_or_prefix_and_one_that_fell_behind_is_ended_alone()
    {
        var watchers = new Watchers();
        var lamp = new RegisterWatcher("lamp", isPrefix: false, after: null, buffer: 10);
        var behind = new RegisterWatcher("lamp", isPrefix: false, after: null, buffer: 1);
        var door = new RegisterWatcher("door", isPrefix: false, after: null, buffer: 10);
        var all = new RegisterWatcher("", isPrefix: true, after: null, buffer: 10);
        foreach (var watcher in new[] { lamp, behind, door, all })
            watchers.Add(watcher);
        foreach (var change in new[] { Put(1, "on"), Put(2, "off") })
            watchers.Offer(change);
        Assert.Equal(["Put 1 on", "Put 2 off"], Taken(lamp, 2));
        Assert.Equal(["Put 1 on", "Put 2 off"], Taken(all, 2));
        Assert.Equal(0, door.Events.Count);
        Assert.Equal(["Put 1 on"], Taken(behind, 1));
        Assert.True(behind.Events.Completion.IsCompleted);
        Assert.Equal(3, watchers.Count);
        door.Close();
        watchers.TellAll(watcher => watcher.Progress(3));
        Assert.Equal((1, 1), (lamp.Events.Count, all.Events.Count));
        Assert.Equal(2, watchers.Count);
        watchers.End();
        Assert.Equal(0, watchers.Count);
        Assert.False(lamp.Offer(Put(4, "on")));
    }

    // The learner applies no command while it answers a new watcher.
    [Fact]
    public void The_learner_does_the_same_work_for_a_new_watcher_however_many_registers_there_are() =>
        Assert.Equal(BytesAllocatedForAWatcherOf(2_000), BytesAllocatedForAWatcherOf(20_000));

    [Fact]
    public async Task A_watcher_gets_the_registers_first_and_then_every_change_since()
    {
        var registers = Registers(2_000);
        watches.Tell(new WatchesBegin(2_000, 2_000, []));
        var watcher = new RegisterWatcher("", isPrefix: true, after: null, buffer: 10);
        watches.Tell(new Watch(watcher));
        supervisor.ExpectMsg<BeginWatch>();
        watches.Tell(new AddWatcher(watcher, 2_000, watcher.Read(registers, 2_000)));
        // While the watcher reads 2,000 registers, as many changes may wait.
        watches.Tell(new Changes([.. Enumerable.Range(2_001, 2_000).Select(index => Put((ulong)index, "on"))]));
        AwaitCondition(() => watcher.Events.Count == 2_001);
        // A learner that restarts reports the last change twice.
        watches.Tell(new WatchesBegin(3_999, 3_999, []));
        watches.Tell(new Changes([Put(4_000, "on")]));
        watches.Tell(new Changes([Put(4_001, "off")]));

        await using var events = watcher.ReadAsync(CancellationToken.None).GetAsyncEnumerator();
        for (var i = 1; i <= 2_000; i++)
            Assert.Equal((RegisterEventKind.Reset, 2_000UL, (ulong)i), await NextAsync());
        Assert.Equal((RegisterEventKind.Progress, 2_000UL, 0UL), await NextAsync());
        for (var i = 2_001UL; i <= 4_001; i++)
            Assert.Equal((RegisterEventKind.Put, i, i), await NextAsync());

        // The watcher has caught up. From now on, only its buffer may wait.
        var next = events.MoveNextAsync().AsTask();
        watches.Tell(new Changes([Put(4_002, "on")]));
        Assert.True(await next);
        watches.Tell(new Changes([.. Enumerable.Range(4_003, 11).Select(index => Put((ulong)index, "on"))]));
        watches.Tell(new Watch(new RegisterWatcher("lamp", isPrefix: false, after: null, buffer: 10)));
        supervisor.FishForMessage(message => message is BeginWatch);
        for (var i = 0; i < 10; i++)
            Assert.True(await events.MoveNextAsync());
        Assert.False(await events.MoveNextAsync());

        async Task<(RegisterEventKind, ulong, ulong)> NextAsync()
        {
            Assert.True(await events.MoveNextAsync());
            return (events.Current.Kind, events.Current.Revision, events.Current.Version);
        }
    }

    [Fact]
    public async Task Who_waits_for_the_learner_is_ended_with_the_watches()
    {
        var watcher = Begin();
        Sys.Stop(watches);
        await watcher.Events.Completion.WaitAsync(Eventually.Bound);
    }

    private static long BytesAllocatedForAWatcherOf(int count)
    {
        var registers = Registers(count);
        var watcher = new RegisterWatcher("key/", isPrefix: true, after: null, buffer: 10);
        // The first call also allocates shared objects.
        watcher.Read(registers, 0);
        var before = GC.GetAllocatedBytesForCurrentThread();
        var begin = watcher.Read(registers, 0);
        var allocated = GC.GetAllocatedBytesForCurrentThread() - before;
        begin();
        watcher.Close();
        Assert.Equal(count, watcher.ReadAsync(CancellationToken.None).ToBlockingEnumerable().Count(read => read.Kind == RegisterEventKind.Reset));
        return allocated;
    }

    private static RegisterMachine Registers(int count)
    {
        var store = new RegisterMachine();
        for (var i = 1UL; i <= (ulong)count; i++)
            store.Apply(new Context(i, i, 0, 0, 0, 0), new RegisterCommand.Put($"key/{i:00000}", Value.FromUtf8("on")).Encode(), new NoOutput());
        return store;
    }

    private sealed class NoOutput : IOutput
    {
        public void Result(Value value)
        {
        }

        public void Notify(string topic, Value notification)
        {
        }
    }

    private RegisterWatcher Begin()
    {
        var watcher = new RegisterWatcher("lamp", isPrefix: false, after: null, buffer: 10);
        watches.Tell(new Watch(watcher));
        supervisor.ExpectMsg<BeginWatch>();
        return watcher;
    }

    private List<string> Taken(RegisterWatcher watcher, int count)
    {
        AwaitCondition(() => watcher.Events.Count >= count);
        var taken = new List<string>();
        while (watcher.Events.TryRead(out var next))
        {
            if (next.Kind != RegisterEventKind.Progress)
                taken.Add($"{next.Kind} {next.Revision} {System.Text.Encoding.UTF8.GetString((next.Value ?? default).Span)}");
        }
        return taken;
    }

    private static Notified Put(ulong index, string value) => new(index, "lamp", new RegisterChange(Value.FromUtf8(value), index).Encode());
}
