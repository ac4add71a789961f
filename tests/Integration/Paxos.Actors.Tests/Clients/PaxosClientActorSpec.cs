using System.Runtime.CompilerServices;
using Akka.Actor;
using Google.Protobuf;
using Paxos.Actors.Clients;
using Paxos.Actors.ClientWire;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.TestKit.Clusters;
using static Paxos.Actors.Tests.Clients.FakeMember;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Tests.Clients;

public sealed class PaxosClientActorSpec
{
    private static readonly byte[] Blue = "blue"u8.ToArray();

    // Longer than any exchange of messages here, because a message takes at most 1 ms.
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(10);

    // The shipped settings. Each client starts at time 0, so it checks its timeouts at the multiples of Tick. It pings at every second
    // one, and at each one while a call waits.
    private static readonly TimeSpan PingInterval = TimeSpan.FromMilliseconds(250);
    private static readonly TimeSpan Tick = PingInterval / 2;
    private static readonly TimeSpan SilentAfter = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan OperationTimeout = TimeSpan.FromSeconds(6);

    [Fact]
    public Task What_a_second_member_did_not_apply_a_first_one_may_have() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (a, b) = (new FakeMember(cluster, "m1"), new FakeMember(cluster, "m2"));
        a.Leader = a.Address;
        b.Leader = a.Address;
        var registers = Client(cluster, [a, b]).Registers;
        await CallsGoToAsync(registers, a);
        a.Answer = _ => null;
        b.Answer = call => Failed(call, new NotAppliedException(NotAppliedReason.NoQuorum, "none"));
        var keyed = registers.WriteAsync("keyed", Blue, idempotencyKey: "k");
        var unkeyed = registers.WriteAsync("unkeyed", Blue);
        var read = registers.ReadAsync("lamp");
        await GotAsync(a, 3);
        b.Clear();
        await cluster.CrashAsync(a.Name);
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => keyed);
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => unkeyed);
        await Assert.ThrowsAsync<NotAppliedException>(() => read);
        Assert.Equal(3, b.Got.DistinctBy(call => call.Id).Count());
        // With only one copy, the result is certain.
        await Assert.ThrowsAsync<NotAppliedException>(() => registers.WriteAsync("keyed", Blue, idempotencyKey: "k2"));
    });

    [Fact]
    public Task What_waits_for_a_member_that_ends_goes_to_the_one_that_runs_the_calls_by_then() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (a, b) = (new FakeMember(cluster, "m1"), new FakeMember(cluster, "m2"));
        a.Leader = a.Address;
        b.Leader = a.Address;
        var registers = Client(cluster, [a, b]).Registers;
        await CallsGoToAsync(registers, a);
        a.Answer = call => call.IdempotencyKey is "" ? Succeed(call) : null;
        var keyed = registers.WriteAsync("keyed", Blue, idempotencyKey: "k");
        await GotAsync(a, 1);
        a.Leader = b.Address;
        b.Leader = b.Address;
        await UntilAsync(PingInterval);
        await CallsGoToAsync(registers, b);
        b.Clear();
        var crashedAt = VirtualTime.Elapsed;
        await cluster.CrashAsync(a.Name);
        Assert.True((await keyed).Happened);
        AssertMessagesAfter(crashedAt, 3);
        Assert.Equal("k", Assert.Single(b.Got).IdempotencyKey);
    });

    [Fact]
    public Task Another_process_at_the_same_address_gets_the_calls() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var a = new FakeMember(cluster, "m1");
        var registers = Client(cluster, [a]).Registers;
        await CallsGoToAsync(registers, a);
        a.Answer = _ => null;
        var keyed = registers.WriteAsync("keyed", Blue, idempotencyKey: "k");
        var unkeyed = registers.WriteAsync("unkeyed", Blue);
        await GotAsync(a, 2);
        a.Clear();
        // No connection ends. The client notices the new process by its answers.
        await a.BeginAgainAsync(Succeed);
        Assert.True((await keyed).Happened);
        AssertMessagesAfter(Tick, 4);
        Assert.True((await unkeyed).Happened);
        Assert.Equal([("k", true), ("", true)], a.Got.Select(call => (call.IdempotencyKey, call.IsNumbered)));
        Assert.True((await registers.WriteAsync("lamp", Blue)).Happened);
    });

    [Fact]
    public Task The_writes_of_a_silent_member_go_to_another_one_and_its_late_answer_counts() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (a, b) = (new FakeMember(cluster, "m1"), new FakeMember(cluster, "m2"));
        a.Leader = a.Address;
        b.Leader = a.Address;
        var registers = Client(cluster, [a, b]).Registers;
        await CallsGoToAsync(registers, a);
        a.Answer = _ => null;
        b.Answer = call => call.IdempotencyKey is "" ? null : Succeed(call);
        var keyed = registers.WriteAsync("keyed", Blue, idempotencyKey: "k");
        var unkeyed = registers.WriteAsync("unkeyed", Blue);
        await GotAsync(a, 2);
        b.Clear();
        a.IsSilent = true;
        Assert.True((await keyed).Happened);
        await VirtualTime.DelayAsync(Moment);
        Assert.Equal(a.Got.Select(call => call.Id), b.Got.Where(call => call.IsNumbered).Select(call => call.Id).Distinct().Order());
        Assert.False(unkeyed.IsCompleted);
        a.Say([.. a.Got.Select(Succeed)]);
        Assert.True((await unkeyed).Happened);
    });

    [Fact]
    public Task A_member_that_knows_no_leader_is_left_for_one_that_does() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (a, b) = (new FakeMember(cluster, "m1"), new FakeMember(cluster, "m2"));
        a.Leader = a.Address;
        b.Leader = a.Address;
        var registers = Client(cluster, [a, b]).Registers;
        await CallsGoToAsync(registers, a);
        // The others have elected another leader, and a is cut off.
        a.Leader = "";
        b.Leader = b.Address;
        await UntilAsync(PingInterval);
        await CallsGoToAsync(registers, b);
    });

    [Fact]
    public Task Without_a_leader_an_answer_leads_to_no_further_ping() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var a = new FakeMember(cluster, "m1");
        var registers = Client(cluster, [a]).Registers;
        for (var i = 0; i < 200; i++)
            await registers.WriteAsync("lamp", Blue);
        await UntilAsync(4 * PingInterval + Moment);
        // One more for the tick during the writes.
        Assert.Equal(5 + 1, a.Pings);
    });

    [Fact]
    public Task What_was_given_up_while_no_member_was_up_is_not_kept() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        cluster.StartApp();
        var system = cluster.System("app");
        var config = system.Settings.Config.WithFallback(PaxosExtension.DefaultConfig());
        var client = system.ActorOf(
            PaxosClientActor.Props(new ClientSettings(system, config.GetConfig("paxos.client")), new KnownCluster()));
        await VirtualTime.DelayAsync(Moment);
        var value = Give(client);
        await UntilAsync(OperationTimeout + Tick - Moment);
        GC.Collect();
        Assert.True(value.IsAlive);
        await UntilAsync(OperationTimeout + Tick + Moment);
        GC.Collect();
        Assert.False(value.IsAlive);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task An_answer_that_was_not_asked_for_says_nothing_of_the_outcome(bool isOther) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var a = new FakeMember(cluster, "m1");
        var client = Client(cluster, [a]);
        a.Answer = call => isOther ? new Proto.Reply { Id = call.Id, Events = new Proto.WatchPage() } : new Proto.Reply { Id = call.Id };
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => client.Registers.WriteAsync("lamp", Blue));
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => client.Registers.ReadAsync("lamp"));
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => client.DecideAsync("color", "blue"));
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => client.ReadDecisionAsync("color"));
    });

    [Fact]
    public Task Replies_to_another_caller_and_to_no_call_are_left_out() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var a = new FakeMember(cluster, "m1");
        var registers = Client(cluster, [a]).Registers;
        a.Answer = _ => null;
        var write = registers.WriteAsync("lamp", Blue);
        await GotAsync(a, 1);
        var id = a.Got[0].Id;
        a.Say([new Proto.Reply { Id = id, Failed = new Proto.CallFailed { Failure = 100, Message = "not yours" } }], caller: 1);
        a.Say([new Proto.Reply { Id = id + 1000, Failed = new Proto.CallFailed { Failure = 100, Message = "no call" } }]);
        a.Say([Succeed(a.Got[0]), Failed(a.Got[0], new NotAppliedException(NotAppliedReason.Forming, "twice"))]);
        Assert.True((await write).Happened);
    });

    [Fact]
    public Task One_call_too_many_is_refused_and_the_next_one_is_not() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var a = new FakeMember(cluster, "m1");
        var registers = Client(cluster, [a], "paxos.client.max-in-flight = 2").Registers;
        a.Answer = _ => null;
        var first = registers.WriteAsync("lamp", Blue);
        var second = registers.WriteAsync("lamp", Blue);
        var refused = await Assert.ThrowsAsync<NotAppliedException>(() => registers.WriteAsync("lamp", Blue));
        Assert.Equal(NotAppliedReason.Overloaded, refused.Reason);
        await GotAsync(a, 2);
        a.Answer = Succeed;
        a.Say([.. a.Got.Select(Succeed)]);
        await Task.WhenAll(first, second);
        Assert.True((await registers.WriteAsync("lamp", Blue)).Happened);
    });

    [Theory]
    [InlineData("", 0)]
    [InlineData("paxos", 13)]
    public Task A_member_that_is_too_old_gets_no_call_and_the_caller_learns_why(string name, ulong rules) =>
        VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var a = new FakeMember(cluster, "m1") { Cluster = name, Rules = rules };

        var refused = await Assert.ThrowsAsync<NotAppliedException>(() => Client(cluster, [a]).Registers.WriteAsync("lamp", Blue));

        Assert.Contains("log rules 14, so it is ignored. Upgrade the members to 0.6.0", refused.Message, StringComparison.Ordinal);
        Assert.Empty(a.Got);
    });

    [Fact]
    public Task A_write_that_a_member_with_older_rules_refuses_keeps_its_number() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var a = new FakeMember(cluster, "m1");
        var failed = CallFailure.ToProto(new NotAppliedException(NotAppliedReason.Forming, "The rules are old."));
        failed.RefusesNumber = true;
        a.Answer = call => new Proto.Reply { Id = call.Id, Failed = failed };
        var registers = Client(cluster, [a]).Registers;

        var refused = await Assert.ThrowsAsync<NotAppliedException>(() => registers.WriteAsync("lamp", Blue));

        Assert.Contains("The rules are old.", refused.Message, StringComparison.Ordinal);
        var later = registers.WriteAsync("lamp", Blue);
        await VirtualTime.DelayAsync(Moment);
        a.Answer = Succeed;
        Assert.True((await later).Happened);
        Assert.All(a.Got, call => Assert.True(call.IsNumbered));
    });

    [Fact]
    public Task Calls_of_an_app_that_ends_are_answered() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var a = new FakeMember(cluster, "m1");
        var client = Client(cluster, [a]);
        a.Answer = _ => null;
        var write = client.Registers.WriteAsync("lamp", Blue);
        var read = client.Registers.ReadAsync("lamp");
        await GotAsync(a, 2);
        await cluster.StopAsync("app");
        await Assert.ThrowsAsync<OutcomeUnknownException>(() => write);
        await Assert.ThrowsAsync<NotAppliedException>(() => read);
        await Assert.ThrowsAsync<NotAppliedException>(() => client.Registers.WriteAsync("lamp", Blue));
    });

    [Fact]
    public Task What_is_called_while_messages_are_under_way_gathers_and_goes_as_one() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (a, registers, calls) = await AllUnderWayAsync(cluster);
        var before = a.Messages;
        for (var i = 0; i < 20; i++)
            calls.Add(registers.WriteAsync("lamp", Blue));
        await VirtualTime.DelayAsync(Moment);
        Assert.Equal(before, a.Messages);
        a.Answer = Succeed;
        a.Say([.. a.Got.Select(Succeed)]);
        await Task.WhenAll(calls);
        Assert.Equal(before + 1, a.Messages);
    });

    [Fact]
    public Task Messages_that_are_lost_hold_up_no_later_call() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (a, registers, _) = await AllUnderWayAsync(cluster);
        a.Answer = Succeed;
        var held = registers.WriteAsync("lamp", Blue);
        // a only says that it is there.
        a.IsSilent = false;
        Assert.True((await held).Happened);
        AssertMessagesAfter(PingInterval, 4);
    });

    [Fact]
    public Task A_message_with_calls_says_until_when_it_is_fresh_by_the_clock_of_the_member() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var a = new FakeMember(cluster, "m1");
        var registers = Client(cluster, [a]).Registers;
        await AssertFreshUntilAsync(1_125);
        a.ClockMs = 50_000;
        await UntilAsync(PingInterval + Moment);
        // 1,125 ms is the mean of ping-interval and silent-after.
        await AssertFreshUntilAsync(51_125);
        // Neither the client's own clock nor the answer to a call moves the limit.
        a.ClockMs = 70_000;
        await UntilAsync(2 * PingInterval - Moment);
        await AssertFreshUntilAsync(51_125);
        await UntilAsync(2 * PingInterval + Moment);
        await AssertFreshUntilAsync(71_125);

        async Task AssertFreshUntilAsync(ulong expectedMs)
        {
            await registers.WriteAsync("lamp", Blue);
            Assert.Equal(expectedMs, a.LastWithCalls!.FreshUntilMs);
            Assert.Equal(2 * OperationTimeout, TimeSpan.FromMilliseconds(a.LastWithCalls.LateRepeatedWithinMs));
        }
    });

    [Theory]
    [InlineData(2_000, 51_125UL, 0UL)]
    [InlineData(300, 50_300UL, 0UL)]
    [InlineData(0, 50_000UL, 0UL)]
    [InlineData(-700, 51_125UL, 12_700UL)]
    public Task A_write_is_fresh_until_its_caller_may_retry(int leftMs, ulong untilMs, ulong withinMs) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var a = new FakeMember(cluster, "m1") { ClockMs = 50_000 };
        var registers = (ReplicatedRegisters)Client(cluster, [a]).Registers;
        await CallsGoToAsync(registers, a);
        a.Clear();

        await FreshFor(registers, leftMs).WriteAsync("lamp", Blue, idempotencyKey: "k");

        var call = Assert.Single(a.Got);
        Assert.Equal((untilMs, withinMs, withinMs == 0), (a.LastWithCalls!.FreshUntilMs, call.RepeatedWithinMs, call.IsNumbered));
    });

    [Fact]
    public Task A_write_that_is_soon_late_does_not_make_the_next_one_late() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (a, registers, _) = await AllUnderWayAsync(cluster);
        var before = a.Messages;
        a.Answer = Succeed;
        // Both wait for the member, and then leave together.
        var old = FreshFor((ReplicatedRegisters)registers, 20).WriteAsync("lamp", Blue, idempotencyKey: "old");
        var young = registers.WriteAsync("lamp", Blue, idempotencyKey: "young");
        a.IsSilent = false;

        await Task.WhenAll(old, young);

        Assert.Equal((before + 2, a.ClockMs + 1_125), (a.Messages, a.LastWithCalls!.FreshUntilMs));
    });

    [Fact]
    public Task A_write_that_is_resent_after_its_caller_may_have_retried_arrives_late() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (a, b) = (new FakeMember(cluster, "m1"), new FakeMember(cluster, "m2") { ClockMs = 50_000 });
        (a.Leader, b.Leader) = (a.Address, a.Address);
        var registers = (ReplicatedRegisters)Client(cluster, [a, b]).Registers;
        await CallsGoToAsync(registers, a);
        a.Answer = _ => null;
        var write = FreshFor(registers, 20).WriteAsync("lamp", Blue, idempotencyKey: "k");
        await GotAsync(a, 1);
        await VirtualTime.DelayAsync(3 * Moment);
        b.Clear();

        await cluster.CrashAsync(a.Name);
        await write;

        Assert.True(Assert.Single(b.Got).IsNumbered);
        Assert.InRange(b.LastWithCalls!.FreshUntilMs, 1UL, b.ClockMs - 1);
    });

    [Fact]
    public Task A_late_reply_does_not_select_a_member_before_its_clock_is_known() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var a = new FakeMember(cluster, "m1") { ClockMs = 50_000 };
        var registers = Client(cluster, [a]).Registers;
        await CallsGoToAsync(registers, a);
        a.Clear();
        (a.Answer, a.IsSilent) = (_ => null, true);
        var late = registers.WriteAsync("lamp", Blue);
        await VirtualTime.DelayAsync(SilentAfter + (2 * PingInterval));
        var next = registers.WriteAsync("lamp", Blue, idempotencyKey: "k");

        a.Say([Succeed(Assert.Single(a.Got))]);
        await late;
        (a.Answer, a.IsSilent) = (Succeed, false);
        await next;

        Assert.Equal(51_125UL, a.LastWithCalls!.FreshUntilMs);
    });

    private static ReplicatedRegisters FreshFor(ReplicatedRegisters registers, int ms) =>
        registers.With(new() { FreshUntilMs = registers.Context.Platform.NowMs + ms });

    // Sends as many messages as the client may send without an answer.
    private static async Task<(FakeMember Member, IRegisterStore Registers, List<Task<Written>> Calls)> AllUnderWayAsync(
        SimulatedCluster cluster)
    {
        const int underWay = 16;
        var a = new FakeMember(cluster, "m1");
        a.Leader = a.Address;
        var registers = Client(cluster, [a]).Registers;
        await CallsGoToAsync(registers, a);
        a.IsSilent = true;
        a.Answer = _ => null;
        var before = a.Messages;
        var calls = new List<Task<Written>>();
        for (var i = 1; i <= underWay; i++)
        {
            calls.Add(registers.WriteAsync("lamp", Blue));
            await GotAsync(a, i);
        }
        Assert.Equal(before + underWay, a.Messages);
        return (a, registers, calls);
    }

    [MethodImpl(MethodImplOptions.NoInlining)]
    private static WeakReference Give(IActorRef caller)
    {
        var value = new byte[100_000];
        var call = new Proto.Call { Command = UnsafeByteOperations.UnsafeWrap(value) };
        caller.Tell(new PendingCall(call, mayRepeat: false), ActorRefs.NoSender);
        return new WeakReference(value);
    }

    private static async Task CallsGoToAsync(IRegisterStore registers, FakeMember member)
    {
        await VirtualTime.DelayAsync(Moment);
        member.Clear();
        await registers.WriteAsync("probe", Blue);
        Assert.Single(member.Got);
        member.Clear();
    }

    private static async Task GotAsync(FakeMember member, int count)
    {
        await VirtualTime.DelayAsync(Moment);
        Assert.Equal(count, member.Got.Count);
    }

    // Rounds up, because a delay drops fractions of a millisecond.
    private static Task UntilAsync(TimeSpan time) =>
        VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(Math.Ceiling((time - VirtualTime.Elapsed).TotalMilliseconds)));

    // Asserts that only the latency of these messages has passed since the given time.
    private static void AssertMessagesAfter(TimeSpan time, int messages) =>
        Assert.InRange(VirtualTime.Elapsed - time, messages * TimeSpan.FromMicroseconds(100), messages * TimeSpan.FromMilliseconds(1));

    private static Proto.Reply Failed(Proto.Call call, Exception why) => new() { Id = call.Id, Failed = CallFailure.ToProto(why) };

    private static PaxosClient Client(SimulatedCluster cluster, FakeMember[] members, string settings = "") => cluster.StartApp("app", $"""
        paxos.client.system = app
        paxos.client.contacts = [{string.Join(", ", members.Select(member => $"\"{member.Name}:1\""))}]
        {settings}
        """);
}
