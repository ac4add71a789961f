using System.Threading.Channels;
using Akka.Actor;
using Google.Protobuf;
using Paxos.Actors.ClientWire;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Limits;
using Paxos.Actors.Reception;
using Paxos.Actors.Tests.Remoting;
using Paxos.Actors.Users;
using Paxos.Actors.Wire;
using Paxos.Remoting.Sockets;
using Paxos.TestKit.Clusters;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Tests.Clients;

public sealed class ReceptionistBytesSpec
{
    private readonly Channel<Proto.Reply> replies = Channel.CreateUnbounded<Proto.Reply>();

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "ci")]
    public async Task Large_reads_are_refused_until_the_waiting_replies_are_sent(bool isRemote)
    {
        await using var app = new Party();
        await using var member = new Party();
        var local = (isRemote ? app : member).Start("caller", Collect);
        var caller = isRemote ? await member.System.ActorSelection($"{app.Address}/user/caller").ResolveOne(Eventually.Bound) : local;
        var memory = new SharedBuffer(100_000);
        var box = new ReplyBox(member.Start("receptionist", _ => null), caller, 7, memory.NewPart(), new PortCounts());

        box.AddRead(Result(60_000));
        box.AddRead(Result(60_000));
        box.AddRead(Result(100));
        // The result of a command, which is applied already.
        box.Add(Result(60_000));
        box.Send(isServing: true);

        Assert.Equal(60_000, (await NextAsync()).Result.Length);
        Assert.Equal(NotAppliedReason.Overloaded, ReasonOf(await NextAsync()));
        Assert.Equal(100, (await NextAsync()).Result.Length);
        Assert.Equal(60_000, (await NextAsync()).Result.Length);
        Assert.Equal(0, memory.Bytes);
    }

    [Fact]
    public async Task Large_results_of_commands_are_left_out_beyond_the_limit()
    {
        await using var member = new Party();
        var part = new SharedBuffer(100_000).NewPart();
        var box = new ReplyBox(member.Start("receptionist", _ => null), member.Start("caller", Collect), 7, part, new PortCounts());

        foreach (var bytes in (int[])[60_000, 60_000, 60_000, 100])
            box.AddResult(Result(bytes));
        box.Send(isServing: true);

        Assert.Equal(60_000, (await NextAsync()).Result.Length);
        Assert.Equal(60_000, (await NextAsync()).Result.Length);
        Assert.IsType<OutcomeUnknownException>(CallFailure.FromProto((await NextAsync()).Failed));
        Assert.Equal(100, (await NextAsync()).Result.Length);
    }

    [Fact]
    public Task Calls_of_unknown_users_are_refused_while_too_many_bytes_wait() => VirtualTime.RunAsync(async () =>
    {
        var users = new UserDirectory(TimeSpan.FromHours(1), VirtualTime.Clock);
        await using var cluster = await Simulated.StartAsync(
            "paxos.limits.nodes.max-unchecked-bytes = 50000", nodes: 1, PaxosSetup.Empty.WithUsers(users));
        var receptionist = UserActors.Find(cluster.System("a"), CallContract.Receptionist);
        using var inbox = Inbox.Create(cluster.System("a"));
        // The next read of the users waits for UserDirectory.ReadInterval.
        await users.ReadAsync(CancellationToken.None);

        Send();
        Send();
        Assert.Equal(NotAppliedReason.Overloaded, await ReceiveAsync());
        Assert.Equal(NotAppliedReason.Forbidden, await ReceiveAsync());
        Send();
        Assert.Equal(NotAppliedReason.Forbidden, await ReceiveAsync());

        void Send()
        {
            var call = new Proto.Call { Id = 1, Command = ByteString.CopyFrom(new byte[60_000]) };
            inbox.Send(receptionist, new Calls(new Proto.Calls { Caller = 7, Token = "nobody.wrong", Items = { call } }));
        }

        async Task<NotAppliedReason> ReceiveAsync() =>
            ReasonOf(Assert.Single(((Replies)await inbox.ReceiveAsync(Eventually.Bound)).Content.Items));
    });

    private static Proto.Reply Result(int bytes) => new() { Id = 1, Result = ByteString.CopyFrom(new byte[bytes]) };

    private static NotAppliedReason ReasonOf(Proto.Reply reply) =>
        Assert.IsType<NotAppliedException>(CallFailure.FromProto(reply.Failed)).Reason;

    private object? Collect(object message)
    {
        foreach (var reply in ((Replies)message).Content.Items)
            replies.Writer.TryWrite(reply);
        return null;
    }

    private Task<Proto.Reply> NextAsync() => replies.Reader.ReadAsync().AsTask().WaitAsync(Eventually.Bound);
}
