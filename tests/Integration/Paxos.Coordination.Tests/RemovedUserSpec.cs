using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Actors.Users;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Coordination.Tests;

/// <summary>Each call of a client that waits or streams ends when its user loses access, and returns nothing that is newer.</summary>
public sealed class RemovedUserSpec
{
    private const string Secret = "ann.secret";

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public Task Open_calls_end(bool isRemoved, bool hasNews) => VirtualTime.RunAsync(async () =>
    {
        var users = new UserDirectory(TimeSpan.FromHours(1), VirtualTime.Clock);
        var setup = PaxosSetup.Empty.WithMachine("bell", () => new Bell()).WithUsers(users);
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1, setup: setup);
        var (node, ann) = (cluster["a"], new User { Name = "ann", Admin = [""], TokenHash = Token.Hash(Secret) });
        await users.ChangeAsync(new UserChange(ann.Name, null, ann), default);
        var app = cluster.StartApp(more: $"paxos.client.token = {Secret}\nakka.remote.dot-netty.tcp.enable-ssl = on");
        var forADay = new LockOptions { Timeout = TimeSpan.FromDays(1) };
        IHeldLock[] held = [await node.Lock("x").AcquireAsync(), await node.Election("x").CampaignAsync("first")];
        var view = await app.Registers.OpenViewAsync<string>("x");
        Task[] calls =
        [
            app.WaitForDecisionAsync("x"),
            SecondAsync(app.Register<string>("x").WatchAsync()),
            SecondAsync(app.Register<string>("x").WatchAsync(options: new() { Consistency = Consistency.Local })),
            SecondAsync(app.StateMachine<string, string>("bell").WatchAsync("x")),
            SecondAsync(app.Election("x").ObserveAsync()),
            // With fewer permissions, a place in a queue ends only at its next renewal.
            .. isRemoved ? (Task[])[app.Lock("x", forADay).AcquireAsync(), app.Election("x", forADay).CampaignAsync("ann")] : [],
            view.Completion,
        ];
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        Assert.DoesNotContain(calls, call => call.IsCompleted);

        Assert.True(await users.ChangeAsync(new UserChange(ann.Name, ann, isRemoved ? null : ann with { Admin = ["other/"] }), default));
        if (hasNews)
        {
            await node.DecideAsync("x", "new");
            await node.Register<string>("x").WriteAsync("new");
            await node.StateMachine<string, string>("bell").ApplyAsync("x");
            foreach (var each in held)
                await each.DisposeAsync();
        }

        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(10));
        Assert.All(calls, it => Assert.Equal(NotAppliedReason.Forbidden, (it.Exception?.InnerException as NotAppliedException)?.Reason));
    });

    [Fact]
    public Task The_status_that_every_user_may_read_names_no_unreadable_key() => VirtualTime.RunAsync(async () =>
    {
        var setup = PaxosSetup.Empty.WithUsers(new UserDirectory(TimeSpan.FromHours(1), VirtualTime.Clock));
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1, setup: setup);
        await cluster["a"].Register<string>("hidden").WriteAsync("no number");
        await using var view = await cluster["a"].Registers.OpenViewAsync<int>("");

        var notice = Assert.Single(cluster["a"].Status.Notices, text => text.Contains("unreadable", StringComparison.Ordinal));
        Assert.DoesNotContain("hidden", notice, StringComparison.Ordinal);
    });

    private static async Task SecondAsync<T>(IAsyncEnumerable<T> events) => await events.Skip(1).FirstAsync();

    private sealed class Bell() : StateMachine<int, string, string>(0)
    {
        public override string Apply(string command, in Context context)
        {
            Notify(command, "rings");
            return command;
        }
    }
}
