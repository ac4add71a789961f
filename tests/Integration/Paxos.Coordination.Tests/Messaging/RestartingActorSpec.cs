using System.Text.Json;
using Akka.Actor;
using Paxos.Actors.Messaging;
using Paxos.Actors.Registers;
using Paxos.Coordination.Messaging;
using Paxos.Protocol;
using Paxos.TestKit.Clusters;
using static Paxos.Coordination.Tests.GatewayApp;

namespace Paxos.Coordination.Tests;

/// <summary>An actor asks in PreStart, and so asks again after each restart by its supervisor.</summary>
public sealed class RestartingActorSpec
{
    private const string Warning = "keeps repeating its request";

    [Fact]
    public Task A_subscription_replaces_only_one_that_asks_for_the_same_events() => RunAsync("member", async app =>
    {
        var register = app.Other.Register<int>("key");
        var version = (await register.WriteAsync(0)).Version;
        await app.Cluster.AllAppliedAsync();
        (string Difference, Func<Subscribe<int>, GatewaySubscription> Second, int Events)[] table =
        [
            ("nothing", first => first, 1),
            ("After", first => first with { After = WatchPosition.EndOf(version) }, 1),
            ("codec", first => first with { Codec = new JsonCodec<int>(new JsonSerializerOptions()) }, 1),
            ("OnUnreadable", first => first with { OnUnreadable = _ => { } }, 1),
            ("type", first => new Subscribe<long>(first.Key, first.Subscriber), 2),
            ("key", first => first with { Key = "k", IsPrefix = true }, 2),
            ("IsPrefix", first => first with { IsPrefix = true }, 2),
            ("Consistency", first => first with { Consistency = Consistency.Local }, 2),
            ("Request", first => first with { Request = 7 }, 2),
        ];
        var events = table.ToDictionary(row => row.Difference, _ => 0);
        foreach (var (difference, second, _) in table)
        {
            var subscriber = app.Start(_ => { }, (_, message) =>
                events[difference] += message is Changed<int> { IsReset: false } or Changed<long> { IsReset: false } ? 1 : 0);
            var first = new Subscribe<int>("key", subscriber);
            app.Gateway.Tell(first, subscriber);
            app.Gateway.Tell(second(first), subscriber);
        }
        await SleepAsync(0.5);

        await register.WriteAsync(1);

        await SleepAsync(0.5);
        Assert.All(table, row => Assert.Equal(row.Events, events[row.Difference]));
    });

    [Fact]
    public Task A_leader_that_fails_at_each_grant_makes_way() =>
        An_actor_that_keeps_failing_makes_way_within_ten_seconds("election", "grant", "member");

    [Theory]
    [InlineData("lock", "grant", "member")]
    [InlineData("lock", "grant", "client")]
    [InlineData("election", "grant", "client")]
    [InlineData("election", "first value", "member")]
    [InlineData("election", "first value", "client")]
    [InlineData("election", "grant and first value", "member")]
    [InlineData("election", "read after the grant", "client")]
    [InlineData("lock", "grant, and has a timer", "member")]
    [Trait("Tier", "ci")]
    public Task An_actor_that_keeps_failing_makes_way_within_ten_seconds(string kind, string failsAt, string caller) =>
        RunAsync(caller, async app =>
        {
            var (starts, isHealthy) = (0, false);
            List<(object Message, double At)> news = [];
            var actor = app.Start(
                context =>
                {
                    starts++;
                    app.Gateway.Tell(RequestOf(kind, context.Self));
                    app.Gateway.Tell(new Subscribe<int>("key", context.Self));
                },
                (_, message) =>
                {
                    news.Add((message, VirtualTime.Elapsed.TotalSeconds));
                    if (message is Granted && failsAt.StartsWith("read"))
                        app.Gateway.Tell(new Get<int>("key"));
                    var fails = message is NotFound
                        || (message is Granted && failsAt.StartsWith("grant"))
                        || (message is Changed<int> && failsAt.EndsWith("first value"));
                    if (fails && !isHealthy)
                        throw new InvalidOperationException("The supervisor restarts this actor.");
                });
            if (failsAt.EndsWith("timer"))
                AskOnTimer(app, TimeSpan.FromSeconds(1), RequestOf(kind, actor));
            await app.Cluster.UntilAsync(() => news.Exists(each => each.Message is Granted), "the actor has its grant");
            var began = VirtualTime.Elapsed.TotalSeconds;

            var next = await app.PassesOnAsync(kind);

            var (passedAt, lostAt) = (VirtualTime.Elapsed.TotalSeconds, news.Single(each => each.Message is GrantLost).At);
            Assert.InRange(passedAt - began, 5, 10);
            Assert.InRange(passedAt - lostAt, 3, 3.5);
            Assert.DoesNotContain(news, each => each.Message is Granted { IsHeld: true });
            await SleepAsync(20);
            Assert.InRange(starts, 5, 60);
            Assert.Contains(actor.Path.ToString(), Assert.Single(app.Warnings(Warning)));

            // The actor has kept its request, and keeps its next grant if it has recovered.
            isHealthy = true;
            await SleepAsync(6);
            await next!.DisposeAsync();
            await SleepAsync(12);
            Assert.True(news.FindLast(each => each.Message is Granted).Message is Granted { IsHeld: true });
            Assert.Single(news, each => each.Message is GrantLost);
        });

    [Theory]
    [InlineData("first value", 20)]
    [InlineData("grant of its key", 20)]
    [InlineData("read", 0)]
    [Trait("Tier", "ci")]
    public Task A_leader_makes_way_if_it_fails_at_another_answer(string failsAt, int secondsBefore) => RunAsync("member", async app =>
    {
        var earlier = await app.Other.Election(Name).CampaignAsync("earlier");
        var isGranted = false;
        app.Start(
            context =>
            {
                app.Gateway.Tell(RequestOf("election", context.Self));
                app.Gateway.Tell(failsAt switch
                {
                    "first value" => new Subscribe<int>("key", context.Self),
                    "read" => new Get<int>("key"),
                    _ => RequestOf("key", context.Self, "key"),
                });
            },
            (_, message) =>
            {
                isGranted |= message is Granted { Name: Name };
                if (message is Changed<int> or NotFound or Granted { Name: "key" })
                    throw new InvalidOperationException("The supervisor restarts this actor.");
            });
        await SleepAsync(secondsBefore + 0.1);
        var (next, began) = (app.PassesOnAsync("election"), VirtualTime.Elapsed);

        await earlier.ResignAsync();
        await next;

        Assert.True(isGranted);
        Assert.InRange((VirtualTime.Elapsed - began).TotalSeconds, 3, 10);
        Assert.Single(app.Warnings(Warning));
    });

    [Theory]
    [InlineData("first value")]
    [InlineData("event after its revision")]
    [InlineData("leader")]
    [InlineData("invalid subscription")]
    [InlineData("invalid hold")]
    [InlineData("key")]
    [Trait("Tier", "ci")]
    public Task The_answers_to_a_failing_actor_come_with_growing_pauses(string failsAt) => RunAsync("member", async app =>
    {
        var version = (await app.Other.Register<int>("key").WriteAsync(0)).Version;
        await app.Other.Register<int>("key").WriteAsync(1);
        List<double> answers = [];
        var actor = app.Start(
            context => app.Gateway.Tell(failsAt switch
            {
                "event after its revision" => new Subscribe<int>("key", context.Self) { After = WatchPosition.EndOf(version) },
                "leader" => new SubscribeLeader(Name, context.Self),
                "invalid subscription" => new Subscribe<int>("/", context.Self),
                "invalid hold" => new Campaign(Name, new string('x', 5000), context.Self),
                "key" => RequestOf("key", context.Self),
                _ => new Subscribe<int>("key", context.Self),
            }),
            (_, message) =>
            {
                if (message is Subscribed)
                    return;
                Assert.IsNotType<GrantLost>(message);
                answers.Add(VirtualTime.Elapsed.TotalSeconds);
                throw new InvalidOperationException("The supervisor restarts this actor.");
            });

        await SleepAsync(20);

        Assert.Equal([0, 0, 0, 0.4, 0.8, 1.6, 3.2, 5, 5], answers.Zip(answers.Skip(1), (before, after) => Math.Round(after - before, 1)));
        Assert.Contains(actor.Path.ToString(), Assert.Single(app.Warnings(Warning)));
    });

    // The delay keeps the answers from arriving together, so that each one restarts the actor during the pauses of the others.
    [Theory]
    [InlineData(1)]
    [InlineData(20)]
    [InlineData(70)]
    [Trait("Tier", "ci")]
    public Task An_actor_that_fails_at_each_of_several_answers_does_not_spin(int delayMs) => RunAsync("client", async app =>
    {
        app.Cluster.Network.Delay<Message>(TimeSpan.FromMilliseconds(delayMs), from: app.Process);
        var starts = 0;
        app.Start(
            context =>
            {
                starts++;
                app.Gateway.Tell(RequestOf("election", context.Self));
                app.Gateway.Tell(RequestOf("key", context.Self, "key"));
                app.Gateway.Tell(new Subscribe<int>("first", context.Self));
                app.Gateway.Tell(new Subscribe<int>("second", context.Self));
            },
            (_, message) => Assert.False(message is Granted or Changed<int>));
        await SleepAsync(15);
        var before = starts;

        await SleepAsync(20);

        // Each of the four requests has one answer in five seconds.
        Assert.InRange(starts - before, 4, 4 * 5);
        Assert.Single(app.Warnings(Warning));
    });

    [Fact]
    [Trait("Tier", "ci")]
    public Task A_failing_actor_keeps_its_key_and_can_change_it_at_once() => RunAsync("client", async app =>
    {
        var actor = app.Start(
            context => app.Gateway.Tell(RequestOf("key", context.Self)),
            (_, message) => Assert.IsNotType<Granted>(message));
        await SleepAsync(0.5);
        var deletion = app.PassesOnAsync("key");
        await SleepAsync(12);
        Assert.Single(app.Warnings(Warning));

        var change = app.Other.Register<string>(Name).WatchAsync().FirstAsync(each => each.Value?.Value == "changed").AsTask();
        await SleepAsync(0.1);
        app.Gateway.Tell(new PutEphemeral<string>(Name, "changed", actor), actor);

        await SleepAsync(0.1);
        Assert.Equal((true, false), (change.IsCompletedSuccessfully, deletion.IsCompleted));
    });

    [Theory]
    [InlineData(10)]
    [InlineData(100)]
    [InlineData(240)]
    [InlineData(250)]
    [InlineData(1000)]
    [Trait("Tier", "ci")]
    public Task An_actor_that_asks_on_a_timer_loses_nothing(int periodMs) => RunAsync("member", async app =>
    {
        List<(object Message, double At)> news = [];
        var actor = app.Start(_ => { }, (_, message) => news.Add((message, VirtualTime.Elapsed.TotalSeconds)));
        var period = TimeSpan.FromMilliseconds(periodMs);
        AskOnTimer(app, period, RequestOf("lock", actor), RequestOf("key", actor), new Subscribe<int>("key", actor));
        await SleepAsync(0.5);
        var (next, grants) = (app.PassesOnAsync("lock"), news.Select(each => each.Message).OfType<Granted>());

        await SleepAsync(12.005);

        Assert.False(next.IsCompleted);
        Assert.All(grants, grant => Assert.True(grant.IsHeld));
        Assert.Empty(app.Warnings(Warning));
        // Until the gateway has recognized the timer, its first two pauses merge a few answers.
        var asked = news.Count(each => each.Message is Subscribed);
        Assert.InRange(grants.Count(grant => grant.Token > 0), asked - 1 - (1000 / periodMs), asked);
        Assert.InRange(news.Count(each => each.Message is Changed<int>), asked - 1 - (1000 / periodMs), asked);
    });

    [Fact]
    public Task An_actor_that_ends_its_request_after_each_answer_is_not_delayed() => RunAsync("member", async app =>
    {
        var (grants, values) = (0, 0);
        app.Start(
            context =>
            {
                app.Gateway.Tell(RequestOf("lock", context.Self));
                app.Gateway.Tell(new Subscribe<int>("key", context.Self));
            },
            (context, message) =>
            {
                if (message is Granted && ++grants < 20)
                {
                    app.Gateway.Tell(new Release(Name, context.Self));
                    app.Gateway.Tell(RequestOf("lock", context.Self));
                }
                if (message is Changed<int> && ++values < 20)
                {
                    app.Gateway.Tell(new Unsubscribe("key", context.Self));
                    app.Gateway.Tell(new Subscribe<int>("key", context.Self));
                }
            });

        // Less than the first pause.
        await SleepAsync(0.39);

        Assert.Equal((20, 20), (grants, values));
    });

    private static void AskOnTimer(GatewayApp app, TimeSpan period, params GatewayRequest[] requests)
    {
        foreach (var request in requests)
        {
            var actor = (request as HoldRequest)?.Holder ?? ((GatewaySubscription)request).Subscriber;
            app.System.Scheduler.ScheduleTellRepeatedly(TimeSpan.Zero, period, app.Gateway, request, actor);
        }
    }
}
