using Akka.Actor;
using Paxos.Actors.Log;
using Paxos.Actors.Monitoring;
using Paxos.TestKit.Runtime;

namespace Paxos.Verification.Campaign;

/// <summary>Makes a minority of a ready cluster sick. Its nodes stay up, and answer pings.</summary>
/// <remarks>Invariant: while a connected majority has been healthy for some seconds, each call of an app succeeds.</remarks>
internal sealed class SickMinority(World world, Site site, UnreliableNetwork network)
{
    private const int SettleSeconds = 2;
    private const int ProbeSeconds = 4;

    // Outlasts the timeout of the first call.
    private const int RestoreSeconds = 10;

    public Task RunAsync() => site.ClaimAsync(site.Members, async () =>
    {
        var groups = site.Members[0].Machine.Node!.Status.Groups;
        // Apps call the leader of the first group, so its sickness matters most.
        var others = site.Members.Where(member => member.Name != $"{groups[0].Leader}").ToList();
        var first = world.Random.Chance(0.8) ? site.Members.Except(others).Single() : world.Random.Pick(others);
        var sicknesses = new List<Sickness> { await InfectAsync(first, groups) };
        if (groups[0].Voters.Count >= 5)
            sicknesses.Add(await InfectAsync(world.Random.Pick(site.Members.Except([first]).ToList()), groups));

        await world.DelayAsync(World.Seconds(SettleSeconds));
        var app = site.Apps[0].Client!;
        await app.Process.RunAsync(() => new ServiceProbe(world, app).RunAsync(World.Seconds(ProbeSeconds)));

        foreach (var sickness in sicknesses)
        {
            world.Count(sickness.Event, sickness.HasHappened());
            await sickness.CureAsync();
        }
    });

    private async Task<Sickness> InfectAsync(Server victim, IReadOnlyList<GroupStatus> groups)
    {
        var group = world.Random.Pick(groups).Group;
        var leaders = groups.Select(each => $"{each.Leader}").Where(leader => leader != victim.Name).ToList();
        return world.Random.Next(6) switch
        {
            0 => await RestoreSlowlyAsync(victim, group),
            1 => StopReplica(victim, group),
            2 when leaders.Count > 0 => Cut(victim.Name, world.Random.Pick(leaders)),
            3 => BreakDisk(victim, "full", Rare.ServedBesideFullDisk, disk => disk.IsFull = true),
            4 => BreakDisk(victim, "failing", Rare.ServedBesideFailingDisk, disk => disk.FailsSync = _ => true),
            _ => BreakDisk(victim, "slow", Rare.ServedBesideSlowDisk, disk => disk.Latency = World.Seconds(world.Random.Pick([1, 10]))),
        };
    }

    private async Task<Sickness> RestoreSlowlyAsync(Server victim, string group)
    {
        world.Note(victim.Name, $"restarts, and restores {group} slowly");
        await RestartAsync(victim, VirtualExecutor.SlowRestore(group, RestoreSeconds));
        return new(Rare.ServedBesideRestore, () => StatusOf(victim, group).Applied == 0, () => Task.CompletedTask);
    }

    private Sickness StopReplica(Server victim, string group)
    {
        var supervisor = victim.Machine.Running!.System.ActorSelection($"/user/paxos/log-{group}");
        supervisor.Tell(new ReplicaStopped($"The campaign has stopped the replica of {group}."), ActorRefs.NoSender);
        return new(Rare.ServedBesideStoppedReplica, () => StatusOf(victim, group).IsStopped, () => RestartAsync(victim));
    }

    private Sickness Cut(string victim, string leader)
    {
        world.Note(victim, $"is cut off from {leader}");
        var end = network.Begin(LinkFault.Cut, (from, to) => (from, to) == (victim, leader) || (to, from) == (victim, leader));
        return new(Rare.ServedBesideCutLink, () => true, async () => end());
    }

    private Sickness BreakDisk(Server victim, string kind, string rare, Action<VirtualDisk> fault)
    {
        var disk = victim.Machine.Disk!;
        var (failures, latency) = (disk.Failures, disk.Latency);
        world.Note(victim.Name, $"has a {kind} disk");
        fault(disk);
        return new(rare, () => disk.Failures > failures || disk.Latency > latency, () =>
        {
            // The write in progress is still slow, and a role that has failed waits before it starts again.
            var rest = disk.Latency + World.Seconds(2);
            disk.Heal();
            return world.DelayAsync(rest);
        });
    }

    private async Task RestartAsync(Server node, string more = "")
    {
        await site.Cluster.CrashAsync(node.Machine);
        await site.StartAsync(node, more);
    }

    private static GroupStatus StatusOf(Server node, string group) => node.Machine.Node!.Status.Groups.Single(each => each.Group == group);

    /// <param name="Event">One of <see cref="Rare"/>.</param>
    private sealed record Sickness(string Event, Func<bool> HasHappened, Func<Task> CureAsync);
}
