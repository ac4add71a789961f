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
        var settings = new LogSection(defaults.GetConfig("paxos.log"), defaults.GetConfig("paxos.election"));
        watches = supervisor.ChildActorOf(WatchesActor.Props(settings, new HistoryLimits(Revisions: 10_000, Bytes: long.MaxValue), new()));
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

    // The learner applies no command while it answers a new watcher.
    [Fact]
    public void The_learner_does_the_same_work_for_a_new_watcher_however_many_registers_there_are() =>
        Assert.Equal(BytesAllocatedForAWatcherOf(2_000), BytesAllocatedForAWatcherOf(20_000));

    [Fact]
    public void A_watcher_gets_the_registers_first_and_then_every_change_since()
    {
        var registers = Registers(2_000);
        watches.Tell(new WatchesBegin(2_000, 2_000, []));
        var watcher = new RegisterWatcher("", isPrefix: true, after: null, buffer: 10);
        watches.Tell(new Watch(watcher));
        supervisor.ExpectMsg<BeginWatch>();
        watches.Tell(new AddWatcher(watcher, 2_000, watcher.Read(registers, 2_000)));
        // While the watcher reads 2,000 registers, as many changes may wait.
        watches.Tell(new Changes([.. Enumerable.Range(2_001, 2_000).Select(index => Put((ulong)index, "on"))]));
        // A learner that restarts reports the last change twice.
        watches.Tell(new WatchesBegin(3_999, 3_999, []));
        watches.Tell(new Changes([Put(4_000, "on")]));
        watches.Tell(new Changes([Put(4_001, "off")]));
        Begin();

        var events = Drain(watcher).Select(each => (each.Kind, each.Revision, each.Version)).ToList();
        Assert.Equal(Enumerable.Range(1, 2_000).Select(i => (RegisterEventKind.Reset, 2_000UL, (ulong)i)), events[..2_000]);
        Assert.Equal((RegisterEventKind.Progress, 2_000UL, 0UL), events[2_000]);
        Assert.Equal(Enumerable.Range(2_001, 2_001).Select(i => (RegisterEventKind.Put, (ulong)i, (ulong)i)), events[2_001..]);

        // The watcher has caught up. From now on, only its buffer may wait.
        watches.Tell(new Changes([.. Enumerable.Range(4_002, 11).Select(index => Put((ulong)index, "on"))]));
        Begin();
        Assert.Equal((10, true, 4_011UL), (Drain(watcher).Count, watcher.IsDone, watcher.ResumeAfter));
    }

    [Theory]
    [InlineData(1, "Put 2 off,Put 3 on")]
    [InlineData(2, "")]
    public void After_a_snapshot_a_watcher_reads_on_if_its_history_has_no_gap(ulong wholeAfter, string expected)
    {
        var watcher = new RegisterWatcher("lamp", isPrefix: false, after: 1, buffer: 10);
        watches.Tell(new Changes([Put(1, "on")]));
        watches.Tell(new Watch(watcher));
        watches.Tell(new WatchesBegin(4, wholeAfter, [.. new[] { Put(2, "off"), Put(3, "on") }.Where(put => put.Index > wholeAfter)]));
        Begin();
        Assert.Equal(expected, string.Join(',', Taken(watcher, 0)));
        Assert.Equal(expected is "" ? 1 : null, watcher.ResumeAfter);
    }

    [Fact]
    public void A_reset_is_not_older_than_what_the_caller_has_seen()
    {
        var watcher = Begin();
        watcher.NotBefore = 5;
        watches.Tell(new AddWatcher(watcher, 4, () => watcher.Reset(4, [])));
        watches.Tell(new AddWatcher(watcher, 5, () => watcher.Reset(5, [])));
        Assert.Equal(["Reset 5 "], Taken(watcher, 1));
    }

    [Fact]
    public void A_watcher_that_waits_for_the_learner_ends_with_the_actor()
    {
        var watcher = Begin();
        Sys.Stop(watches);
        AwaitCondition(() => watcher.IsDone);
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
        Assert.Equal(count, Drain(watcher).Count(read => read.Kind == RegisterEventKind.Reset));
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
        supervisor.FishForMessage(message => (message as BeginWatch)?.Watcher == watcher);
        return watcher;
    }

    private List<string> Taken(RegisterWatcher watcher, int count)
    {
        var taken = new List<string>();
        AwaitCondition(() =>
        {
            taken.AddRange(Drain(watcher).Where(next => next.Kind != RegisterEventKind.Progress)
                .Select(next => $"{next.Kind} {next.Revision} {System.Text.Encoding.UTF8.GetString((next.Value ?? default).Span)}"));
            return taken.Count >= count;
        });
        return taken;
    }

    private static List<RegisterEvent> Drain(RegisterWatcher watcher)
    {
        var taken = new List<RegisterEvent>();
        while (watcher.TryTake(out var next))
            taken.Add(next);
        return taken;
    }

    private static Notified Put(ulong index, string value) => new(index, "lamp", new RegisterChange(Value.FromUtf8(value), index).Encode());
}
