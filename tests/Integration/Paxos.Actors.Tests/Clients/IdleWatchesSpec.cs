using System.Runtime.ExceptionServices;
using Paxos.Actors.ClientWire;
using Paxos.Actors.Log;
using Paxos.Actors.Registers;
using Paxos.Actors.Wire;
using Paxos.TestKit.Clusters;
using Proto = Paxos.Actors.Wire.Proto;

namespace Paxos.Actors.Tests.Clients;

/// <summary>The idle watches of a client share one call, and miss nothing.</summary>
public sealed class IdleWatchesSpec
{
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(50);

    // A watch is idle after two seconds without an event.
    private static readonly TimeSpan UntilIdle = TimeSpan.FromSeconds(3);

    [Theory]
    [InlineData(10)]
    [InlineData(200)]
    [Trait("Tier", "ci")]
    public Task The_calls_of_an_idle_client_do_not_grow_with_its_watches(int count) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.log.watch-progress = 1h", nodes: 1);
        using var end = new CancellationTokenSource();
        var client = cluster.StartApp("app", $"paxos.client.max-in-flight = {count}");
        var seen = Watch(client, Enumerable.Range(0, count).Select(i => $"k{i}"), end.Token);
        await VirtualTime.DelayAsync(UntilIdle);
        var calls = cluster.Network.Watch<Calls>(calls => calls.Content.Items.Count > 0);
        var ofWatches = cluster.Network.Watch<Calls>(calls => calls.Content.Items.Any(call => call.Watch is not null));

        // Longer than a member keeps a watch of which it hears nothing.
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(64));
        Assert.Equal((32, 0), (calls.Fired, ofWatches.Fired));

        await client.Registers.WriteAsync("k7", new byte[1]);
        await VirtualTime.DelayAsync(Moment);
        Assert.Equal(["Put k7"], seen.Skip(count));
        await end.CancelAsync();
    });

    [Fact]
    public Task Idle_watches_get_their_progress_and_their_call_ends_with_the_last_one() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        using var end = new CancellationTokenSource();
        var seen = Watch(cluster.StartApp(), ["a", "b"], end.Token, withProgress: true);
        await VirtualTime.DelayAsync(UntilIdle);
        var ofWatches = cluster.Network.Watch<Calls>(calls => calls.Content.Items.Any(call => call.Watch is not null));
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(10));
        Assert.Equal(["Progress a", "Progress a", "Progress b", "Progress b"], seen.Skip(2).Order());

        await end.CancelAsync();
        await VirtualTime.DelayAsync(Moment);
        var calls = cluster.Network.Watch<Calls>(calls => calls.Content.Items.Count > 0);
        await VirtualTime.DelayAsync(UntilIdle);
        Assert.Equal((0, 0), (ofWatches.Fired, calls.Fired));
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task An_internal_watch_gets_progress_only_when_it_falls_behind(bool isClient) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        using var end = new CancellationTokenSource();
        var store = (ReplicatedRegisters)(isClient ? cluster.StartApp().Registers : cluster["a"].Registers);
        var watching = store.WatchAsync("k", isPrefix: false, after: null, new WatchMode { IsInternal = true }, end.Token)
            .Select(next => next.Kind).Take(4).ToListAsync(end.Token).AsTask();

        // After the second write, the watch is still in the newer half of the history.
        string[] keys = ["other", "other", "k"];
        foreach (var key in keys)
        {
            await VirtualTime.DelayAsync(TimeSpan.FromSeconds(42));
            await store.WriteAsync(key, new byte[1]);
        }

        Assert.Equal("Reset Progress Progress Put", string.Join(' ', await watching));
        await end.CancelAsync();
    });

    [Theory]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(Batches.MaxBytes / 2, false)]
    [InlineData(IRegisterStore.MaxValueBytes, false)]
    public Task Idle_watches_get_each_change_once(int bytes, bool losesAnswer) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        using var end = new CancellationTokenSource();
        var seen = Watch(cluster.StartApp(), ["k", "k", "k"], end.Token);
        await VirtualTime.DelayAsync(UntilIdle);
        var large = cluster.Network.Watch<Replies>(
            replies => replies.Content.Items.Any(reply => reply.Idle?.CalculateSize() > Batches.MaxBytes));
        var answers = losesAnswer ? cluster.Network.Lose<Replies>(HasChange, times: 1) : cluster.Network.Watch<Replies>(HasChange);

        for (var round = 0; round < 2; round++, await VirtualTime.DelayAsync(TimeSpan.FromSeconds(9)))
        {
            await cluster["a"].Registers.WriteAsync("k", new byte[bytes]);
            await cluster["a"].Registers.DeleteAsync("k");
        }

        Assert.Equal([("Reset k", 3), ("Put k", 6), ("Delete k", 6)], seen.CountBy(text => text).Select(each => (each.Key, each.Value)));
        Assert.Equal((true, 0), (answers.Fired > 0, large.Fired));
        await end.CancelAsync();

        static bool HasChange(Replies replies) => replies.Content.Items.Any(reply => reply.Idle?.Pages.Any(page => !page.IsIdle) == true);
    });

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public Task Watches_move_without_an_exception_and_none_stays_behind(bool areIdle) => VirtualTime.RunAsync(async () =>
    {
        const int count = 100;
        await using var cluster = Simulated.Create();
        using var end = new CancellationTokenSource();
        var (old, next) = (new FakeMember(cluster, "m1"), new FakeMember(cluster, "m2") { Answer = _ => null });
        (old.Leader, old.Answer) = (old.Address, call => call.Watch?.Page == 0 ? Progress(call, areIdle) : null);
        var client = cluster.StartApp("app", "paxos.client { system = app, contacts = [\"m1:1\"] }");
        Watch(client, Enumerable.Repeat("k", count), end.Token);
        await VirtualTime.DelayAsync(Moment);
        var (thread, thrown) = (Environment.CurrentManagedThreadId, 0);

        AppDomain.CurrentDomain.FirstChanceException += OnThrow;
        old.Leader = next.Leader = next.Address;
        await VirtualTime.DelayAsync(TimeSpan.FromSeconds(1));
        AppDomain.CurrentDomain.FirstChanceException -= OnThrow;

        Assert.Equal((0, count), (thrown, next.Got.Count(call => call.Watch is { Page: 0, After: 5 })));
        Assert.Equal(old.Got.Select(call => call.Watch?.Id ?? call.Idle.Id).Distinct().Order(), old.EndedWatches.Order());
        Assert.Equal(count + (areIdle ? 1 : 0), old.EndedWatches.Count);
        await end.CancelAsync();

        void OnThrow(object? sender, FirstChanceExceptionEventArgs e) => thrown += Environment.CurrentManagedThreadId == thread ? 1 : 0;
    });

    [Fact]
    public Task A_watch_goes_on_with_its_own_calls_at_a_member_of_release_0_4_0() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create();
        using var end = new CancellationTokenSource();
        var member = new FakeMember(cluster, "m1");
        var unknown = CallFailure.ToProto(new FormatException("This node does not know this kind of call."));
        // The first answer is from a later release.
        member.Answer = call => call.Watch is null ? new() { Id = call.Id, Failed = unknown }
            : call.Watch.Page < 2 ? Progress(call, isIdle: member.Got.Count == 1)
            : null;

        Watch(cluster.StartApp("app", "paxos.client { system = app, contacts = [\"m1:1\"] }"), ["k"], end.Token);
        await VirtualTime.DelayAsync(Moment);

        Assert.Equal(
            ["0 after 0", "idle", "0 after 5", "1 after 5", "2 after 5"],
            member.Got.Select(call => call.Watch is { } asked ? $"{asked.Page} after {asked.After}" : "idle"));
        await end.CancelAsync();
    });

    [Fact]
    public Task A_member_parks_a_watch_once_and_only_for_its_caller() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1);
        var probe = cluster.CreateTestProbe("a");
        var receptionist = cluster.System("a").ActorSelection($"/user/{CallContract.Receptionist}");
        await AskAsync(7, new() { Watch = new() { Id = 1, Key = "k" } });

        Assert.Equal([1UL], (await AskAsync(8, new() { Idle = new() { Id = 9, Added = { 1 } } })).Idle.Lost);
        Assert.Equal([2UL, 1UL], (await AskAsync(7, new() { Idle = new() { Id = 9, Added = { 1, 2, 1 } } })).Idle.Lost);
        Assert.True(CallFailure.IsWatchLost((await AskAsync(7, new() { Idle = new() { Id = 9, Page = 2 } })).Failed));
        await cluster["a"].Registers.WriteAsync("k", new byte[1]);
        Assert.Equal(1UL, Assert.Single((await AskAsync(7, new() { Idle = new() { Id = 9, Page = 1 } })).Idle.Pages).Watch);

        receptionist.Tell(new Calls(new() { Caller = 7, Watches = new() { Ended = { 9 } } }), probe.Ref);
        Assert.True(CallFailure.IsWatchLost((await AskAsync(7, new() { Idle = new() { Id = 9, Page = 2 } })).Failed));

        async Task<Proto.Reply> AskAsync(ulong caller, Proto.Call call)
        {
            var lineage = FormationFormat.ToProto(cluster["a"].Logs.Membership.Lineage);
            Proto.Calls calls = new() { Caller = caller, Cluster = "paxos", Lineage = lineage, MaxReplyBytes = uint.MaxValue };
            calls.Items.Add(call);
            receptionist.Tell(new Calls(calls), probe.Ref);
            return (await probe.ExpectMsgAsync<Replies>()).Content.Items[0];
        }
    });

    private static List<string> Watch(PaxosClient client, IEnumerable<string> keys, CancellationToken ct, bool withProgress = false)
    {
        List<string> seen = [];
        foreach (var key in keys)
            _ = FollowAsync(key);
        return seen;

        async Task FollowAsync(string key)
        {
            await foreach (var next in client.Registers.WatchAsync(key, isPrefix: false, ct: ct))
            {
                if (withProgress || next.Kind != RegisterEventKind.Progress)
                    seen.Add($"{next.Kind} {next.Key}");
            }
        }
    }

    private static Proto.Reply Progress(Proto.Call call, bool isIdle) => new()
    {
        Id = call.Id,
        Events = new() { IsIdle = isIdle, Items = { WatchFormat.ToProto(new RegisterEvent(RegisterEventKind.Progress, 5, "k", null, 0)) } },
    };
}
