using Akka.Actor;
using Akka.Configuration;
using Akka.Coordination;
using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Coordination;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.Campaign;

/// <summary>Uses locks, elections and Akka.NET's leases. A call returns only what is held, a loss is told, and a cancelled call keeps nothing.</summary>
internal sealed class Locks(World world, Holders holders)
{
    /// <summary>No lock or session of the clients lasts longer without a renewal.</summary>
    public static readonly TimeSpan LongestTimeout = TimeSpan.FromSeconds(4);

    // Longer than any run, so only the cancelled call itself can free such a lock.
    private static readonly LockOptions Lasting = new() { Timeout = TimeSpan.FromHours(1) };

    private static readonly Config LeaseTimes = ConfigurationFactory.ParseString("heartbeat-timeout = 3s, heartbeat-interval = 600ms, lease-operation-timeout = 2s");

    private readonly List<(string Name, Client Client, int Era)> cancelled = [];
    private readonly Dictionary<Client, PaxosLease> leases = [];

    public async Task HoldAsync(Client client)
    {
        var options = new LockOptions { Timeout = World.Seconds(client.Random.Pick([1, 2, 4])) };
        using var patience = client.CancelAfter(0, 8);
        try
        {
            await (client.Random.Next(8) switch
            {
                0 or 1 => UseAsync(client, "the lock", options, async () => await client.Paxos.Lock("job", options).AcquireAsync(patience.Token), waits: true),
                2 or 3 or 4 => UseAsync(client, "the lock", options, () => client.Paxos.Lock("job", options).TryAcquireAsync(patience.Token), waits: false),
                5 => UseAsync(
                    client, "the election", options, async () => await client.Paxos.Election("boss", options).CampaignAsync(client.Name, patience.Token), waits: true),
                6 => CancelAsync(client),
                _ => UseLeaseAsync(client),
            });
        }
        catch (Exception e) when (IsExpected(client, e))
        {
            world.Count(Rare.Cancelled, e is OperationCanceledException);
        }
    }

    public async Task ObserveAsync(Client client)
    {
        using var enough = client.CancelAfter(2, 8);
        using var atTheEnd = world.Ending.Register(enough.Cancel);
        var (last, era) = (0UL, world.Era);
        try
        {
            await foreach (var leader in client.Paxos.Election("boss").ObserveAsync(enough.Token))
            {
                if (leader is null)
                    continue;
                // A restored cluster may name an old leader until its time is over.
                world.Require(
                    leader.Token > last || era != world.Era,
                    LogInvariant.NeverBackInTime,
                    () => $"{client.Name} has observed the leader {leader.Token} after the leader {last}.");
                world.Count(Rare.LeaderObserved, last > 0);
                last = leader.Token;
            }
        }
        catch (Exception e) when (IsExpected(client, e))
        {
            await client.DelayAsync(0.2, 1);
        }
    }

    /// <summary>Returns when the client has got the lock and the leadership that all clients have used.</summary>
    public static async Task TakeAllAsync(Client client)
    {
        await using var held = await client.Paxos.Lock("job").AcquireAsync();
        await using var leadership = await client.Paxos.Election("boss").CampaignAsync(client.Name);
    }

    public async Task CheckAsync(PaxosExtension node)
    {
        // A process takes its request back only while it lives, and while its node is a member.
        foreach (var (name, client, _) in cancelled.Where(each => !each.Client.Process.IsDead && each.Era == world.Era).ToList())
        {
            for (var deadline = world.Now + World.Seconds(15); await node.Lock(name).TryAcquireAsync() is null; await world.DelayAsync(0.2, 0.2))
                world.Require(world.Now < deadline, LogInvariant.Progress, () => $"{client.Name} has cancelled its request for {name}, but keeps the lock.");
        }
    }

    // A node refuses for good if it is not a member, if it ends, or if it lacks the group.
    private bool IsExpected(Client client, Exception e) =>
        e is OperationCanceledException or NotAppliedException { Reason: NotAppliedReason.NotMember } or LeaseException
        || (e is PaxosException && CoordinatedShutdown.Get(client.System).ShutdownReason is not null)
        || (e is ArgumentException && world.Plan.Late == LateGroup.Leases);

    private async Task UseAsync(Client client, string name, LockOptions options, Func<Task<IHeldLock?>> acquire, bool waits)
    {
        var began = world.Now;
        await using var held = await acquire();
        world.Count(Rare.LockTriedLate, !waits && world.Now - began > options.Timeout);
        if (held is null)
            return;
        world.Count(Rare.LockWaited, waits && world.Now - began > World.Seconds(0.1));
        world.Require(held.IsHeld || client.PausedUntil >= began, LogInvariant.OneHolder, () => $"{client.Name} has got {name}, but does not hold it.");
        holders.OnWon(name, client, held.Token, () => held.IsHeld);
        await client.DelayAsync(0, client.Random.Pick([0.3, 0.3, 3]));
        if (held.IsHeld)
            return;
        world.Count(Rare.LockLost);
        // Two waits, because a pause lets the timers of the first one fire in any order.
        await client.DelayAsync(0.01, 0.01);
        await client.DelayAsync(0.01, 0.01);
        world.Require(held.Lost.IsCancellationRequested, LogInvariant.OneHolder, () => $"{client.Name} has lost {name}, and was not told.");
    }

    private async Task CancelAsync(Client client)
    {
        var (name, era) = ($"cancelled/{world.NextUs}", world.Era);
        using var impatient = client.CancelAfter(0, 0.003);
        try
        {
            await using var held = await client.Paxos.Lock(name, Lasting).AcquireAsync(impatient.Token);
        }
        catch (OperationCanceledException)
        {
            world.Count(Rare.AcquireCancelled);
            cancelled.Add((name, client, era));
        }
    }

    private async Task UseLeaseAsync(Client client)
    {
        if (!leases.TryGetValue(client, out var lease))
            leases.Add(client, lease = new PaxosLease(LeaseSettings.Create(LeaseTimes, "singleton", client.Name), client.System));
        try
        {
            if (!await lease.Acquire() || lease.FencingToken is not { } token)
                return;
            world.Count(Rare.LeaseWon);
            holders.OnWon("the lease", client, token, () => lease.FencingToken == token);
            await client.DelayAsync(0, 3);
        }
        finally
        {
            await lease.Release();
        }
    }
}
