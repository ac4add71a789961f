using Paxos.Actors.Exceptions;
using Paxos.Actors.Leases;
using Paxos.Actors.Users;
using Paxos.Protocol.Leases;
using Paxos.TestKit.Clusters;

namespace Paxos.Actors.Tests;

public sealed class IdempotencyKeysSpec
{
    private const string CliKey = "paxos-retry-0123456789abcdef0123456789abcdef";

    private static readonly byte[] One = [1];

    [Fact]
    public Task A_retry_without_a_result_ends_as_unknown_also_after_a_restart() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = await Simulated.StartAsync("paxos.log { idempotency-max = 1, snapshot-every-slots = 5 }", nodes: 1);
        var first = await cluster["a"].Registers.WriteAsync("paid", One, idempotencyKey: "order-17");
        for (var i = 0; i < 20; i++)
            await cluster["a"].Registers.WriteAsync("other", One, idempotencyKey: $"{i}");
        await cluster.CrashAsync("a");
        await cluster.Start("a").ReadyAsync();

        var unknown = await Assert.ThrowsAsync<OutcomeUnknownException>(
            () => cluster["a"].Registers.WriteAsync("paid", One, idempotencyKey: "order-17"));

        Assert.Contains("its result was dropped", unknown.Message, StringComparison.Ordinal);
        Assert.Equal(first.Version, (await cluster["a"].Registers.ReadAsync("paid"))!.Version);
        Assert.DoesNotContain(cluster.LogOf("a"), line => $"{line.Message}".Contains("forgets idempotency", StringComparison.Ordinal));
    });

    [Fact]
    public Task At_its_capacity_a_group_refuses_only_new_keys_of_users_until_the_capacity_is_raised() => VirtualTime.RunAsync(async () =>
    {
        await using var cluster = Simulated.Create("paxos.leases = on", nodes: 1);
        await cluster.Start("a", "paxos.log.idempotency-capacity = 1").ReadyAsync();
        var (registers, user) = (cluster["a"].Registers, new User { Name = "shop" });
        var first = await registers.WriteAsync("k", One, idempotencyKey: "order-1");

        foreach (var key in (string[])["order-2", user.OwnKey("order-2")])
        {
            var refused = await Assert.ThrowsAsync<NotAppliedException>(() => registers.WriteAsync("k", One, idempotencyKey: key));
            Assert.Equal(NotAppliedReason.Overloaded, refused.Reason);
            Assert.Matches("capacity of 1 .*idempotency-capacity.*idempotency-keep", refused.Message);
        }
        Assert.Equal(first.Version, (await registers.WriteAsync("k", One, idempotencyKey: "order-1")).Version);
        foreach (var key in (string?[])[null, CliKey, "paxos-retry-1", user.OwnKey(CliKey)])
            Assert.True((await registers.WriteAsync("k", One, idempotencyKey: key)).Happened);
        for (var i = 1U; i <= 2; i++)
        {
            var acquire = new LeaseCommand.Acquire($"lock-{i}", "owner", Process: i, TimeoutMs: 4000, Waits: false, Note: "");
            var leases = ((ILeaseSource)cluster["a"]).Leases!;
            Assert.NotEqual(0UL, LeaseAnswer.Decode(await leases.ApplyAsync(acquire.Encode(), LeaseMachine.TopicOf(i), default)).Token);
        }

        await cluster.CrashAsync("a");
        await cluster.Start("a", "paxos.log.idempotency-capacity = 2").ReadyAsync();
        Assert.True((await cluster["a"].Registers.WriteAsync("k", One, idempotencyKey: "order-2")).Happened);
    });
}
