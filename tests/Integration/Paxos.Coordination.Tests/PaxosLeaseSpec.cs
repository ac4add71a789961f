using Akka.Coordination;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Coordination.Tests;

/// <summary>The lease as Akka.NET uses it, on the nodes of a cluster.</summary>
public sealed class PaxosLeaseSpec
{
    // The intervals are short, so that a loss is noticed soon. The timeout is so long that a busy machine loses no lease.
    private static readonly string Settings =
        Section(PaxosLease.ConfigPath, "60s", "20s") + Section("short", "3s", "20s") + Section("hasty", "60s", "500ms");

    [Fact]
    public async Task One_owner_gets_the_lease_and_the_next_one_after_its_release()
    {
        await using var cluster = await PaxosCluster.StartAsync(settings: Settings);
        var (a, b) = (Lease(cluster, "a"), Lease(cluster, "b"));
        Assert.False(a.CheckLease());
        Assert.Null(a.FencingToken);

        Assert.True(await a.Acquire());
        Assert.True(a.CheckLease());
        Assert.False(await b.Acquire());
        Assert.False(b.CheckLease());
        var first = a.FencingToken;
        // Who does not hold the lease does not take it away.
        Assert.True(await b.Release());
        Assert.True(await a.Acquire());
        Assert.Equal(first, a.FencingToken);

        Assert.True(await a.Release());
        Assert.False(a.CheckLease());
        Assert.True(await b.Acquire());
        Assert.True(b.FencingToken > first);
    }

    [Fact]
    public async Task The_same_owner_gets_the_lease_at_once_after_a_crash_with_a_higher_token()
    {
        await using var cluster = await PaxosCluster.StartAsync(settings: Settings);
        var before = Lease(cluster, "a", owner: "app:1");
        Assert.True(await before.Acquire());
        var token = before.FencingToken;
        await cluster.CrashAsync("a");

        Assert.False(await Lease(cluster, "b", owner: "app:2").Acquire());
        var after = Lease(cluster, "b", owner: "app:1");
        Assert.True(await after.Acquire());
        Assert.True(after.FencingToken > token);
    }

    [Fact]
    public async Task An_owner_releases_what_its_earlier_process_held()
    {
        await using var cluster = await PaxosCluster.StartAsync(settings: Settings);
        Assert.True(await Lease(cluster, "a", owner: "app:1").Acquire());
        await cluster.CrashAsync("a");
        Assert.True(await Lease(cluster, "b", owner: "app:1").Release());
        Assert.True(await Lease(cluster, "b", owner: "app:2").Acquire());
    }

    [Fact]
    public async Task The_lease_of_a_dead_owner_ends_after_its_timeout_and_not_before()
    {
        await using var cluster = await PaxosCluster.StartAsync(settings: Settings);
        var (a, b) = (Lease(cluster, "a"), Lease(cluster, "b"));
        Assert.True(await a.Acquire());
        await cluster.CrashAsync("a");
        Assert.False(await b.Acquire());
        cluster.Clock.Advance(TimeSpan.FromSeconds(60));
        await cluster.UntilAsync(() => b.Acquire(), "b gets the lease");
    }

    [Fact]
    public async Task An_owner_that_is_cut_off_gives_up_before_another_one_can_get_the_lease()
    {
        await using var cluster = await PaxosCluster.StartAsync(settings: Settings);
        var (a, b) = (Lease(cluster, "a", path: "short"), Lease(cluster, "b"));
        var lost = new TaskCompletionSource<Exception?>();
        // On a busy machine, the short lease may end before its owner gets the answer.
        await cluster.UntilAsync(() => TriedAsync(() => a.Acquire(OnLost)), "a gets the lease");
        cluster.Network.Isolate("a");
        var heldByBoth = false;
        await cluster.UntilAsync(
            async () =>
            {
                var isHeldByB = await b.Acquire();
                heldByBoth |= isHeldByB && a.CheckLease();
                return isHeldByB;
            },
            "b gets the lease");
        Assert.False(heldByBoth);
        Assert.IsType<LeaseException>(await lost.Task.WaitAsync(TimeSpan.FromSeconds(60)));

        cluster.Network.Heal();
        Assert.True(await b.Release());
        var asked = 0L;
        await cluster.UntilAsync(
            () =>
            {
                asked = cluster.Clock.GetTimestamp();
                return TriedAsync(a.Acquire);
            },
            "a gets the lease again");
        // The lease is certain for only 2.8 s after the request, and a busy machine may pause for longer.
        Assert.True(a.CheckLease() || cluster.Clock.GetElapsedTime(asked) > TimeSpan.FromSeconds(2.7));

        void OnLost(Exception? reason)
        {
            Assert.False(a.CheckLease());
            lost.SetResult(reason);
            throw new InvalidOperationException("The lease goes on if a callback fails.");
        }
    }

    [Fact]
    public async Task A_loss_is_told_once_and_not_after_a_release()
    {
        await using var cluster = await PaxosCluster.StartAsync(settings: Settings);
        var (first, second) = (Lease(cluster, "a", owner: "app"), Lease(cluster, "b", owner: "app"));
        var (told, toldAfterRelease) = (0, 0);
        Assert.True(await first.Acquire(_ => Interlocked.Increment(ref toldAfterRelease)));
        Assert.True(await first.Release());
        Assert.True(await first.Acquire(_ => Interlocked.Increment(ref told)));
        // Another process of the same owner takes the lease over.
        Assert.True(await second.Acquire());
        await cluster.UntilAsync(() => Volatile.Read(ref told) == 1, "the owner hears that it has lost the lease");
        Assert.False(first.CheckLease());
        Assert.True(await second.Acquire());
        Assert.Equal((1, 0), (told, toldAfterRelease));
    }

    [Fact]
    public async Task Without_a_quorum_calls_end_with_a_timeout_and_not_with_false()
    {
        await using var cluster = await PaxosCluster.StartAsync(settings: Settings);
        var lease = Lease(cluster, "a", path: "hasty");
        cluster.Network.Isolate("a");
        const string Missing = "Node a does not hear a quorum";
        await cluster.UntilAsync(() => cluster["a"].Status.Missing?.StartsWith(Missing, StringComparison.Ordinal) == true, "a hears no quorum");
        var message = (await Assert.ThrowsAsync<LeaseTimeoutException>(() => lease.Acquire())).Message;
        Assert.Contains($"within 0.5 s. {Missing}", message, StringComparison.Ordinal);
        await Assert.ThrowsAsync<LeaseTimeoutException>(() => lease.Release());
        cluster.Network.Heal();
        await cluster.UntilAsync(() => TriedAsync(lease.Acquire), "a gets the lease");
    }

    [Fact]
    public async Task An_owner_whose_answer_comes_late_gets_its_whole_time()
    {
        await using var cluster = await PaxosCluster.StartAsync(settings: Settings);
        var leader = await cluster.LeaderAsync(group: "paxos-leases");
        var lease = Lease(cluster, cluster.Names.First(node => node != leader), owner: "late owner");
        var lost = cluster.Network.Lose(envelope =>
            envelope.Message is Submit submit && submit.Commands.Any(command => command.Bytes.Span.IndexOf("late owner"u8) >= 0));
        var acquired = lease.Acquire();
        // The owner reads the clock before it sends the request. Only after that can the request become older than the timeout of 60 s.
        await lost.FiredAsync();
        cluster.Clock.Advance(TimeSpan.FromSeconds(61));
        lost.Stop();
        Assert.True(await acquired);
        Assert.True(lease.CheckLease());
    }

    [Fact]
    public async Task Calls_that_overlap_take_effect_in_their_order()
    {
        await using var cluster = await PaxosCluster.StartAsync(settings: Settings);
        var lease = Lease(cluster, "a");
        for (var round = 0; round < 20; round++)
        {
            var calls = new[] { lease.Acquire(), lease.Release(), lease.Acquire() };
            Assert.All(await Task.WhenAll(calls), Assert.True);
            Assert.True(lease.CheckLease());
            var release = lease.Release();
            Assert.True(await release);
            Assert.False(lease.CheckLease());
        }
    }

    [Fact]
    public async Task Two_names_are_never_the_same_lease()
    {
        await using var cluster = await PaxosCluster.StartAsync(nodes: 1, settings: Settings);
        var longName = new string('x', 10_000);
        string[] names =
        [
            "app-singleton-akka://app/user/reports", "app-shard-order/1-2", "", " ", "a//b", "\ud800", "\ud801", "\0", longName, longName + "y",
            "sha256:00",
        ];
        foreach (var (i, name) in names.Index())
            Assert.True(await Lease(cluster, "a", name, owner: $"owner {i}").Acquire(), name);
    }

    [Fact]
    public async Task Without_leases_the_error_names_the_setting()
    {
        await using var cluster = await PaxosCluster.StartAsync(nodes: 1, settings: Settings + "\npaxos.leases = off");
        var failed = await Assert.ThrowsAsync<LeaseException>(() => Lease(cluster, "a").Acquire());
        Assert.Contains("paxos.leases", failed.Message, StringComparison.Ordinal);
    }

    private static string Section(string path, string timeout, string operationTimeout) => $$"""
        {{path}} {
          lease-class = "Paxos.Coordination.PaxosLease, Paxos.Coordination"
          heartbeat-timeout = {{timeout}}
          heartbeat-interval = 200ms
          lease-operation-timeout = {{operationTimeout}}
        }

        """;

    private static PaxosLease Lease(
        PaxosCluster cluster, string node, string name = "reports", string? owner = null, string path = PaxosLease.ConfigPath) =>
        (PaxosLease)LeaseProvider.Get(cluster.System(node)).GetLease(name, path, owner ?? $"{node}:1");

    private static async Task<bool> TriedAsync(Func<Task<bool>> call)
    {
        try
        {
            return await call();
        }
        catch (LeaseException)
        {
            return false;
        }
    }
}
