using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests.Clients;

/// <summary>No reply is lost for its size, and no watch takes the room of a call.</summary>
public sealed class ClientRoomSpec
{
    private const string SmallFrame = "akka.remote.dot-netty.tcp.maximum-frame-size = 1100000b";
    private const string LargeFrame = "akka.remote.dot-netty.tcp.maximum-frame-size = 2097152b";

    [Theory]
    [InlineData(SmallFrame, LargeFrame, true)]
    [InlineData(LargeFrame, SmallFrame, true)]
    [InlineData(LargeFrame, LargeFrame, false)]
    public Task A_reply_beyond_the_frame_of_either_end_becomes_an_error_or_a_reset(string member, string client, bool isTooLarge) =>
        VirtualTime.RunAsync(async () =>
        {
            const int Length = 1_500_000;
            await using var cluster = await SimulatedCluster.StartAsync(1, member, PaxosSetup.Empty.WithMachine("echo", () => new Echo()));
            var echo = cluster.StartApp(more: client).StateMachine<int, string>("echo");
            await using var news = echo.WatchAsync("news").GetAsyncEnumerator();
            Assert.True(await news.MoveNextAsync());

            var (result, answer) = (await FailureOf(echo.ApplyAsync(Length)), await FailureOf(echo.QueryAsync(Length)));
            var thrown = await FailureOf(echo.ApplyAsync(-2 * Length));
            await echo.ApplyAsync(1);

            Assert.True(isTooLarge ? (result, answer) is (OutcomeUnknownException, ArgumentException) : (result, answer) is (null, null));
            Assert.All(new[] { result, answer }.OfType<Exception>(), each => Assert.Contains("maximum-frame-size", each.Message));
            Assert.IsType<CommandFailedException>(thrown);
            Assert.True(await news.MoveNextAsync());
            Assert.Equal(isTooLarge, news.Current.IsReset);
            Assert.True(await news.MoveNextAsync());
            Assert.Equal("x", news.Current.Notification);

            static Task<Exception?> FailureOf(Task call) => Record.ExceptionAsync(() => call);
        });

    [Theory]
    [Trait("Tier", "ci")]
    [InlineData("app")]
    [InlineData("a")]
    public Task Watches_that_begin_or_move_leave_room_for_reads(string caller) => VirtualTime.RunAsync(async () =>
    {
        const int Watches = 2500;
        await using var cluster = await SimulatedCluster.StartAsync(
            settings: "paxos.election.spread-leaders = off\npaxos.log.max-in-flight = 200\npaxos.client.max-in-flight = 10");
        IPaxos paxos = caller == "app" ? cluster.StartApp() : cluster["a"];
        await paxos.ReadyAsync();
        using var ending = new CancellationTokenSource();
        var (resets, deletions) = (0, 0);
        await paxos.Register<int>("keys/1").WriteAsync(1);
        var following = Task.WhenAll(Enumerable.Range(0, Watches).Select(_ => FollowAsync()));
        await ReadUntilAsync(() => resets == Watches);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(5));

        var leader = await cluster.LeaderAsync();
        await cluster[leader].Members.TransferLeadershipAsync(cluster.Others(leader)[0]);
        var end = VirtualTime.Elapsed + TimeSpan.FromSeconds(3);
        await ReadUntilAsync(() => VirtualTime.Elapsed > end);
        await paxos.Registers.DeleteAsync("keys/1");

        await ReadUntilAsync(() => deletions == Watches);
        Assert.Equal(Watches, resets);
        await ending.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => following);

        async Task FollowAsync()
        {
            await foreach (var change in paxos.Registers.WatchAsync("keys/1", isPrefix: false, ct: ending.Token))
            {
                resets += change.Kind == RegisterEventKind.Reset ? 1 : 0;
                deletions += change.Kind == RegisterEventKind.Delete ? 1 : 0;
            }
        }

        async Task ReadUntilAsync(Func<bool> isDone)
        {
            for (var reads = 0; !isDone(); reads++)
            {
                Assert.InRange(reads, 0, 2000);
                await paxos.Registers.ReadAsync("other");
                await VirtualTime.DelayAsync(TimeSpan.FromMilliseconds(10));
            }
        }
    });

    // The command is a length. A negative one is that of an exception's message.
    private sealed class Echo() : StateMachine<int, int, string>(0)
    {
        public override string Apply(int length, in Context context)
        {
            var text = length < 0 ? throw new InvalidOperationException(new string('x', -length)) : new string('x', length);
            Notify("news", text);
            return text;
        }

        public override string Query(int length) => new('x', length);
    }
}
