using Paxos.Actors.Monitoring;

namespace Paxos.Verification.Campaign;

/// <summary>Does random maintenance, one task after the other, while faults happen.</summary>
internal sealed class Operator(World world, Site site, Disasters disasters, DamagedDisks damage)
{
    private const int MaxMembers = 5;

    private readonly MemberChanges changes = new(world, site);
    private readonly List<Server> removed = [];
    private readonly HashSet<Server> founders = [.. site.Members];

    public async Task RunAsync()
    {
        await MaintainAsync(world.Random.Pick([0, 0, 1, 2, 4]));
        await damage.RunAsync(replace: node => LeaveAsync(node, changes.ReplaceAsync));
        if (!site.HasLateGroup && world.Random.Chance(0.7))
            await AddLateGroupAsync();
        if (world.Plan.Disaster != Disaster.None)
        {
            await disasters.StrikeAsync(world.Plan.Disaster);
            founders.RemoveWhere(founder => founder != disasters.First);
            // They belong to the old cluster too, but may not know the first node of the new one.
            removed.Clear();
            var revivedAt = world.Random.Next(4);
            for (var step = 0; step < 3; step++)
            {
                if (step == revivedAt)
                    await disasters.ReviveAncestorsAsync();
                if (step < 2)
                    await changes.AddAsync();
            }
        }

        if (!site.HasLateGroup)
            await AddLateGroupAsync();
    }

    private async Task MaintainAsync(int tasks)
    {
        await UntilRunningAsync(site.Members);
        await world.DelayAsync(1, 4);
        for (var task = 0; task < tasks; task++)
        {
            var (members, node) = (site.Members, world.Random.Pick(site.Members));
            await (world.Random.Next(10) switch
            {
                0 or 1 or 2 when members.Count >= 3 => LeaveAsync(node, changes.ReplaceAsync),
                3 or 4 when members.Count >= 3 => LeaveAsync(node, RemoveAsync),
                < 6 when members.Count < MaxMembers => changes.AddAsync(),
                6 => changes.TransferAsync(),
                7 => RollAsync(),
                8 when removed.Count > 0 => ReviveAsync(),
                _ => disasters.BackUpAsync(),
            });
            await world.DelayAsync(0, 2);
        }
    }

    private Task LeaveAsync(Server node, Func<Server, Task> change)
    {
        founders.Remove(node);
        return change(node);
    }

    private async Task RemoveAsync(Server node)
    {
        await changes.RemoveAsync(node);
        removed.Add(node);
        if (world.Random.Chance(0.3))
            await ReviveAsync();
    }

    private Task ReviveAsync()
    {
        var node = removed[^1];
        removed.Remove(node);
        world.Count(Rare.RemovedCameBack);
        return site.ClaimAsync([node], () => site.StartAsync(node));
    }

    private async Task AddLateGroupAsync()
    {
        world.Note(Site.Operator, $"adds the group {world.Plan.Late}");
        world.Count(Rare.GroupAdded);
        world.Count(Rare.GroupAddedWithoutFounders, world.Era == 0 && founders.Count <= world.Plan.Founders / 2);
        site.HasLateGroup = true;
        await RollAsync();
    }

    private async Task RollAsync()
    {
        foreach (var node in site.Members)
        {
            await site.ClaimAsync([node], async () =>
            {
                await site.Cluster.StopAsync(node.Machine);
                node.HasLateGroup = site.HasLateGroup;
                await site.StartAsync(node);
            });
            // A node with a new group is not ready until a majority has the group.
            await UntilRunningAsync([node]);
            await world.DelayAsync(0, 1);
        }

        world.Count(Rare.Rolled);
    }

    private async Task UntilRunningAsync(IReadOnlyList<Server> nodes)
    {
        while (nodes.Any(node => node.Machine.Node?.Status.State != NodeState.Running))
            await world.DelayAsync(0.1, 0.1);
    }
}
