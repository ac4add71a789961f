using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Offline;
using Paxos.Scenarios.Invariants;
using Paxos.TestKit.Runtime;

namespace Paxos.Verification.Campaign;

/// <summary>
/// What orchestrators do to a self-healing cluster, with the checks of its four invariants. These are about a single fault, so each mishap
/// begins in a calm.
/// </summary>
internal sealed class Mishaps(World world, Site site, Fleet fleet)
{
    private VirtualAssociations Associations => site.Cluster.Network.Associations;

    private List<Server> Voters =>
        [.. site.Members.Where(member => StatusOf(member).Groups[0].Voters.Any(voter => $"{voter.Id}" == member.Name))];

    public async Task RunAsync()
    {
        List<Func<Task>> kinds = [ReplaceInHasteAsync, ReuseAddressAsync, StartKeptVolumeAsync, MountLateAsync];
        for (var count = 0; count < 2; count++)
        {
            var mishap = world.Random.Pick(kinds);
            kinds.Remove(mishap);
            await world.DisturbAsync(async () =>
            {
                // A change that the last fault has caused may still be on its way.
                await world.DelayAsync(1, 1);
                await HealedAsync();
                await mishap();
                await HealedAsync();
            });
        }
    }

    /// <summary>Ends a run: a member behind a proxy returns empty, as the only founder. It knows no address but its own.</summary>
    public async Task ReturnBehindProxyAsync(Server founder)
    {
        var misled = Associations.Misled;
        Associations.Proxies[founder.Name] = world.Random.Pick([Proxy.Closes, Proxy.StaysSilent]);
        await site.Cluster.CrashAsync(founder.Machine);
        await world.DelayAsync(5, 20);
        (founder.IsMember, founder.Machine.Disk) = (false, site.Cluster.NewDisk());
        founder.Settings = Fleet.Healing + Site.MembersSetting([founder.Name]);
        await site.StartAsync(founder);
        await world.DelayAsync(4, 4);
        world.Require(
            StatusOf(founder) is not { State: NodeState.Running, Groups: [{ Voters.Count: 1 }, ..] },
            LogInvariant.OneCluster,
            () => $"{founder.Name} has founded a second cluster, although the members can reach it.");
        world.Count(Rare.FounderBehindProxy, Associations.Misled > misled);
    }

    private static NodeStatus StatusOf(Server node) => node.Machine.Node!.Status;

    private Task HealedAsync() => world.ProgressAsync(() => fleet.IsHealed && AreAllReady(), () => "the cluster has not healed");

    private bool AreAllReady() => site.Members.All(member => StatusOf(member).IsReady);

    private async Task ReplaceInHasteAsync()
    {
        for (var round = 0; round < 2; round++)
        {
            var (victim, keepsId) = (world.Random.Pick(Voters), round > 0 || world.Random.Chance(0.5));
            await (keepsId ? fleet.WipeAsync(victim) : fleet.ExchangeAsync(victim));
            var added = keepsId ? victim : site.Nodes[^1];
            added.Machine.Disk!.Latency = World.Seconds(0.02);
            await world.ProgressAsync(() => StatusOf(added).IsReady && AreAllReady(), () => "not all nodes are ready", everySeconds: 0.01);
            var running = site.Members.Select(member => StatusOf(member).Incarnation).ToList();
            foreach (var group in StatusOf(added).Groups.Where(_ => keepsId || running.Count == Fleet.Voters))
            {
                world.Require(
                    group.Voters.Count(voter => running.Contains(voter.Incarnation)) - 1 > group.Voters.Count / 2,
                    LogInvariant.KeepsVoters,
                    () => $"All nodes are ready, but group {group.Group} cannot lose a voter.");
            }
            added.Machine.Disk.Heal();
        }
        world.Count(Rare.ReplacedInHaste);
    }

    private async Task ReuseAddressAsync()
    {
        var (voters, misled) = (Voters, Associations.Misled);
        var dead = world.Random.Pick(voters);
        voters.Remove(dead);
        await site.Cluster.CrashAsync(dead.Machine);
        Associations.StaleNames[dead.Name] = world.Random.Pick(voters).Name;
        await world.DelayAsync(2, 3);
        try
        {
            await Task.WhenAll(voters.Select(voter => voter.Machine.Node!.Registers.RangeAsync("none/")));
        }
        catch (PaxosException e)
        {
            world.Require(false, LogInvariant.Progress, () => $"The old address of {dead.Name} has stopped a majority: {e.Message}");
        }
        world.Count(Rare.AddressReused, Associations.Misled > misled);
        Associations.StaleNames.Clear();
        await site.StartAsync(dead);
    }

    // The run ends if a member stops taking part.
    private async Task StartKeptVolumeAsync()
    {
        var stale = site.AddNode("");
        (stale.IsMember, stale.Settings) = (false, Fleet.Healing + Site.MembersSetting([stale.Name]));
        await site.StartAsync(stale);
        await stale.Machine.Node!.ReadyAsync();
        await site.Cluster.StopAsync(stale.Machine);
        var lost = stale.Machine.Disk!.DataDirectory;
        stale.Machine.Disk = site.Cluster.NewDisk();
        await ClusterRecovery.RunAsync(
            lost, stale.Machine.Disk.DataDirectory, options: new() { Replace = true }, platform: site.Cluster.CommandOn(stale.Machine));
        stale.Settings = Fleet.Healing + Site.MembersSetting(site.Members.Select(member => member.Name));
        await site.StartAsync(stale);
        await world.ProgressAsync(
            () => site.Members.All(member => StatusOf(member).Notices.Any(line => line.Contains("also named", StringComparison.Ordinal))),
            () => $"not all members report the stale node {stale.Name}");
        await site.Cluster.StopAsync(stale.Machine);
        world.Count(Rare.KeptVolume);
    }

    private async Task MountLateAsync()
    {
        var node = world.Random.Pick(site.Members);
        var volume = node.Machine.Disk!;
        await fleet.WipeAsync(node);
        await world.DelayAsync(1, 5);
        await site.Cluster.StopAsync(node.Machine);
        (node.Machine.Disk, node.MayBeReplaced) = (volume, true);
        await site.StartAsync(node);
        await world.DelayAsync(3, 3);
        await world.ProgressAsync(() => fleet.IsHealed || node.Machine.Node!.StartsOver, () => $"{node.Name} stays out with its volume");
        if (node.Machine.Node!.StartsOver)
        {
            await site.Cluster.StopAsync(node.Machine);
            await site.StartAsync(node);
            world.Count(Rare.LateVolume);
        }
        node.MayBeReplaced = false;
    }
}
