using Paxos.Actors.ClientWire;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Registers;
using Paxos.Actors.Wire;
using Paxos.TestKit.Clusters;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Tests.Clients;

/// <summary>The watch of a client outlasts outages, and its member holds it only while the client needs it.</summary>
public sealed class ClientWatchesSpec
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(10);

    // A member drops an idle watch within a minute.
    private static readonly TimeSpan Long = TimeSpan.FromSeconds(65);

    [Theory]
    [InlineData(NotAppliedReason.NotMember)]
    [InlineData(NotAppliedReason.NoQuorum)]
    [InlineData(NotAppliedReason.Forming)]
    [InlineData(NotAppliedReason.Overloaded)]
    public Task A_watch_outlasts_refusals_until_a_permission_is_missing(NotAppliedReason reason) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (member, client) = Start(cluster);
        member.Answer = call => Refuse(call, reason);
        var next = client.Registers.WatchAsync("k", isPrefix: false).FirstAsync().AsTask();

        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(20));
        Assert.Equal((false, true), (next.IsCompleted, member.Got.Count > 2));

        member.Answer = call => Refuse(call, NotAppliedReason.Forbidden);
        Assert.Equal(NotAppliedReason.Forbidden, (await Assert.ThrowsAsync<NotAppliedException>(() => next)).Reason);
    });

    [Fact]
    public Task A_reset_goes_on_while_the_app_has_used_up_its_calls() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (member, client) = Start(cluster, "paxos.client.max-in-flight = 1");
        member.Answer = call => call.Watch is { } asked ? Page(call, RegisterEventKind.Reset, $"k{asked.Page}") : null;
        await using var watch = client.Registers.WatchAsync("k", isPrefix: true).GetAsyncEnumerator();
        await watch.MoveNextAsync();

        var blocker = client.Registers.ReadAsync("k");
        await watch.MoveNextAsync();

        Assert.Equal((false, "k1", false), (blocker.IsFaulted, watch.Current.Key, watch.Current.StartsReset));
        await Assert.ThrowsAsync<NotAppliedException>(() => blocker);
    });

    [Theory]
    [InlineData("dispose")]
    [InlineData("cancel")]
    [InlineData("cancel while not reading")]
    [InlineData("move while waiting")]
    [InlineData("move while not reading")]
    public Task A_client_tells_its_member_of_a_watch_that_has_left(string how) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (member, client) = Start(cluster, "paxos.client.max-in-flight = 1");
        member.Answer = call => call.Watch is null ? FakeMember.Succeed(call) : call.Watch.Page == 0 ? Page(call) : null;
        using var ending = new CancellationTokenSource();
        var watch = client.Registers.WatchAsync("k", isPrefix: false, ct: ending.Token).GetAsyncEnumerator();
        await watch.MoveNextAsync();
        var next = how is "cancel" or "move while waiting" ? watch.MoveNextAsync().AsTask() : Task.CompletedTask;
        await VirtualTime.DelayAsync(Moment);
        Assert.Empty(member.EndedWatches);

        if (how.StartsWith("move", StringComparison.Ordinal))
        {
            var other = new FakeMember(cluster, "m2") { Answer = _ => null };
            member.Leader = other.Leader = other.Address;
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        }
        else
        {
            await (how is "dispose" ? watch.DisposeAsync().AsTask() : ending.CancelAsync());
            await VirtualTime.DelayAsync(Moment);
            await client.Registers.WriteAsync("the call of the watch is free", new byte[1]);
        }

        Assert.Equal([member.Got[0].Watch.Id], member.EndedWatches);
        await ending.CancelAsync();
        await next.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
    });

    [Fact]
    public Task A_member_forgets_only_the_watch_that_its_client_has_ended() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        var probe = cluster.CreateTestProbe("a");
        var receptionist = cluster.System("a").ActorSelection($"/user/{CallContract.Receptionist}");
        Assert.Equal((true, true), (await IsOpenAsync(id: 1, page: 0), await IsOpenAsync(id: 2, page: 0)));

        receptionist.Tell(new Calls(new() { Caller = 7, Watches = new() { Ended = { 1, 3 } } }), probe.Ref);
        receptionist.Tell(new Calls(new() { Caller = 8, Watches = new() { Ended = { 2 } } }), probe.Ref);

        Assert.Equal((false, true), (await IsOpenAsync(id: 1, page: 1), await IsOpenAsync(id: 2, page: 1)));

        async Task<bool> IsOpenAsync(ulong id, ulong page)
        {
            var lineage = FormationFormat.ToProto(cluster["a"].Logs.Membership.Lineage);
            var calls = new Proto.Calls { Caller = 7, Cluster = cluster["a"].Settings.Cluster, Lineage = lineage };
            calls.MaxReplyBytes = uint.MaxValue;
            calls.Items.Add(new Proto.Call { Watch = new() { Id = id, Page = page, Key = "k" } });
            receptionist.Tell(new Calls(calls), probe.Ref);
            return (await probe.ExpectMsgAsync<Replies>()).Content.Items[0].Events is not null;
        }
    });

    [Fact]
    public Task A_slow_consumer_finishes_its_reset_and_reads_on_if_its_member_drops_the_watch() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        var (store, fillsPage) = (cluster["a"].Registers, new byte[Batches.MaxBytes]);
        await store.WriteAsync("k/1", fillsPage);
        await store.WriteAsync("k/2", fillsPage);
        var opened = cluster.Network.Watch<Calls>(calls => calls.Content.Items.Any(call => call.Watch?.Page == 0));
        await using var watch = cluster.StartApp().Registers.WatchAsync("k/", isPrefix: true).GetAsyncEnumerator();

        Assert.Equal(["Reset k/1"], await ReadAsync(1));
        await VirtualTime.DelayAsync(Long);
        Assert.Equal(["Reset k/2"], await ReadAsync(1));
        await store.TransactAsync(new() { Then = [RegisterStep.Put("k/3", fillsPage), RegisterStep.Put("k/4", fillsPage)] });
        Assert.Equal(["Put k/3"], await ReadAsync(1));
        await store.DeleteAsync("k/1");
        cluster.Network.Lose<Calls>(calls => calls.Content.Watches is not null);
        await VirtualTime.DelayAsync(Long);

        Assert.Equal(["Put k/4", "Delete k/1"], await ReadAsync(2));
        Assert.Equal(2, opened.Fired);

        async Task<List<string>> ReadAsync(int count)
        {
            List<string> read = [];
            while (read.Count < count && await watch.MoveNextAsync())
            {
                if (watch.Current.Kind != RegisterEventKind.Progress)
                    read.Add($"{watch.Current.Kind} {watch.Current.Key}");
            }
            return read;
        }
    });

    [Theory]
    [InlineData("quiet", false)]
    [InlineData("qu", true)]
    public Task The_writes_of_other_keys_do_not_reset_a_busy_consumer(string name, bool isPrefix) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.log.watch-history-events = 5", nodes: 1);
        var store = cluster["a"].Registers;
        var first = await store.WriteAsync("quiet", new byte[1]);
        await using var watch = cluster.StartApp().Registers.WatchAsync(name, isPrefix, WatchPosition.EndOf(first.Version - 1))
            .Where(next => next.Kind != RegisterEventKind.Progress).GetAsyncEnumerator();
        await watch.MoveNextAsync();

        await VirtualTime.DelayAsync(Long);
        await Task.WhenAll(Enumerable.Range(0, 20).Select(_ => store.WriteAsync("busy", new byte[1])));
        var second = await store.WriteAsync("quiet", new byte[1]);
        await watch.MoveNextAsync();

        Assert.Equal((RegisterEventKind.Put, second.Version), (watch.Current.Kind, watch.Current.Version));
        Assert.True((await store.WatchAsync(name, isPrefix, WatchPosition.EndOf(first.Version)).FirstAsync()).StartsReset);
    });

    [Fact]
    public Task Without_the_key_layout_a_position_serves_only_its_own_key() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        var (member, client) = Start(cluster);
        member.Answer = call => Page(call, call.Watch.HasAfter ? RegisterEventKind.Progress : RegisterEventKind.Reset);
        var position = (await client.Registers.WatchAsync("k", isPrefix: false).FirstAsync()).Position;

        Assert.False((await client.Registers.WatchAsync("k", isPrefix: false, position).FirstAsync()).StartsReset);
        Assert.True((await client.Registers.WatchAsync("other", isPrefix: false, position).FirstAsync()).StartsReset);
    });

    private static (FakeMember Member, PaxosClient Client) Start(SimulatedCluster cluster, string settings = "")
    {
        var member = new FakeMember(cluster, "m1");
        member.Leader = member.Address;
        return (member, cluster.StartApp("app", $"paxos.client {{ system = app, contacts = [\"m1:1\"] }}\n{settings}"));
    }

    private static Proto.Reply Page(Proto.Call call, RegisterEventKind kind = RegisterEventKind.Reset, string key = "k") =>
        new() { Id = call.Id, Events = new() { Items = { WatchFormat.ToProto(new RegisterEvent(kind, 5, key, null, 0)) } } };

    private static Proto.Reply Refuse(Proto.Call call, NotAppliedReason reason) =>
        new() { Id = call.Id, Failed = CallFailure.ToProto(new NotAppliedException(reason, "planted")) };
}
