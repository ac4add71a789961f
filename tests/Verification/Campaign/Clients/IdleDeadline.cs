using Paxos.Actors;
using Paxos.Actors.Leases;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Registers;
using Paxos.Coordination;
using Paxos.Protocol;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.Campaign;

/// <summary>
/// Checks that a deadline comes in an idle group whose leaders change: never early, and at most two seconds and an election later for each
/// failover. It runs after the clients have ended, because each of their writes would carry the time.
/// </summary>
internal sealed class IdleDeadline(World world, Site site)
{
    private const string Name = "deadline";

    // The clocks drift by up to 5 %.
    private const double Drift = 1.06;

    private static readonly TimeSpan Lifetime = World.Seconds(5);
    private static readonly TimeSpan MaxLoss = World.Seconds(2);

    // For the entry at the deadline, and for elections that this check has not caused.
    private static readonly TimeSpan Slack = World.Seconds(1);

    private PaxosExtension AnyNode => world.Random.Pick(site.Members).Machine.Node!;

    public async Task CheckAsync()
    {
        var (app, began) = (site.Apps[0], world.Now);
        var (what, group, isPending) = await BeginAsync(app.Client!.Paxos);
        await site.Cluster.CrashAsync(app.Machine);
        var (latest, ledSince, term) = (world.Now + (Lifetime * Drift) + Slack, world.Now, NextTerm());
        for (var changes = 0; await isPending(); await world.DelayAsync(0.2, 0.2))
        {
            world.Require(
                world.Now <= latest,
                LogInvariant.Progress,
                () => $"{what} of {Lifetime.TotalSeconds} s has outlasted {(world.Now - began).TotalSeconds:F1} s and {changes} leaders.");
            if (world.Now - ledSince < term)
                continue;
            var failed = world.Now;
            var hasChanged = await ChangeLeaderAsync(group);
            world.Count(Rare.IdleDeadline, hasChanged && await isPending());
            changes++;
            latest += (failed - ledSince < MaxLoss ? failed - ledSince : MaxLoss) + (world.Now - failed);
            (ledSince, term) = (world.Now, NextTerm());
        }

        world.Require(
            (world.Now - began) * Drift >= Lifetime,
            LogInvariant.NothingEndsEarly,
            () => $"{what} of {Lifetime.TotalSeconds} s has ended after {(world.Now - began).TotalSeconds:F1} s.");
    }

    private TimeSpan NextTerm() => world.Random.Chance(0.3)
        ? world.Random.Between(TimeSpan.Zero, World.Seconds(1))
        : world.Random.Between(World.Seconds(3.5), World.Seconds(4.5));

    private async Task<(string What, string Group, Func<Task<bool>> IsPending)> BeginAsync(IPaxos app)
    {
        var registers = $"{RegisterGroups.NameOf(AnyNode.Settings.KeyLayout.GroupOf(Name))}";
        switch (world.Random.Next(3))
        {
            case 0:
                await app.Registers.WriteAsync(Name, new byte[1], ttl: Lifetime);
                return ("A time to live", registers, HasKeyAsync);
            case 1:
                var session = await app.Registers.OpenSessionAsync(Lifetime);
                await app.Registers.PutAsync(Name, new byte[1], new RegisterOptions { Session = session.Id });
                return ("A dead app's session", registers, HasKeyAsync);
            default:
                await app.Lock(Name, new LockOptions { Timeout = Lifetime }).AcquireAsync();
                return ("A dead holder's lock", LeaseGroup.Name, async () => (await AnyNode.ListLocksAsync(Name)).Items.Count > 0);
        }

        async Task<bool> HasKeyAsync() => await AnyNode.Registers.ReadAsync(Name) is not null;
    }

    // Returns true if the group has another ballot now.
    private async Task<bool> ChangeLeaderAsync(string group)
    {
        await UntilLedAsync();
        var before = StatusOf(site.Members[0], group)!;
        var leader = site.Members.First(member => new NodeId(member.Name) == before.Leader);
        world.Random.Pick(site.Members).Machine.ShiftClock(world.Random.Between(TimeSpan.FromHours(-2), TimeSpan.FromHours(2)));
        switch (world.Random.Next(4))
        {
            case 0:
                await site.Cluster.CrashAsync(leader.Machine);
                await site.StartAsync(leader);
                break;
            case 1:
                await site.Cluster.StopAsync(leader.Machine);
                await site.StartAsync(leader);
                break;
            case 2:
                world.Note(leader.Name, "pauses");
                leader.Machine.Running!.Process.Pause();
                await world.DelayAsync(1, 1.5);
                leader.Machine.Running.Process.Resume();
                break;
            default:
                await Task.WhenAll(site.Members.Select(member => site.Cluster.LosePowerAsync(member.Machine)));
                await Task.WhenAll(site.Members.Select(node => site.StartAsync(node)));
                break;
        }

        await UntilLedAsync();
        return StatusOf(site.Members[0], group)!.Ballot != before.Ballot;

        Task UntilLedAsync() => world.ProgressAsync(
            () => site.Members.All(member => member.Machine.Node!.Status.IsReady)
                && site.Members.Select(member => StatusOf(member, group)?.Leader).Distinct().ToList() is [not null],
            () => $"the members do not agree on the leader of {group}");
    }

    private static GroupStatus? StatusOf(Server member, string group) =>
        member.Machine.Node!.Status.Groups.FirstOrDefault(each => each.Group == group);
}
