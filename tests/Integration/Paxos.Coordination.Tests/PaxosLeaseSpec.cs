using Akka.Coordination;
using Paxos.Protocol.Log;
using Paxos.TestKit.Clusters;

namespace Paxos.Coordination.Tests;

/// <summary>The lease as Akka.NET uses it, on the nodes of a cluster.</summary>
public sealed class PaxosLeaseSpec
{
    // The values that docs/guide/akka-cluster.md recommends.
    private const string Settings = $$"""
        {{PaxosLease.ConfigPath}} {
          lease-class = "Paxos.Coordination.PaxosLease, Paxos.Coordination"
          heartbeat-timeout = 15s
          heartbeat-interval = 3s
          lease-operation-timeout = 5s
        }
        """;

    private static readonly TimeSpan OperationTimeout = TimeSpan.FromSeconds(5);

    [Fact]
    public Task One_owner_gets_the_lease_and_the_next_one_after_its_release() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(settings: Settings);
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
    });

    [Fact]
    public Task The_same_owner_gets_the_lease_at_once_after_a_crash_with_a_higher_token() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(settings: Settings);
        var before = Lease(cluster, "a", owner: "app:1");
        Assert.True(await before.Acquire());
        var token = before.FencingToken;
        await cluster.CrashAsync("a");

        Assert.False(await Lease(cluster, "b", owner: "app:2").Acquire());
        var after = Lease(cluster, "b", owner: "app:1");
        Assert.True(await after.Acquire());
        Assert.True(after.FencingToken > token);
    });

    [Fact]
    public Task An_owner_releases_what_its_earlier_process_held() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(settings: Settings);
        Assert.True(await Lease(cluster, "a", owner: "app:1").Acquire());
        await cluster.CrashAsync("a");
        Assert.True(await Lease(cluster, "b", owner: "app:1").Release());
        Assert.True(await Lease(cluster, "b", owner: "app:2").Acquire());
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "ci")]
    public Task The_lease_of_a_dead_owner_ends_after_its_timeout_and_not_before(bool holderLeads) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(settings: Settings);
        var (holder, second, _) = await Holders.ChooseAsync(cluster, holderLeads);
        var (a, b) = (Lease(cluster, holder), Lease(cluster, second));
        var asked = VirtualTime.Elapsed;
        Assert.True(await a.Acquire());
        await cluster.CrashAsync(holder);
        Assert.False(await b.Acquire());
        await cluster.UntilAsync(() => b.Acquire(), "b gets the lease");
        Holders.AssertJustExpired(asked, holderLeads);
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    [Trait("Tier", "ci")]
    public Task An_owner_that_is_cut_off_gives_up_before_another_one_can_get_the_lease(bool holderLeads) => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(settings: Settings);
        var (holder, second, _) = await Holders.ChooseAsync(cluster, holderLeads);
        var (a, b) = (Lease(cluster, holder), Lease(cluster, second));
        List<(Exception? Reason, TimeSpan At, bool IsHeld)> losses = [];
        var asked = VirtualTime.Elapsed;
        Assert.True(await a.Acquire(OnLost));
        cluster.Network.Isolate(holder);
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
        var loss = Assert.Single(losses);
        Assert.IsType<LeaseException>(loss.Reason);
        Assert.False(loss.IsHeld);
        Holders.AssertToldInTime(asked, loss.At);
        Holders.AssertJustExpired(asked, holderLeads);

        cluster.Network.Heal();
        Assert.True(await b.Release());
        Assert.True(await a.Acquire());
        Assert.True(a.CheckLease());

        void OnLost(Exception? reason)
        {
            losses.Add((reason, VirtualTime.Elapsed, a.CheckLease()));
            throw new InvalidOperationException("The lease goes on if a callback fails.");
        }
    });

    [Fact]
    public Task A_loss_is_told_once_and_not_after_a_release() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(settings: Settings);
        var (first, second) = (Lease(cluster, "a", owner: "app"), Lease(cluster, "b", owner: "app"));
        var (told, toldAfterRelease) = (0, 0);
        Assert.True(await first.Acquire(_ => toldAfterRelease++));
        Assert.True(await first.Release());
        Assert.True(await first.Acquire(_ => told++));
        // Another process of the same owner takes the lease over.
        Assert.True(await second.Acquire());
        await cluster.UntilAsync(() => told == 1, "the owner hears that it has lost the lease");
        Assert.False(first.CheckLease());
        Assert.True(await second.Acquire());
        await VirtualTime.DelayAsync(2 * Holders.Timeout);
        Assert.Equal((1, 0), (told, toldAfterRelease));
    });

    [Fact]
    public Task Without_a_quorum_calls_end_with_a_timeout_and_not_with_false() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(settings: Settings);
        var lease = Lease(cluster, "a");
        cluster.Network.Isolate("a");
        const string Missing = "Node a does not hear a quorum";
        await cluster.UntilAsync(() => cluster["a"].Status.Missing?.StartsWith(Missing, StringComparison.Ordinal) == true, "a hears no quorum");
        var asked = VirtualTime.Elapsed;
        var message = (await Assert.ThrowsAsync<LeaseTimeoutException>(() => lease.Acquire())).Message;
        Assert.Contains($"within 5 s. {Missing}", message, StringComparison.Ordinal);
        Assert.Equal(OperationTimeout, VirtualTime.Elapsed - asked);
        await Assert.ThrowsAsync<LeaseTimeoutException>(() => lease.Release());
        Assert.Equal(2 * OperationTimeout, VirtualTime.Elapsed - asked);
        cluster.Network.Heal();
        Assert.True(await lease.Acquire());
    });

    [Fact]
    public Task An_owner_whose_answer_comes_late_gets_its_whole_time() => VirtualTime.RunAsync(async () =>
    {
        // An answer can be older than the lease only if a call may take longer than the lease lasts.
        await using var cluster = await Simulated.StartAsync(settings: $"{Settings}\n{PaxosLease.ConfigPath}.lease-operation-timeout = 30s");
        var leader = await cluster.LeaderAsync(group: "paxos-leases");
        var follower = cluster.Names.First(node => node != leader);
        var lease = Lease(cluster, follower, owner: "late owner");
        var lost = cluster.Network.Lose(envelope =>
            envelope.Message is Submit submit && submit.Commands.Any(command => command.Bytes.Span.IndexOf("late owner"u8) >= 0));
        var acquired = lease.Acquire();
        await lost.FiredAsync();
        await VirtualTime.DelayAsync(Holders.Timeout);
        lost.Stop();
        Assert.True(await acquired);
        Assert.True(lease.CheckLease());
        // Without a further renewal, the lease lasts for the timeout less one interval.
        cluster.Network.Isolate(follower);
        await VirtualTime.DelayAsync(Holders.Timeout - Holders.Interval - TimeSpan.FromMilliseconds(10));
        Assert.True(lease.CheckLease());
    });

    [Fact]
    public Task Calls_that_overlap_take_effect_in_their_order() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(settings: Settings);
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
    });

    [Fact]
    public Task Two_names_are_never_the_same_lease() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1, settings: Settings);
        var longName = new string('x', 10_000);
        string[] names =
        [
            "app-singleton-akka://app/user/reports", "app-shard-order/1-2", "", " ", "a//b", "\ud800", "\ud801", "\0", longName, longName + "y",
            "sha256:00",
        ];
        foreach (var (i, name) in names.Index())
            Assert.True(await Lease(cluster, "a", name, owner: $"owner {i}").Acquire(), name);
    });

    [Fact]
    public Task Without_leases_the_error_names_the_setting() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync(nodes: 1, settings: Settings + "\npaxos.leases = off");
        var failed = await Assert.ThrowsAsync<LeaseException>(() => Lease(cluster, "a").Acquire());
        Assert.Contains("paxos.leases", failed.Message, StringComparison.Ordinal);
    });

    private static PaxosLease Lease(SimulatedCluster cluster, string node, string name = "reports", string? owner = null) =>
        (PaxosLease)LeaseProvider.Get(cluster.System(node)).GetLease(name, PaxosLease.ConfigPath, owner ?? $"{node}:1");
}
