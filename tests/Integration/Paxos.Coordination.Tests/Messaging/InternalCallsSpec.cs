using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Coordination.Messaging;
using static Paxos.Coordination.Tests.GatewayApp;

namespace Paxos.Coordination.Tests;

/// <summary>The watches and renewals that the library needs for keys and locks do not use up the calls of a client.</summary>
public sealed class InternalCallsSpec
{
    private const int Limit = 40, Holds = 50;

    private static readonly string Settings = $"paxos.client.max-in-flight = {Limit}";

    [Fact]
    public Task An_app_with_many_keys_has_all_its_calls() => RunAsync("client", app => HoldManyAsync(app, "key"), Settings);

    [Fact]
    [Trait("Tier", "ci")]
    public Task An_app_that_waits_for_many_locks_has_all_its_calls() => RunAsync("client", async app =>
    {
        await Task.WhenAll(Enumerable.Range(0, Holds).Select(number => app.Other.Lock($"name/{number}").AcquireAsync()));

        await HoldManyAsync(app, "lock");

        Assert.Equal(Holds, (await app.Other.ListLocksAsync()).Items.Sum(each => each.Waiters.Count));
    }, Settings);

    [Fact]
    [Trait("Tier", "ci")]
    public Task Keys_that_return_after_an_outage_leave_room_for_the_calls_of_the_app() => RunAsync("client", async app =>
    {
        var news = await HoldManyAsync(app, "key");
        await app.Other.Registers.DeleteAsync("name/0");
        await app.Cluster.UntilAsync(() => news.Count(each => each is Granted) == Holds + 1, "the deleted key is back");
        app.Cluster.Network.Isolate(app.Process);
        await SleepAsync(20);
        Assert.Equal(Holds + 1, news.Count(each => each is GrantLost));

        var read = app.Paxos.Registers.ReadAsync("color");
        app.Cluster.Network.Heal();

        Assert.Null(await read);
        await app.Cluster.UntilAsync(() => news.Count(each => each is Granted { IsHeld: true }) == Holds, "all keys are back");
    }, Settings);

    [Fact]
    [Trait("Tier", "ci")]
    public Task Keys_stay_if_more_of_them_change_at_once_than_the_limit_permits() => RunAsync("client", async app =>
    {
        List<object> news = [];
        var holder = app.Start(_ => { }, (_, message) => news.Add(message));
        foreach (var value in (string[])["old", "new"])
        {
            for (var number = 0; number < Holds; number++)
                app.Gateway.Tell(new PutEphemeral<string>($"name/{number}", value, holder), holder);
            await SleepAsync(1);
        }

        var keys = (await app.Other.Registers.RangeAsync("name/")).Items;
        Assert.Equal(Holds, keys.Count(key => key.Value.Span.SequenceEqual("new"u8)));
        Assert.DoesNotContain(news, each => each is GrantLost);
    }, Settings);

    private static async Task<List<object>> HoldManyAsync(GatewayApp app, string kind)
    {
        List<object> news = [];
        for (var number = 0; number < Holds; number++)
        {
            var name = $"name/{number}";
            app.Start(context => app.Gateway.Tell(RequestOf(kind, context.Self, name)), (_, message) => news.Add(message));
        }
        await SleepAsync(1);
        Assert.Equal(kind == "key" ? Holds : 0, news.Count(each => each is Granted));

        var reads = Enumerable.Range(0, Limit + 1).Select(_ => app.Paxos.Registers.ReadAsync("color")).ToList();

        await Task.WhenAll(reads[..Limit]);
        Assert.Equal(NotAppliedReason.Overloaded, (await Assert.ThrowsAsync<NotAppliedException>(() => reads[Limit])).Reason);
        return news;
    }
}
