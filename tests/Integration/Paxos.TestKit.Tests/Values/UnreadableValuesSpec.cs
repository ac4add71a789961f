using Akka.Actor;
using Akka.Event;
using Paxos.Actors;
using Paxos.Actors.Messaging;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Tests.Values;

/// <summary>Watches, subscriptions and views skip an unreadable value loudly, and never let its key look deleted.</summary>
/// <remarks>"a=1" writes the key "p/a", "a=x" makes it unreadable, and "a=" deletes it. "!a" is a reported failure.</remarks>
public sealed class UnreadableValuesSpec
{
    private static readonly TimeSpan Moment = TimeSpan.FromSeconds(0.2);

    public static IEnumerable<object[]> OneKey =>
        from row in (string[][])
        [
            ["a=1", "a=x a=2", "reset a=1, !a, a=2"],
            ["a=1", "a=x a=", "reset a=1, !a, a="],
            ["a=x", "a=y a=2 a=3", "!a, !a, reset a=2, a=3"],
            ["a=x", "a= a=3", "!a, reset, a=3"],
        ]
        from way in (string[][])[["a", "watch"], ["app", "watch"], ["a", "subscription"], ["app", "subscription"]]
        select (object[])[.. way, .. row];

    public static IEnumerable<object[]> Resumed =>
        from row in (string[][])
        [
            ["a=x c=", "b=3 a=4 b=5", "!a, b=2, b=3, reset a=4 b=3, b=5"],
            ["a=x c=", "a=y a=", "!a, b=2, !a, reset b=2"],
            ["a=x b=x c=", "a=4 b=", "!a, !b, a=4, reset a=4"],
            ["a=7 c=", "a=x b=3", "reset a=7 b=2, !a, b=3"],
        ]
        from process in (string[])["a", "app"]
        from way in (string[])["prefix", "batches"]
        select (object[])[process, way, .. row];

    [Theory]
    [MemberData(nameof(OneKey))]
    public Task A_skipped_put_is_no_reset_and_a_skipped_reset_is_owed(
        string process, string way, string before, string after, string seen) =>
        RunAsync(process, async app =>
        {
            await app.WriteAsync(before);
            var consumer = app.Follow(way, "p/a");
            await app.WriteAsync(after);

            Assert.Equal(seen, consumer.Seen);
            Assert.Equal(seen.Count(each => each == '!'), app.Errors.Count);
            Assert.All(consumer.Failures, failure => Assert.Single(
                app.Errors, line => line.Contains($"'p/a' is unreadable at version {failure.Version}.", StringComparison.Ordinal)));
            Assert.Empty(app.Notices);
        });

    [Theory]
    [MemberData(nameof(Resumed))]
    public Task A_resumed_subscription_gets_its_reset_when_that_can_be_whole(
        string process, string way, string missed, string later, string seen) =>
        RunAsync(process, async app =>
        {
            var start = await app.WriteAsync("a=1 b=2 c=3");
            await app.WriteAsync($"{missed} z=1 z=");
            var consumer = app.Follow(way, "p/", WatchPosition.EndOf(start));
            await app.WriteAsync(later);

            Assert.Equal(seen, consumer.Seen);
        }, "paxos.log.watch-history-events = 1");

    [Theory]
    [InlineData("a")]
    [InlineData("app")]
    public Task A_subscriber_that_stores_a_position_before_its_reset_still_gets_the_reset(string process) => RunAsync(process, async app =>
    {
        var start = await app.WriteAsync("a=1 b=2 c=3");
        await app.WriteAsync("a=x c= z=1 z=");
        var first = app.Follow("prefix", "p/", WatchPosition.EndOf(start));
        await app.WriteAsync("b=3");
        var stored = first.Positions.ToList();
        Assert.Equal("!a, b=2, b=3", first.Seen);
        await app.WriteAsync("a=4");

        foreach (var position in stored)
            Assert.Equal("reset a=4 b=3", await app.ResumeAsync(position));
        Assert.Equal("", await app.ResumeAsync(first.Positions[^1]));
    }, "paxos.log.watch-history-events = 1");

    [Theory]
    [InlineData("a")]
    [InlineData("app")]
    public Task Each_change_of_a_message_has_a_position_that_loses_and_repeats_nothing(string process) => RunAsync(process, async app =>
    {
        await app.WriteAsync("a=0 b=0");
        var first = app.Follow("prefix", "p/");
        await VirtualTime.DelayAsync(Moment);
        await app.WriteTogetherAsync([("a", "1"), ("b", "x"), ("c", "3"), ("d", "x")]);
        Assert.Equal("reset a=0 b=0, !b, !d, a=1 c=3", first.Seen);

        List<string> resumed = [];
        foreach (var position in first.Positions)
            resumed.Add(await app.ResumeAsync(position));
        Assert.Equal(["!b, !d, a=1 c=3", "!b, !d, a=1 c=3", "!b, !d, c=3", ""], resumed);
    });

    [Theory]
    [InlineData("a")]
    [InlineData("app")]
    public Task A_typed_range_throws_for_an_unreadable_key_or_skips_it_on_request(string process) => RunAsync(process, async app =>
    {
        var revision = await app.WriteAsync("c=3 b=x a=1 d=4");

        var failure = await Assert.ThrowsAsync<FormatException>(() => app.Paxos.Registers.RangeAsync<int>("p/"));
        var first = await app.Paxos.Registers.RangeAsync<int>("p/", limit: 2, skipUnreadable: true);
        var rest = await app.Paxos.Registers.RangeAsync<int>("p/", first.Next);

        Assert.Equal(["p/a=1", "p/c=3", "p/d=4"], first.Items.Concat(rest.Items).Select(each => $"{each.Key}={each.Value.Value}"));
        Assert.Equal((revision, revision, null), (rest.Revision, rest.Items["p/d"].Version, rest.Next));
        Assert.Contains("'p/b'", failure.Message, StringComparison.Ordinal);
        Assert.IsType<FormatException>(first.Unreadable["p/b"]);
        Assert.Empty(rest.Unreadable);
        Assert.Contains("'p/b' is unreadable", Assert.Single(app.Errors), StringComparison.Ordinal);
    });

    [Fact]
    public Task A_reset_has_the_last_good_value_of_an_unreadable_key() => RunAsync("app", async app =>
    {
        await app.WriteAsync("a=1 b=2 c=3 d=x");
        var consumer = app.Follow("prefix", "p/");
        await using var view = await app.Paxos.Registers.OpenViewAsync<int>("p/");
        await app.WriteAsync("a=x");
        Assert.Equal(1, view.Current.Items["p/a"].Value);
        await app.Cluster.CrashAsync("a");
        app.Cluster.Pause("app");
        await app.Cluster.Start("a").ReadyAsync();
        var last = await app.WriteAsync("b=x c= e=5");
        app.Cluster.Resume("app");

        var state = await view.WaitUntilAsync(state => state.Revision >= last);
        await app.Cluster.UntilAsync(() => consumer.Seen.Contains("e=5", StringComparison.Ordinal), "the subscriber has caught up");
        Assert.Equal("!d, reset a=1 b=2 c=3, !a, !a, !b, !d, reset a=1 b=2 e=5", consumer.Seen);
        Assert.Equal(["p/a=1", "p/b=2", "p/e=5"], state.Items.Select(each => $"{each.Key}={each.Value.Value}"));
        Assert.Equal(["p/a", "p/b", "p/d"], state.Unreadable.Keys.Order(StringComparer.Ordinal));
        Assert.Equal(3, app.Errors.Count);
    }, "paxos.log.watch-history-events = 1");

    [Theory]
    [InlineData(true, "a=2")]
    [InlineData(true, "a=")]
    [InlineData(false, "a=2")]
    [InlineData(false, "a=")]
    public Task The_notice_lasts_until_the_key_is_readable_or_gone(bool isWatched, string remedy) => RunAsync("a", async app =>
    {
        var version = await app.WriteAsync("a=\"secret\"");
        await using var view = await app.Paxos.Registers.OpenViewAsync<int>("p/");
        // A watch of another type reads each value, which says nothing about the first type.
        await using var texts = await app.Paxos.Registers.OpenViewAsync<string>("p/");
        Assert.Contains($"'p/a' is unreadable at version {version}.", Assert.Single(app.Notices), StringComparison.Ordinal);
        if (!isWatched)
            await view.DisposeAsync();
        version = await app.WriteAsync("a=secret");
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(3));
        Assert.Contains($"version {version}.", Assert.Single(app.Notices), StringComparison.Ordinal);
        Assert.DoesNotContain("secret", app.Notices[0], StringComparison.Ordinal);

        await app.WriteAsync(remedy);
        await app.Cluster.UntilAsync(() => app.Notices.Count == 0, "the notice has ended");
    });

    [Fact]
    public Task Many_watchers_of_many_unreadable_keys_do_not_flood_the_log() => RunAsync("a", async app =>
    {
        var consumers = Enumerable.Range(0, 10).Select(_ => app.Follow("prefix", "p/")).ToList();
        await app.WriteTogetherAsync(Enumerable.Range(100, 50).Select(number => ($"{number}", "x")));

        Assert.All(consumers, consumer => Assert.Equal(50, consumer.Failures.Count));
        Assert.Equal(20, app.Errors.Count);
        Assert.Contains("of 50 keys", Assert.Single(app.Notices), StringComparison.Ordinal);
        await VirtualTime.DelayAsync(TimeSpan.FromMinutes(1));
        Assert.Contains("30 more values", Assert.Single(app.Errors.Skip(20)), StringComparison.Ordinal);
        await app.WriteAsync("a=x");
        Assert.Contains("'p/a'", app.Errors[^1], StringComparison.Ordinal);
    });

    [Theory]
    [InlineData("a", 30, 1)]
    [InlineData("app", 30, 1)]
    [InlineData("a", 125, 2)]
    public Task The_log_names_each_key_whose_error_was_over_the_limit(string process, int keys, int minutes) =>
        RunAsync(process, async app =>
        {
            var names = Enumerable.Range(100, keys).Select(number => $"{number}").ToList();
            await using var view = await app.Paxos.Registers.OpenViewAsync<int>("p/");
            foreach (var some in names.Chunk(50))
                await app.WriteTogetherAsync(some.Select(name => (name, "x")));
            Assert.Equal(20, app.Errors.Count);

            await VirtualTime.DelayAsync(TimeSpan.FromMinutes(minutes));
            var errors = app.Errors;
            Assert.Equal(20 + minutes, errors.Count);
            Assert.All(names, name => Assert.Single(errors, line => line.Contains($"'p/{name}' is unreadable", StringComparison.Ordinal)));
        });

    [Fact]
    public Task The_exception_of_a_callback_ends_only_its_own_watch_and_reaches_the_caller() => RunAsync("a", async app =>
    {
        await app.WriteAsync("a=x");
        var (thrown, probe, other) = (new TimeoutException(), app.Cluster.CreateTestProbe("a"), app.Follow("subscription", "p/a"));
        var changes = app.Paxos.Register<int>("p/a").WatchAsync(options: new() { OnUnreadable = _ => throw thrown });
        Assert.Same(thrown, await Assert.ThrowsAsync<TimeoutException>(async () => await changes.FirstAsync()));

        app.Gateway.Tell(new Subscribe<int>("p/a", probe.Ref) { OnUnreadable = _ => throw thrown }, ActorRefs.Nobody);
        Assert.Same(thrown, (await probe.ExpectMsgAsync<RequestFailed>()).Cause);
        await app.WriteAsync("a=1");
        await probe.ExpectNoMsgAsync(Moment);
        Assert.Equal("!a, reset a=1", other.Seen);
    });

    [Theory]
    [InlineData("a")]
    [InlineData("app")]
    public Task An_unreadable_notification_is_skipped_in_order(string process) => RunAsync(process, async app =>
    {
        var probe = app.Cluster.CreateTestProbe(process);
        app.Gateway.Tell(new Subscribe<int, int>("echo", "topic", probe.Ref) { OnUnreadable = probe.Ref.Tell }, ActorRefs.Nobody);
        Assert.True((await probe.ExpectMsgAsync<MachineChanged<int>>()).Event.IsReset);
        var echo = app.Cluster["a"].StateMachine<int, int>("echo");

        await echo.ApplyAsync(-1);
        var failure = await probe.ExpectMsgAsync<UnreadableValue>();
        await VirtualTime.DelayAsync(Moment);
        Assert.Contains($"'topic' is unreadable at index {failure.Version}.", Assert.Single(app.Errors), StringComparison.Ordinal);
        Assert.Equal(process == "a" ? 1 : 0, app.Notices.Count);
        await echo.ApplyAsync(2);

        Assert.True((await probe.ExpectMsgAsync<MachineChanged<int>>()).Event is { IsReset: false, Notification: 2 });
        Assert.Empty(app.Notices);
    });

    private static Task RunAsync(string process, Func<App, Task> test, string settings = "") => VirtualTime.RunAsync(async () =>
    {
        var setup = PaxosSetup.Empty.WithMachine("echo", () => new Echo(), results: new NoNegatives());
        await using var cluster = await SimulatedCluster.StartAsync(nodes: 1, settings: settings, setup: setup);
        IPaxos paxos = process == "app" ? cluster.StartApp() : cluster[process];
        await paxos.ReadyAsync();
        await test(new App(cluster, process, paxos, cluster.System(process).ActorOf(PaxosGateway.Props(paxos))));
    });

    private sealed record App(SimulatedCluster Cluster, string Process, IPaxos Paxos, IActorRef Gateway)
    {
        public List<string> Errors => [.. Cluster.LogOf(Process).OfType<Error>().Select(line => $"{line.Message}")];

        public IReadOnlyList<string> Notices =>
            [.. Cluster["a"].Status.Notices.Where(text => text.StartsWith("Watch", StringComparison.Ordinal))];

        /// <summary>Lets the consumers catch up around each write, and returns the last revision.</summary>
        public async Task<ulong> WriteAsync(string steps)
        {
            var store = Cluster["a"].Registers;
            foreach (var step in steps.Split(' ').Select(step => step.Split('=')))
            {
                await VirtualTime.DelayAsync(Moment);
                var register = store.Register<string>($"p/{step[0]}");
                await (step[1] == "" ? register.DeleteAsync() : (Task)register.WriteAsync(step[1]));
            }
            await VirtualTime.DelayAsync(Moment);
            return (await store.RangeAsync("p/", limit: 1)).Revision;
        }

        public async Task WriteTogetherAsync(IEnumerable<(string Key, string Text)> values)
        {
            await Cluster["a"].Registers.TransactAsync(new()
            {
                Then = [.. values.Select(each => RegisterStep.Put($"p/{each.Key}", System.Text.Encoding.UTF8.GetBytes(each.Text)))],
            });
            await VirtualTime.DelayAsync(Moment);
        }

        public Consumer Follow(string way, string key, WatchPosition? after = null)
        {
            var consumer = new Consumer();
            if (way == "watch")
            {
                _ = consumer.WatchAsync(Paxos.Register<int>(key));
                return consumer;
            }
            if (way == "batches")
            {
                _ = consumer.WatchAsync(Paxos.Registers, key, after);
                return consumer;
            }
            var actor = Cluster.System(Process).ActorOf(Props.Create(() => new Subscriber(consumer)));
            Gateway.Tell(new Subscribe<int>(key, actor) { IsPrefix = way == "prefix", After = after, OnUnreadable = actor.Tell }, actor);
            return consumer;
        }

        public async Task<string> ResumeAsync(WatchPosition position)
        {
            var consumer = Follow("prefix", "p/", position);
            await VirtualTime.DelayAsync(Moment);
            return consumer.Seen;
        }
    }

    private sealed class Consumer
    {
        private readonly List<string> lines = [];

        public string Seen => string.Join(", ", lines);

        public List<UnreadableValue> Failures { get; } = [];

        public List<WatchPosition> Positions { get; } = [];

        public async Task WatchAsync(IRegister<int> register)
        {
            try
            {
                await foreach (var change in register.WatchAsync(options: new() { OnUnreadable = Add }))
                    Add(change.IsReset, change is { IsReset: true, Value: null } ? [] : [change]);
            }
            catch (Actors.Exceptions.NotAppliedException)
            {
                lines.Add("ended");
            }
        }

        public async Task WatchAsync(IRegisterStore store, string prefix, WatchPosition? after)
        {
            try
            {
                await foreach (var batch in store.WatchBatchesAsync<int>(prefix, isPrefix: true, after, new() { OnUnreadable = Add }))
                    Add(batch.IsReset, batch.Changes);
            }
            catch (Actors.Exceptions.NotAppliedException)
            {
                lines.Add("ended");
            }
        }

        public void Add(UnreadableValue failure)
        {
            Failures.Add(failure);
            lines.Add($"!{failure.Key[2..]}");
        }

        public void Add(bool isReset, IReadOnlyList<Change<int>> changes)
        {
            Positions.AddRange(changes.Select(change => change.Position));
            var words = changes.Select(change => $"{change.Key[2..]}={change.Value?.Value}");
            lines.Add(string.Join(' ', isReset ? words.Prepend("reset") : words));
        }
    }

    private sealed class Subscriber : ReceiveActor
    {
        public Subscriber(Consumer consumer)
        {
            Receive<Subscribed>(_ => { });
            Receive<UnreadableValue>(consumer.Add);
            Receive<Changed<int>>(changed => consumer.Add(changed.IsReset, changed.Changes));
        }
    }

    private sealed class Echo() : StateMachine<int, int, int>(0)
    {
        public override int Apply(int command, in Context context)
        {
            Notify("topic", command);
            return 0;
        }
    }

    private sealed class NoNegatives : ICodec<int>
    {
        public ReadOnlyMemory<byte> Encode(int value) => BitConverter.GetBytes(value);

        public int Decode(ReadOnlyMemory<byte> bytes) =>
            BitConverter.ToInt32(bytes.Span) is >= 0 and var value ? value : throw new ArgumentException("The number is negative.");
    }
}
