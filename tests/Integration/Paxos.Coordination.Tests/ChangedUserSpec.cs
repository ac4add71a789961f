using Akka.Actor;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Messaging;
using Paxos.Actors.Registers;
using Paxos.Actors.Users;
using Paxos.Coordination.Messaging;
using Paxos.TestKit.Clusters;

namespace Paxos.Coordination.Tests;

/// <summary>When a user gets other permissions, the calls of its clients go on if they are still permitted, and end otherwise.</summary>
public sealed class ChangedUserSpec
{
    private const string Secret = "ann.secret";

    [Fact]
    public Task The_calls_of_an_admin_go_on_with_fewer_permissions() => Only_permitted_calls_go_on(wasAdmin: true, isKept: true);

    [Theory]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    [Trait("Tier", "ci")]
    public Task Only_permitted_calls_go_on(bool wasAdmin, bool isKept) => VirtualTime.RunAsync(async () =>
    {
        var users = new UserDirectory(TimeSpan.FromHours(1), VirtualTime.Clock);
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1, setup: PaxosSetup.Empty.WithUsers(users));
        var node = cluster["a"];
        var named = new User { Name = "ann", TokenHash = Token.Hash(Secret) };
        var before = wasAdmin ? named with { Admin = [""] } : named with { Write = ["x*", "lock/", "old/"] };
        await users.ChangeAsync(new UserChange("ann", null, before), default);
        var app = cluster.StartApp(more: $"paxos.client.token = {Secret}\nakka.remote.dot-netty.tcp.enable-ssl = on");
        var session = await app.Registers.OpenSessionAsync(TimeSpan.FromSeconds(10));
        var held = await app.Lock("held").AcquireAsync();
        var taken = await node.Lock("taken").AcquireAsync();
        var queued = app.Lock("taken").AcquireAsync();
        Task<string>[] calls =
        [
            app.WaitForDecisionAsync("x"),
            NextTwoAsync(app.Registers.WatchAsync("x", isPrefix: true)),
            NextTwoAsync(app.Registers.WatchAsync("x", isPrefix: true, options: new() { Consistency = Consistency.Local })),
        ];
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        Assert.DoesNotContain(calls, call => call.IsCompleted);

        var after = isKept ? named with { Write = ["x*", "lock/"] } : named with { Read = ["other/"] };
        Assert.True(await users.ChangeAsync(new UserChange("ann", before, after), default));
        await node.Registers.WriteAsync("x1", "new"u8.ToArray());
        await VirtualTime.DelayAsync(TimeSpan.FromMinutes(1));
        await node.Registers.WriteAsync("x2", "new"u8.ToArray());
        await node.DecideAsync("x", "new");
        await taken.DisposeAsync();
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(10));

        Assert.Equal((isKept, isKept), (held.IsHeld, !session.Ended.IsCancellationRequested));
        if (isKept)
        {
            Assert.Equal(["new", "Put x1, Put x2", "Put x1, Put x2"], await Task.WhenAll(calls));
            Assert.True((await queued).IsHeld);
            return;
        }
        foreach (var call in (Task[])[.. calls, queued])
            Assert.Equal(NotAppliedReason.Forbidden, (call.Exception?.InnerException as NotAppliedException)?.Reason);
    });

    [Fact]
    public Task An_ephemeral_key_that_cannot_be_watched_is_lost_although_its_session_goes_on() => VirtualTime.RunAsync(async () =>
    {
        var users = new UserDirectory(TimeSpan.FromHours(1), VirtualTime.Clock);
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1, setup: PaxosSetup.Empty.WithUsers(users));
        var before = new User { Name = "ann", TokenHash = Token.Hash(Secret), Write = ["x*", "other/"] };
        await users.ChangeAsync(new UserChange("ann", null, before), default);
        var app = cluster.StartApp(more: $"paxos.client.token = {Secret}\nakka.remote.dot-netty.tcp.enable-ssl = on");
        var (gateway, probe) = (cluster.System("app").ActorOf(CoordinationGateway.Props(app)), cluster.CreateTestProbe("app"));
        await app.ReadyAsync();
        var session = await app.Registers.OpenSessionAsync(TimeSpan.FromSeconds(10));
        gateway.Tell(new PutEphemeral<string>("x", "up", probe.Ref), ActorRefs.Nobody);
        var grant = await probe.ExpectMsgAsync<Granted>();

        Assert.True(await users.ChangeAsync(new UserChange("ann", before, before with { Write = ["other/"] }), default));
        await cluster["a"].Registers.DeleteAsync("x");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(30));

        Assert.Equal((false, false), (grant.IsHeld, session.Ended.IsCancellationRequested));
        await probe.ExpectMsgAsync<GrantLost>();
        var failed = await probe.ExpectMsgAsync<RequestFailed>();
        Assert.Equal(NotAppliedReason.Forbidden, Assert.IsType<NotAppliedException>(failed.Cause).Reason);
    });

    // The first event is the reset with which each watch begins.
    private static async Task<string> NextTwoAsync(IAsyncEnumerable<RegisterEvent> events)
    {
        var next = await events.Where(each => each.Kind != RegisterEventKind.Progress).Skip(1).Take(2).ToListAsync();
        return string.Join(", ", next.Select(each => $"{each.Kind} {each.Key}"));
    }
}
