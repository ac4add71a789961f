using System.Text;
using Akka.Actor;
using Akka.Configuration;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Actors.StateMachines;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

[Trait("Tier", "ci")]
public sealed class ClientSpec
{
    private static readonly byte[] Blue = "blue"u8.ToArray();
    private static readonly byte[] Red = "red"u8.ToArray();

    [Fact]
    public Task An_app_writes_reads_and_decides() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var client = cluster.StartApp();

        var written = await client.Registers.WriteAsync("lamp", Blue);
        Assert.True(written is { Happened: true, Created: true });
        var read = await client.Registers.ReadAsync("lamp");
        Assert.Equal((written.Version, "blue"), (read!.Version, Text(read.Value)));
        Assert.Null(await client.Registers.ReadAsync("nothing"));
        await cluster.AllAppliedAsync();
        Assert.Equal(written.Version, (await client.Registers.ReadAsync("lamp", Consistency.Local))!.Version);

        var lost = await client.Registers.WriteAsync("lamp", Red, Condition.Absent);
        Assert.True(lost is { Happened: false } && lost.Version == written.Version);
        Assert.True((await client.Registers.WriteAsync("lamp", Red, new Condition(written.Version))).Happened);

        var first = await client.Registers.WriteAsync("keyed", Blue, idempotencyKey: "k1");
        Assert.Equal(first, await client.Registers.WriteAsync("keyed", Blue, idempotencyKey: "k1"));
        await Assert.ThrowsAsync<KeyConflictException>(() => client.Registers.WriteAsync("keyed", Red, idempotencyKey: "k1"));

        var page = await client.Registers.RangeAsync("", limit: 1);
        Assert.Equal(["keyed"], page.Items.Select(item => item.Key));
        Assert.Equal(["lamp"], (await client.Registers.RangeAsync("", page.Next)).Items.Select(item => item.Key));

        Assert.True((await client.Registers.DeleteAsync("keyed")).Happened);
        Assert.False((await client.Registers.DeleteAsync("keyed")).Happened);

        var register = client.Register<string>("typed");
        var typed = await register.WriteAsync("ü");
        Assert.Equal(typed, await register.ReadAsync());

        Assert.Null(await client.ReadDecisionAsync("color"));
        Assert.Equal("blue", await client.DecideAsync("color", "blue"));
        Assert.Equal("blue", await client.DecideAsync("color", "red"));
        Assert.Equal("blue", await client.ReadDecisionAsync("color"));
    });

    [Fact]
    public Task An_app_calls_a_state_machine_of_the_members() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(setup: PaxosSetup.Empty.WithMachine("sum", () => new Sum()));
        var paxos = cluster.StartApp(setup: PaxosSetup.Empty);
        var sum = SumOf(paxos);
        await using var events = sum.WatchAsync("", isPrefix: true).GetAsyncEnumerator();
        Assert.True(await events.MoveNextAsync());
        Assert.True(events.Current.IsReset);

        Assert.Equal(3, await sum.ApplyAsync(3));
        Assert.Equal(8, await sum.ApplyAsync(5, "five"));
        Assert.Equal(8, await sum.ApplyAsync(5, "five"));
        Assert.Equal(80, await sum.QueryAsync(10));
        Assert.True(await events.MoveNextAsync());
        Assert.Equal(("odd", 3), (events.Current.Topic, events.Current.Notification));
        Assert.True(await events.MoveNextAsync());
        Assert.Equal(("even", 8), (events.Current.Topic, events.Current.Notification));

        // The members check what the app does not.
        Assert.Equal("Nothing is added.", (await Assert.ThrowsAsync<ArgumentException>(() => sum.ApplyAsync(0))).Message);
        Assert.Equal("0 is no question.", (await Assert.ThrowsAsync<CommandFailedException>(() => sum.QueryAsync(0))).Message);
        await Assert.ThrowsAsync<ArgumentException>(() => paxos.StateMachine<string, int>("sum").ApplyAsync("three"));
        await Assert.ThrowsAsync<ArgumentException>(() => paxos.StateMachine<int, int>("product").ApplyAsync(3));
        Assert.Throws<ArgumentException>(() => paxos.StateMachine<int, int>("no name"));
        Assert.Equal(8, await SumOf(cluster["a"]).QueryAsync(1));
    });

    private static IStateMachineClient<int, int> SumOf(IPaxos paxos) => paxos.StateMachine<int, int>("sum");

    [Fact]
    public Task A_read_reports_the_remaining_time_to_live() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var registers = cluster.StartApp().Registers;
        var ttl = TimeSpan.FromHours(1);
        await registers.WriteAsync("lease", Blue, ttl: ttl);
        await registers.WriteAsync("permanent", Blue);

        var first = (await registers.ReadAsync("lease"))!.Ttl!.Value;
        Assert.InRange(first, ttl - TimeSpan.FromSeconds(1), ttl);
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(10));
        Assert.Equal(10, (first - (await registers.ReadAsync("lease"))!.Ttl!.Value).TotalSeconds, precision: 1);
        Assert.Null((await registers.ReadAsync("permanent"))!.Ttl);
        Assert.Equal([true, false], (await registers.RangeAsync("")).Items.Select(item => item.Ttl is not null));
    });

    [Fact]
    public Task What_is_no_call_is_an_argument_exception() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var client = cluster.StartApp();
        var registers = client.Registers;
        await Assert.ThrowsAsync<ArgumentException>(() => registers.ReadAsync("a//b"));
        await Assert.ThrowsAsync<ArgumentException>(() => registers.WriteAsync("", Blue));
        await Assert.ThrowsAsync<ArgumentException>(() => registers.WriteAsync("big", new byte[IRegisterStore.MaxValueBytes + 1]));
        await Assert.ThrowsAsync<ArgumentException>(() => registers.WriteAsync("lamp", Blue, ttl: TimeSpan.Zero));
        await Assert.ThrowsAsync<ArgumentException>(() => registers.WriteAsync("lamp", Blue, idempotencyKey: new string('k', 129)));
        await Assert.ThrowsAsync<ArgumentException>(() => registers.RangeAsync("", limit: 0));
        await Assert.ThrowsAsync<ArgumentException>(() => client.DecideAsync("", "blue"));
        await Assert.ThrowsAsync<ArgumentException>(() => client.DecideAsync("color", ""));
        await Assert.ThrowsAsync<ArgumentException>(() => client.ReadDecisionAsync("a/../b"));
    });

    [Fact]
    public async Task The_largest_values_and_pages_fit_into_a_frame()
    {
        await using var cluster = new OnSockets();
        var registers = (await cluster.StartAsync("a")).Registers;
        await using var changes = registers.WatchAsync("", isPrefix: true, after: WatchPosition.EndOf(0)).GetAsyncEnumerator();
        var large = new byte[IRegisterStore.MaxValueBytes];
        await registers.WriteAsync("small", Blue);
        await registers.WriteAsync("large", large);
        Assert.Equal(large.Length, (await registers.ReadAsync("large"))!.Value.Length);
        Assert.Equal(["small", "large"], (await TakeAsync(changes, 2)).Select(change => change.Key));

        // Long keys count too: 1 MiB of values and half as much of keys.
        var keys = Enumerable.Range(0, 1000).Select(i => $"long/{i:0000}/" + new string('k', 490)).ToList();
        await Task.WhenAll(keys.Select(key => registers.WriteAsync(key, new byte[1000])));
        var read = new List<string>();
        string? next = null;
        do
        {
            var page = await registers.RangeAsync("long/", next, limit: 1000);
            read.AddRange(page.Items.Select(item => item.Key));
            next = page.Next;
        }
        while (next is not null);
        Assert.Equal(keys, read);
    }

    [Fact]
    public Task Calls_go_to_the_leader_and_the_end_of_a_follower_costs_none() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(SpyingSerializer.Settings);
        var registers = cluster.StartApp().Registers;
        var leader = await cluster.LeaderAsync();
        var others = cluster.Others(leader);
        await Eventually.HoldsAsync(
            async () =>
            {
                var before = Got(cluster, leader);
                await registers.WriteAsync("lamp", Blue);
                return Got(cluster, leader) > before;
            },
            () => "the leader got no call");
        var (atLeader, elsewhere) = (Got(cluster, leader), others.Sum(id => Got(cluster, id)));
        for (var i = 0; i < 20; i++)
            await registers.WriteAsync("lamp", Blue);
        Assert.Equal((atLeader + 20, elsewhere), (Got(cluster, leader), others.Sum(id => Got(cluster, id))));

        var ending = cluster.CrashAsync(others[0]);
        for (var i = 0; i < 50; i++)
            Assert.True((await registers.WriteAsync("lamp", Red)).Happened);
        await ending;
        Assert.True((await registers.WriteAsync("lamp", Blue)).Happened);
    });

    [Fact]
    public async Task When_the_leaders_process_ends_what_may_be_asked_twice_succeeds()
    {
        await using var cluster = new OnSockets();
        var client = await cluster.StartAsync("a", "b", "c");
        var registers = client.Registers;
        await registers.WriteAsync("first", Blue);
        var before = await cluster.LeaderAsync();
        // Some of these calls are answered before the leader's process ends, and some are not.
        var reads = Enumerable.Range(0, 50).Select(_ => registers.ReadAsync("first")).ToList();
        var keyed = Enumerable.Range(0, 50).Select(i => registers.WriteAsync($"keyed/{i:00}", Blue, Condition.Absent, idempotencyKey: $"key{i}")).ToList();
        var unkeyed = Enumerable.Range(0, 50).Select(i => TryWriteAsync(registers, $"unkeyed/{i:00}")).ToList();
        await cluster.StopAsync(before);
        Assert.All(await Task.WhenAll(reads), read => Assert.Equal("blue", Text(read!.Value)));
        // No call is refused because its own first copy was applied.
        Assert.All(await Task.WhenAll(keyed), written => Assert.True(written.Happened));
        foreach (var (outcome, i) in (await Task.WhenAll(unkeyed)).Select((outcome, i) => (outcome, i)))
        {
            var found = await registers.ReadAsync($"unkeyed/{i:00}");
            switch (outcome)
            {
                case null:
                    Assert.NotNull(found);
                    break;
                case NotAppliedException:
                    Assert.Null(found);
                    break;
                default:
                    Assert.IsType<OutcomeUnknownException>(outcome);
                    break;
            }
        }
        Assert.Equal("blue", await client.DecideAsync("color", "blue"));
        Assert.True((await registers.WriteAsync("later", Blue)).Happened);
        Assert.NotEqual(before, await cluster.LeaderAsync());
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_watch_goes_on_without_a_gap_when_the_leaders_process_ends(bool isPrefix) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var registers = cluster.StartApp().Registers;
        await using var changes = registers.WatchAsync(isPrefix ? "lamp" : "lamp/1", isPrefix).GetAsyncEnumerator();
        Assert.True(await changes.MoveNextAsync());
        Assert.Equal((RegisterEventKind.Reset, null), (changes.Current.Kind, changes.Current.Value));
        // Until the first progress event, the watch may start again with the current state.
        while (isPrefix && changes.Current.Kind != RegisterEventKind.Progress)
            Assert.True(await changes.MoveNextAsync());
        var versions = new List<ulong>();
        for (var i = 0; i < 30; i++)
            versions.Add((await registers.WriteAsync(Key(i), Blue, idempotencyKey: $"a{i}")).Version);
        Assert.Equal(versions[..10], (await TakeAsync(changes, 10)).Select(change => change.Revision));
        var leader = await cluster.LeaderAsync();
        var ending = cluster.CrashAsync(leader);
        for (var i = 0; i < 30; i++)
            versions.Add((await registers.WriteAsync(Key(i), Red, idempotencyKey: $"b{i}")).Version);
        await ending;
        versions.Add((await registers.WriteAsync(Key(0), Blue)).Version);
        Assert.Equal(versions[10..], (await TakeAsync(changes, versions.Count - 10)).Select(change => change.Revision));

        string Key(int i) => isPrefix ? $"lamp/{i % 3}" : "lamp/1";
    });

    [Fact]
    public Task Calls_that_wait_together_share_a_message() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(SpyingSerializer.Settings);
        var registers = cluster.StartApp().Registers;
        await Task.WhenAll(Enumerable.Range(0, 1000).Select(i => registers.WriteAsync($"key/{i}", Blue)));
        var messages = SpyingSerializer.Of(cluster.System("app")).Sent.ToArray();
        Assert.Equal(1000, messages.Sum());
        Assert.InRange(messages.Length, 1, 250);
    });

    [Fact]
    public Task Keys_that_are_spread_over_groups_are_called_as_one_store() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.registers.groups = 3");
        var registers = cluster.StartApp().Registers;
        var keys = Enumerable.Range(0, 30).Select(i => $"key/{i:00}").ToList();
        var written = await Task.WhenAll(keys.Select(key => registers.WriteAsync(key, Blue)));
        Assert.All(written, one => Assert.True(one.Happened));
        Assert.Equal(3, keys.Select(key => RegisterGroups.IndexOf(key, 3)).Distinct().Count());
        foreach (var key in keys)
            Assert.Equal("blue", Text((await registers.ReadAsync(key))!.Value));
        Assert.Equal(keys, (await registers.RangeAsync("key/")).Items.Select(item => item.Key));
        await using var changes = registers.WatchAsync(keys[7], isPrefix: false, after: WatchPosition.EndOf(written[7].Version - 1))
            .GetAsyncEnumerator();
        Assert.Equal(written[7].Version, (await TakeAsync(changes, 1))[0].Version);
        await using var all = registers.WatchAsync("key/", isPrefix: true).GetAsyncEnumerator();
        var refused = await Assert.ThrowsAsync<ArgumentException>(async () => await all.MoveNextAsync());
        Assert.Contains("paxos.registers.groups", refused.Message, StringComparison.Ordinal);
    });

    [Fact]
    public async Task Where_no_member_is_up_nothing_was_applied()
    {
        var ports = FreePorts.Take(2);
        var app = ActorSystem.Create("app", AppSettings(ports, "paxos.client.operation-timeout = 1s"));
        try
        {
            var client = PaxosClient.For(app);
            await Assert.ThrowsAsync<NotAppliedException>(() => client.Registers.WriteAsync("lamp", Blue));
            await Assert.ThrowsAsync<NotAppliedException>(() => client.Registers.WriteAsync("lamp", Blue, idempotencyKey: "k"));
            await Assert.ThrowsAsync<NotAppliedException>(() => client.Registers.ReadAsync("lamp"));
            await Assert.ThrowsAsync<NotAppliedException>(() => client.DecideAsync("color", "blue"));
            // A watch waits for a member until the actor system ends.
            await using var changes = client.Registers.WatchAsync("lamp", isPrefix: false).GetAsyncEnumerator();
            var first = changes.MoveNextAsync().AsTask();
            await app.Terminate();
            await Assert.ThrowsAsync<NotAppliedException>(() => first);
        }
        finally
        {
            await app.Terminate();
        }
        await Assert.ThrowsAsync<NotAppliedException>(() => PaxosClient.For(app).Registers.WriteAsync("lamp", Blue));
    }

    [Theory]
    [InlineData("paxos.client.contacts = []", "paxos.client.contacts")]
    [InlineData("paxos.client.contacts = 7", "paxos.client.contacts")]
    [InlineData("paxos.client.contacts = [\"127.0.0.1\"]", "paxos.client.contacts")]
    [InlineData("paxos.client.contacts = [\"no address\"]", "paxos.client.contacts")]
    [InlineData("akka.actor.provider = local", "akka.actor.provider")]
    [InlineData("akka.remote.dot-netty.tcp.maximum-frame-size = 128000b", "akka.remote.dot-netty.tcp.maximum-frame-size")]
    [InlineData("paxos.client.operation-timeout = soon", "paxos.client.operation-timeout")]
    [InlineData("paxos.client.max-in-flight = 0", "paxos.client.max-in-flight")]
    [InlineData("paxos.client.max-in-flight-bytes = many", "paxos.client.max-in-flight-bytes")]
    [InlineData("paxos.client.silent-after = 100ms", "paxos.client.silent-after")]
    public async Task A_wrong_setting_is_named(string setting, string named)
    {
        var app = ActorSystem.Create("app", ConfigurationFactory.ParseString(setting).WithFallback(AppSettings(FreePorts.Take(1))));
        try
        {
            var refused = Assert.Throws<PaxosConfigurationException>(() => PaxosClient.For(app));
            Assert.Contains(named, refused.Message, StringComparison.Ordinal);
        }
        finally
        {
            await app.Terminate();
        }
    }

    [Fact]
    public Task A_watch_tells_what_is_gone_from_what_is_empty() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync();
        var lamp = cluster.StartApp().Register<string>("lamp");
        var empty = await lamp.WriteAsync("");
        await using var changes = lamp.WatchAsync(WatchPosition.EndOf(empty.Version - 1)).GetAsyncEnumerator();
        await lamp.DeleteAsync();
        Assert.True(await changes.MoveNextAsync());
        Assert.Equal("", changes.Current.Value?.Value);
        Assert.True(await changes.MoveNextAsync());
        Assert.Null(changes.Current.Value);
    });

    private static Config AppSettings(int[] ports, string more = "") => ConfigurationFactory.ParseString($"""
        {more}
        {Remoting(0)}
        paxos.client.contacts = [{string.Join(", ", ports.Select(port => $"\"127.0.0.1:{port}\""))}]
        """);

    private static string Remoting(int port) => $"""
        akka.loglevel = WARNING
        akka.stdout-loglevel = WARNING
        akka.log-dead-letters = off
        akka.actor.provider = remote
        akka.remote.dot-netty.tcp.hostname = "127.0.0.1"
        akka.remote.dot-netty.tcp.port = {port}
        akka.remote.retry-gate-closed-for = 200ms
        akka.remote.dot-netty.tcp.maximum-frame-size = {IRegisterStore.MaxValueBytes + 8 * 1024}b
        """;

    private static string Text(ReadOnlyMemory<byte> value) => Encoding.UTF8.GetString(value.Span);

    private static int Got(SimulatedCluster cluster, string id) => SpyingSerializer.Of(cluster.System(id)).Got.Sum();

    private static async Task<PaxosException?> TryWriteAsync(IRegisterStore registers, string key)
    {
        try
        {
            await registers.WriteAsync(key, Blue);
            return null;
        }
        catch (PaxosException e)
        {
            return e;
        }
    }

    private static async Task<List<RegisterEvent>> TakeAsync(IAsyncEnumerator<RegisterEvent> changes, int count)
    {
        var taken = new List<RegisterEvent>();
        while (taken.Count < count && await changes.MoveNextAsync())
        {
            if (changes.Current.Kind != RegisterEventKind.Progress)
                taken.Add(changes.Current);
        }
        return taken;
    }

    /// <summary>Members and an app on Akka.Remote's sockets. They run in real time, so their timeouts allow for a busy machine.</summary>
    private sealed class OnSockets : IAsyncDisposable
    {
        private readonly TemporaryDirectory directory = new();
        private readonly Dictionary<string, ActorSystem> members = [];
        private ActorSystem? app;

        public async Task<PaxosClient> StartAsync(params string[] ids)
        {
            var ports = FreePorts.Take(ids.Length);
            foreach (var (id, port) in ids.Zip(ports))
            {
                members[id] = ActorSystem.Create("paxos", $"""
                    {Remoting(port)}
                    paxos.protocol = {Environment.GetEnvironmentVariable("PAXOS_PROTOCOL") ?? "paxos"}
                    paxos.node = {id}
                    paxos.bootstrap = on
                    paxos.operation-timeout = 20s
                    paxos.data-dir = "{HoconPath.Of(directory[id])}"
                    {string.Join('\n', ids.Zip(ports, (member, at) => $"paxos.members.{member}.address = \"127.0.0.1:{at}\""))}
                    """);
            }
            PaxosExtension[] nodes = [.. members.Values.Select(PaxosExtension.For)];
            await Eventually.HoldsAsync(() => nodes.All(node => node.Status.IsReady), () => "the members are not ready");
            await Eventually.AgreeOnLeadersAsync(nodes);
            app = ActorSystem.Create("app", AppSettings(ports, "paxos.client.operation-timeout = 30s"));
            return PaxosClient.For(app);
        }

        public async Task<string> LeaderAsync()
        {
            string? leader = null;
            await Eventually.HoldsAsync(() => (leader = members.Keys.FirstOrDefault(Leads)) is not null, () => "nobody leads");
            return leader!;

            bool Leads(string id) => PaxosExtension.For(members[id]).Status.Groups[0].Leader?.ToString() == id;
        }

        public Task StopAsync(string id)
        {
            members.Remove(id, out var system);
            return system!.Terminate();
        }

        public async ValueTask DisposeAsync()
        {
            await Task.WhenAll(members.Values.Append(app).OfType<ActorSystem>().Select(system => system.Terminate()));
            directory.Dispose();
        }
    }

    /// <summary>Adds numbers, and tells the sum.</summary>
    private sealed class Sum : StateMachine<int, int>
    {
        private int sum;

        public override string? Refuse(int command) => command == 0 ? "Nothing is added." : null;

        public override int Apply(int command, in Context context)
        {
            sum += command;
            Notify(sum % 2 == 0 ? "even" : "odd", sum);
            return sum;
        }

        public override int Query(int question) => question == 0 ? throw new InvalidOperationException("0 is no question.") : sum * question;

        public override Action<Stream> Freeze() => _ => { };

        public override void Restore(Stream snapshot) => throw new NotSupportedException();
    }
}
