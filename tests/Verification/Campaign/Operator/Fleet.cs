using Paxos.Actors.Monitoring;
using Paxos.Scenarios.Invariants;
using Paxos.TestKit.Runtime;

namespace Paxos.Verification.Campaign;

/// <summary>Starts, wipes and ends nodes that all have the same settings, as an orchestrator does. Nobody types a command.</summary>
internal sealed class Fleet(World world, Site site)
{
    public const int Voters = 3;

    private const int Tasks = 3;

    /// <summary>The times are so short that ordinary faults also cause evictions.</summary>
    /// <remarks>The standing order is the worst case for wiped nodes.</remarks>
    public const string Healing = """
        paxos.auto-join = on
        paxos.bootstrap = on
        paxos.found-after = 2s
        paxos.healing { enabled = on, replace-after = 1s, evict-after = 3s, stable-after = 1s }
        paxos.insecure = [nodes]

        """;

    public static readonly string Settings = Healing + $$"""
        paxos.founders = [{{string.Join(", ", Site.NodeNames.Take(Voters))}}]
        paxos.discovery { method = config, service-name = nodes }
        akka.discovery.config.services.nodes.endpoints = [{{string.Join(", ", Site.NodeNames.Select(name => $"\"{VirtualCluster.AddressOf($"{name}")}\""))}}]
        """;

    /// <summary>True if all nodes agree that exactly they are the members, with the wanted number of voters.</summary>
    public bool IsHealed => site.Members.Select(member => member.Machine.Node?.Status).ToList() is var all && all.TrueForAll(status =>
        status is { HasSettled: true, Groups: [{ Voters.Count: Voters } group, ..] }
        && group.Epoch == all[0]!.Groups[0].Epoch
        && group.Voters.Concat(group.Learners).Select(member => member.Incarnation).ToHashSet().SetEquals(all.Select(each => each?.Incarnation)));

    public async Task RunAsync()
    {
        await HealAsync(() => world.Random.Chance(0.6) ? AddAsync() : Task.CompletedTask);
        for (var task = world.Random.Next(Tasks); task < Tasks; task++)
        {
            await world.DelayAsync(0, 2);
            await HealAsync(() => world.Random.Pick<Func<Server, Task>>([WipeAsync, ExchangeAsync, SuspendAsync])(world.Random.Pick(site.Members)));
        }

        var reasons = string.Join('\n', site.LogLines());
        world.Count(Rare.HealedWiped, reasons.Contains("replaces its predecessor, which", StringComparison.Ordinal));
        world.Count(Rare.HealedGone, reasons.Contains("takes the place of", StringComparison.Ordinal));
        world.Count(Rare.EvictedReturned, reasons.Contains("because it has come back", StringComparison.Ordinal));
    }

    /// <summary>Ends a run: all founders start with empty disks, but one member keeps running. It may be a founder itself.</summary>
    public async Task WipeFoundersAsync()
    {
        var kept = world.Random.Pick([site.Members[0], site.Members[^1]]);
        var wiped = site.Nodes.Take(Voters).Except([kept]).ToList();
        var survivor = kept.Machine.Node!.Status.Incarnation;
        wiped.ForEach(node => node.IsMember = false);
        await Task.WhenAll(wiped.Select(WipeAsync));
        await world.DelayAsync(5, 5);
        foreach (var status in wiped.Select(node => node.Machine.Node!.Status))
        {
            world.Require(
                status.State == NodeState.Forming || status.Groups[0].Voters.Concat(status.Groups[0].Learners).Any(member => member.Incarnation == survivor),
                LogInvariant.OneCluster,
                () => $"The empty node {status.Node} has founded a second cluster, or has begun to. {status.Reason}");
        }

        world.Count(wiped.Count == Voters ? Rare.FoundersWiped : Rare.MajorityWiped);
    }

    private Task HealAsync(Func<Task> damage) => world.DisturbAsync(async () =>
    {
        await damage();
        while (!IsHealed)
        {
            await world.DelayAsync(0.1, 0.1);
            foreach (var group in site.Members.Select(member => member.Machine.Node?.Status.Groups[0]).OfType<GroupStatus>())
            {
                // A node that replaces a voter is a learner until it has caught up.
                world.Require(
                    group.Voters.Count + Math.Min(group.Learners.Count, 1) >= Voters,
                    LogInvariant.KeepsVoters,
                    () => $"Self-healing has left {group.Voters.Count} voters and {group.Learners.Count} learners in configuration {group.Epoch}.");
            }
        }
    });

    private Task AddAsync()
    {
        var added = site.AddNode(Settings);
        return site.ClaimAsync([added], () => site.StartAsync(added));
    }

    public Task WipeAsync(Server node) => site.ClaimAsync([node], async () =>
    {
        await site.Cluster.LosePowerAsync(node.Machine);
        world.Note(node.Name, "gets a new disk");
        node.Machine.Disk = site.Cluster.NewDisk();
        await site.StartAsync(node);
    });

    public async Task ExchangeAsync(Server node)
    {
        await site.ClaimAsync([node], () =>
        {
            node.IsMember = false;
            return site.Cluster.LosePowerAsync(node.Machine);
        });
        await world.DelayAsync(0, 5);
        await AddAsync();
    }

    private Task SuspendAsync(Server node) => site.ClaimAsync([node], async () =>
    {
        await site.Cluster.StopAsync(node.Machine);
        await world.DelayAsync(3, 8);
        await site.StartAsync(node);
    });
}
