using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Messaging;
using Paxos.Coordination.Messaging;
using static Paxos.Coordination.Tests.GatewayApp;

namespace Paxos.Coordination.Tests;

/// <summary>An Ask for a lock, a leadership or a key returns the grant, or throws and leaves none behind.</summary>
public sealed class AskForGrantSpec
{
    private static readonly TimeSpan Soon = TimeSpan.FromSeconds(1), Patience = TimeSpan.FromSeconds(30);

    [Theory]
    [InlineData("lock")]
    [InlineData("election")]
    [InlineData("key")]
    public Task Each_sender_gets_the_grant_also_while_it_is_held(string kind) => RunAsync("member", async app =>
    {
        var (holder, third) = (app.Cluster.CreateTestProbe(app.Process), app.Cluster.CreateTestProbe(app.Process));
        var request = RequestOf(kind, holder.Ref);

        var first = await app.Gateway.Ask<Granted>(request with { Request = 1 }, Patience);
        Assert.True(await IsTakenAsync(app, kind));
        var second = await app.Gateway.Ask<Granted>(request with { Request = 2 }, Patience);
        third.Send(app.Gateway, request with { Request = 3 });
        Granted[] grants = [first, second, await third.ExpectMsgAsync<Granted>()];

        Assert.Equal([1, 2, 3], grants.Select(grant => (int)grant.Request!));
        foreach (var grant in grants)
            Assert.Equal((first.Token, true), ((await holder.ExpectMsgAsync<Granted>()).Token, grant.IsHeld));
        await holder.ExpectNoMsgAsync(Soon);
    });

    [Theory]
    [InlineData("lock", "timeout", typeof(AskTimeoutException))]
    [InlineData("election", "cancellation", typeof(TaskCanceledException))]
    [InlineData("lock", "release", typeof(OperationCanceledException))]
    [InlineData("lock", "stop of the holder", typeof(OperationCanceledException))]
    [InlineData("election", "stop of the gateway", typeof(NotAppliedException))]
    public Task An_ask_that_ends_in_the_queue_throws_and_leaves_it(string kind, string end, Type thrown) => RunAsync("member", async app =>
    {
        var (other, holder) = (await app.PassesOnAsync(kind), app.Cluster.CreateTestProbe(app.Process));
        using var cancellation = new CancellationTokenSource();
        var ask = app.Gateway.Ask<object>(RequestOf(kind, holder.Ref), end == "timeout" ? Soon * 2 : Patience, cancellation.Token);
        await SleepAsync(1);
        Assert.False(ask.IsCompleted);

        if (end == "cancellation")
            await cancellation.CancelAsync();
        else if (end == "release")
            app.Gateway.Tell(new Release(Name, holder.Ref), ActorRefs.Nobody);
        else if (end != "timeout")
            app.System.Stop(end == "stop of the holder" ? holder.Ref : app.Gateway);

        await Assert.ThrowsAsync(thrown, () => ask);
        await other!.DisposeAsync();
        await holder.ExpectNoMsgAsync(Soon);
        Assert.False(await IsTakenAsync(app, kind));
    });

    [Theory]
    [InlineData("lock", "timeout")]
    [InlineData("election", "cancellation")]
    [InlineData("key", "timeout")]
    [InlineData("key", "other type")]
    public Task A_grant_that_just_misses_its_ask_is_given_back(string kind, string miss) => RunAsync("member", async app =>
    {
        var (holder, result) = (app.Cluster.CreateTestProbe(app.Process), new TaskCompletionSource<string>());
        var ask = new LateAsk(((ExtendedActorSystem)app.System).Provider, result, () => _ = miss switch
        {
            "timeout" => result.TrySetException(new AskTimeoutException("The grant is too late.")),
            "cancellation" => result.TrySetCanceled(),
            _ => false,
        });

        app.Gateway.Tell(RequestOf(kind, holder.Ref), ask);

        await Assert.ThrowsAnyAsync<Exception>(() => result.Task);
        await holder.ExpectNoMsgAsync(Soon);
        Assert.False(Assert.IsType<Granted>(ask.Missed).IsHeld || await IsTakenAsync(app, kind));
    });

    [Theory]
    [InlineData("tell")]
    [InlineData("ask")]
    public Task An_ask_that_times_out_leaves_another_request_of_its_holder_alone(string earlier) => RunAsync("member", async app =>
    {
        var (other, holder) = (await app.PassesOnAsync("lock"), app.Cluster.CreateTestProbe(app.Process));
        var request = RequestOf("lock", holder.Ref);
        if (earlier == "tell")
            app.Gateway.Tell(request, ActorRefs.NoSender);
        else
            _ = app.Gateway.Ask<Granted>(request, Patience);

        await Assert.ThrowsAsync<AskTimeoutException>(() => app.Gateway.Ask<Granted>(request, Soon));
        await other!.DisposeAsync();

        Assert.True((await holder.ExpectMsgAsync<Granted>()).IsHeld);
    });

    [Fact]
    public Task An_invalid_request_makes_an_ask_throw_and_tells_an_actor_why() => RunAsync("member", async app =>
    {
        var (holder, third) = (app.Cluster.CreateTestProbe(app.Process), app.Cluster.CreateTestProbe(app.Process));
        HoldRequest[] invalid = [new AcquireLock(null!, holder.Ref), new Campaign(Name, new string('x', 5000), holder.Ref)];

        foreach (var request in invalid)
        {
            await Assert.ThrowsAnyAsync<ArgumentException>(() => app.Gateway.Ask<GatewayReply>(request, Patience));
            third.Send(app.Gateway, request);
            Assert.Equal(request, (await third.ExpectMsgAsync<RequestFailed>()).Original);
        }
    });

    private static async Task<bool> IsTakenAsync(GatewayApp app, string kind) => kind switch
    {
        "lock" => (await app.Other.ListLocksAsync()).Items.Count > 0,
        "election" => await app.Other.Election(Name).GetLeaderAsync() is not null,
        _ => await app.Other.Registers.ReadAsync(Name) is not null,
    };

    /// <summary>An Ask that ends after the gateway has last looked at it, and before the grant arrives.</summary>
    private sealed class LateAsk(IActorRefProvider provider, TaskCompletionSource<string> result, Action end)
        : FutureActorRef<string>(result, provider.TempPath(), provider)
    {
        public object? Missed { get; private set; }

        protected override void TellInternal(object message, IActorRef sender)
        {
            Missed = message;
            end();
            base.TellInternal(message, sender);
        }
    }
}
