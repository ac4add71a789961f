using Akka.Actor;
using Google.Protobuf;
using Paxos.Actors.ClientWire;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Registers;
using Paxos.TestKit.Clusters;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Tests.Clients;

/// <summary>Calls from another version or an attacker. Each is answered, and the receptionist goes on.</summary>
public sealed class ReceptionistSpec
{
    private const uint Invalid = 1;

    private static readonly Value Blue = Value.FromUtf8("blue");

    [Fact]
    public Task Each_malformed_call_is_answered_as_invalid_and_the_next_one_is_served() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        Proto.Call[] malformed =
        [
            new(),
            Command([]),
            Command([0xff, 0xff, 0xff, 0xff, 0xff, 0xff]),
            Command(new RegisterCommand.Put("", Blue).Encode()),
            Command(new RegisterCommand.Put("a//b", Blue).Encode()),
            Command(new RegisterCommand.Put(new string('k', 1_000_000), Blue).Encode()),
            Command(new RegisterCommand.Put("lamp", new Value(new byte[IRegisterStore.MaxValueBytes + 1])).Encode()),
            Command(new RegisterCommand.Put("lamp", Blue, TtlMs: 0).Encode()),
            Command(new RegisterCommand.Delete("..").Encode()),
            new() { Command = Bytes(new RegisterCommand.Put("lamp", Blue).Encode()), IdempotencyKey = new string('k', 129) },
            Query([]),
            Query([9, 9, 9]),
            Query(new RegisterQuery.Get("").Encode()),
            Query(new RegisterQuery.Get(new string('k', 513)).Encode()),
            Query(new RegisterQuery.Range("", null, 0).Encode()),
            Query(new RegisterQuery.Range("", null, -1).Encode()),
            Query(new RegisterQuery.Range("", null, 1001).Encode()),
            Query(new RegisterQuery.Range(new string('k', 513), null, 1).Encode()),
            new() { Decide = new Proto.Decide() },
            new() { Decide = new Proto.Decide { Name = "color", Value = new string('v', 70_000) } },
            new() { Read = new Proto.Read { Name = "a/../b" } },
            new() { SessionCommand = new Proto.OfMachine { Machine = "unknown" } },
            new() { Watch = new Proto.WatchNext() },
            new() { Watch = new Proto.WatchNext { Id = 1, Key = new string('k', 513), IsPrefix = true } },
        ];
        for (var i = 0; i < malformed.Length; i++)
            malformed[i].Id = (ulong)i;
        var good = new Proto.Call { Id = (ulong)malformed.Length, Command = Bytes(new RegisterCommand.Put("lamp", Blue).Encode()) };

        var replies = await AskAsync(cluster, [.. malformed, good]);

        foreach (var call in malformed)
            Assert.Equal(Invalid, replies[call.Id].Failed.Failure);
        Assert.True(RegisterResult.Decode(new Value(replies[good.Id].Result.Memory)).Happened);
        Assert.Equal(["lamp"], (await cluster["a"].Registers.RangeAsync("")).Items.Select(item => item.Key));
    });

    [Fact]
    public Task An_unknown_kind_of_call_is_answered_as_invalid() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        // Field 99 with two bytes follows the id, as in a later version.
        var later = Proto.Call.Parser.ParseFrom([0x08, 0x05, 0x9a, 0x06, 0x02, 0x01, 0x02]);
        Assert.Equal(Invalid, (await AskAsync(cluster, later))[5].Failed.Failure);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task The_calls_of_an_app_that_names_no_size_of_replies_are_refused_as_too_old(bool hasId) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        using var inbox = Inbox.Create(cluster.System("a"));
        var write = Command(new RegisterCommand.Put("lamp", Blue).Encode());
        var lineage = hasId ? FormationFormat.ToProto(cluster["a"].Logs.Membership.Lineage) : null;
        var calls = new Proto.Calls { Caller = 7, Cluster = hasId ? "paxos" : "", Lineage = lineage, Items = { write } };

        inbox.Send(Receptionist(cluster), new Calls(calls));

        var failed = Assert.Single(((Replies)await inbox.ReceiveAsync(TimeSpan.FromSeconds(30))).Content.Items).Failed;
        Assert.Equal(Invalid, failed.Failure);
        Assert.Contains("Upgrade its packages to 0.6.0", failed.Message, StringComparison.Ordinal);
        Assert.Contains(cluster.LogOf("a"), entry => $"{entry.Message}" == failed.Message);
        Assert.Null(await cluster["a"].Registers.ReadAsync("lamp"));
    });

    [Fact]
    public Task Two_calls_with_one_id_are_two_calls() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        using var inbox = Inbox.Create(cluster.System("a"));
        var call = new Proto.Call { Id = 1, Read = new Proto.Read { Name = "color" } };
        Send(inbox, cluster, new() { Caller = 7, Items = { call, call } });
        var replies = new List<Proto.Reply>();
        while (replies.Count < 2)
            replies.AddRange(((Replies)await inbox.ReceiveAsync(TimeSpan.FromSeconds(30))).Content.Items);
        Assert.All(replies, reply => Assert.Equal(Proto.Reply.OutcomeOneofCase.Undecided, reply.OutcomeCase));
    });

    [Fact]
    public Task It_says_what_has_come_at_once_where_it_is_asked_to_and_else_with_what_it_says_anyway() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        using var inbox = Inbox.Create(cluster.System("a"));
        var call = new Proto.Call { Id = 1, Read = new Proto.Read { Name = "color" } };
        Send(inbox, cluster, new() { Caller = 7, Number = 5, WantsReceipt = true, Items = { call } });
        Assert.Equal((5UL, 0), await TakenAsync());
        Assert.Equal((5UL, 1), await TakenAsync());
        Send(inbox, cluster, new() { Caller = 7, Number = 6, Items = { call } });
        Assert.Equal((6UL, 1), await TakenAsync());
        inbox.Send(Receptionist(cluster), new Calls(new Proto.Calls { Caller = 7, Number = 6 }));
        Assert.Equal((6UL, 0), await TakenAsync());
        // An earlier message was lost.
        inbox.Send(Receptionist(cluster), new Calls(new Proto.Calls { Caller = 7, Number = 9 }));
        Assert.Equal((9UL, 0), await TakenAsync());
        // Another process has this address now.
        inbox.Send(Receptionist(cluster), new Calls(new Proto.Calls { Caller = 8 }));
        Assert.Equal((0UL, 0), await TakenAsync());

        async Task<(ulong Taken, int Replies)> TakenAsync()
        {
            var replies = ((Replies)await inbox.ReceiveAsync(TimeSpan.FromSeconds(30))).Content;
            return (replies.Taken, replies.Items.Count);
        }
    });

    [Fact]
    public Task A_watch_that_is_not_open_is_lost_and_none_is_taken_over_from_another_caller() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        await cluster["a"].Registers.WriteAsync("lamp", Blue.Bytes);
        const uint lost = 6;
        var next = new Proto.WatchNext { Id = 3, Key = "lamp" };
        Assert.Single((await AskAsync(cluster, new Proto.Call { Id = 1, Watch = next }))[1].Events.Items);
        next = next.Clone();
        next.Page = 1;
        Assert.Equal(lost, (await AskAsync(cluster, 8, new Proto.Call { Id = 2, Watch = next }))[2].Failed.Failure);
        await cluster["a"].Registers.WriteAsync("lamp", Blue.Bytes);
        Assert.Single((await AskAsync(cluster, new Proto.Call { Id = 3, Watch = next }))[3].Events.Items);
        Assert.Equal(lost, (await AskAsync(cluster, new Proto.Call { Id = 4, Watch = next }))[4].Failed.Failure);
    });

    [Fact]
    public Task A_node_that_takes_no_part_yet_says_so_and_applies_nothing() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        cluster.Start("a");
        using var inbox = Inbox.Create(cluster.System("a"));
        inbox.Send(Receptionist(cluster), new Calls(new Proto.Calls { Caller = 7 }));
        var pong = ((Replies)await inbox.ReceiveAsync(TimeSpan.FromSeconds(30))).Content;
        Assert.False(pong.IsServing);
        Assert.Equal("", pong.Leader);
        var replies = await AskAsync(
            cluster,
            new Proto.Call { Id = 1, Command = Bytes(new RegisterCommand.Put("lamp", Blue).Encode()) },
            new Proto.Call { Id = 2, Query = Bytes(new RegisterQuery.Get("lamp").Encode()) },
            new Proto.Call { Id = 3, Decide = new Proto.Decide { Name = "color", Value = "blue" } },
            new Proto.Call { Id = 4, Watch = new Proto.WatchNext { Id = 3, Key = "lamp" } });
        Assert.All(replies.Values, reply => Assert.Equal(
            NotAppliedReason.Forming, Assert.IsType<NotAppliedException>(CallFailure.FromProto(reply.Failed)).Reason));
    });

    [Fact]
    public Task One_that_hears_no_quorum_names_no_leader() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        using var inbox = Inbox.Create(cluster.System("a"));
        Assert.NotEqual("", await LeaderAsync());
        await cluster.CrashAsync("b");
        await cluster.CrashAsync("c");
        await Eventually.HoldsAsync(async () => await LeaderAsync() == "", () => "a leader is named");

        async Task<string> LeaderAsync()
        {
            inbox.Send(Receptionist(cluster), new Calls(new Proto.Calls { Caller = 7 }));
            return ((Replies)await inbox.ReceiveAsync(TimeSpan.FromSeconds(30))).Content.Leader;
        }
    });

    [Theory]
    [InlineData(900, 0, false, true)]
    [InlineData(1100, 0, false, false)]
    [InlineData(1100, 30_000, false, false)]
    [InlineData(900, 0, true, true)]
    [InlineData(1100, 0, true, false)]
    [InlineData(1100, 30_000, true, false)]
    public Task A_late_first_copy_is_not_applied_if_the_key_of_its_repetition_may_be_forgotten(
        int travelMs, int laterMs, bool isNumbered, bool isApplied) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.log.idempotency-max = 1", nodes: 1);
        using var inbox = Inbox.Create(cluster.System("a"));
        var clockMs = (await AnswerAsync(new Proto.Calls())).ClockMs;
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(travelMs));
        foreach (var key in (string[])["paxos-retry-1", "paxos-retry-2"])
            await cluster["a"].Registers.WriteAsync("other", Blue.Bytes, idempotencyKey: key);
        await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(laterMs));
        var call = new Proto.Call { Command = Bytes(new RegisterCommand.Put("lamp", Blue).Encode()), IdempotencyKey = "paxos-retry-1" };
        (call.Id, call.IsNumbered) = (1, isNumbered);

        var answer = await AnswerAsync(new Proto.Calls
        {
            Items = { call },
            Writer = 5,
            SentAfterMs = clockMs,
            FreshUntilMs = clockMs + 1000,
            LateRepeatedWithinMs = 12_000,
        });

        if (isApplied)
            Assert.Null(answer.Items[0].Failed);
        else
            Assert.IsType<OutcomeUnknownException>(CallFailure.FromProto(answer.Items[0].Failed));
        Assert.Equal(isApplied, await cluster["a"].Registers.ReadAsync("lamp") is not null);

        async Task<Proto.Replies> AnswerAsync(Proto.Calls calls)
        {
            Send(inbox, cluster, calls);
            return ((Replies)await inbox.ReceiveAsync(TimeSpan.FromSeconds(30))).Content;
        }
    });

    private static Proto.Call Command(byte[] bytes) => new() { Command = ByteString.CopyFrom(bytes) };

    private static Proto.Call Command(Value command) => new() { Command = Bytes(command) };

    private static Proto.Call Query(byte[] bytes) => new() { Query = ByteString.CopyFrom(bytes) };

    private static Proto.Call Query(Value query) => new() { Query = Bytes(query) };

    private static ByteString Bytes(Value value) => ByteString.CopyFrom(value.Bytes.Span);

    private static void Send(Inbox inbox, SimulatedCluster cluster, Proto.Calls calls)
    {
        calls.Cluster = calls.Cluster is "" ? cluster["a"].Settings.Cluster : calls.Cluster;
        calls.MaxReplyBytes = uint.MaxValue;
        calls.Lineage = FormationFormat.ToProto(cluster["a"].Logs.Membership.State.InForce?.Configuration.Lineage ?? default(Lineage));
        inbox.Send(Receptionist(cluster), new Calls(calls));
    }

    private static ActorRefWithCell Receptionist(SimulatedCluster cluster) =>
        UserActors.Find(cluster.System("a"), CallContract.Receptionist);

    private static Task<Dictionary<ulong, Proto.Reply>> AskAsync(SimulatedCluster cluster, params Proto.Call[] calls) =>
        AskAsync(cluster, 7, calls);

    private static async Task<Dictionary<ulong, Proto.Reply>> AskAsync(SimulatedCluster cluster, ulong caller, params Proto.Call[] calls)
    {
        using var inbox = Inbox.Create(cluster.System("a"));
        Send(inbox, cluster, new() { Caller = caller, Items = { calls } });
        var replies = new Dictionary<ulong, Proto.Reply>();
        while (replies.Count < calls.Length)
        {
            var message = ((Replies)await inbox.ReceiveAsync(TimeSpan.FromSeconds(30))).Content;
            Assert.Equal(caller, message.Caller);
            foreach (var reply in message.Items)
                replies.Add(reply.Id, reply);
        }
        return replies;
    }
}
