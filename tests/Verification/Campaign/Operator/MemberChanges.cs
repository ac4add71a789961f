using Paxos.Actors.Exceptions;
using Paxos.Actors.Members;
using Paxos.Actors.Monitoring;
using Paxos.Protocol;

namespace Paxos.Verification.Campaign;

/// <summary>Changes the members as the manual says: one change at a time, repeated until the status shows that it has settled.</summary>
internal sealed class MemberChanges(World world, Site site)
{
    private const string Joins = "paxos.join = on\n";

    public async Task AddAsync()
    {
        var settings = Site.MembersSetting(site.Members.Select(member => member.Name)) + Joins;
        var added = site.AddNode(settings);
        await site.ClaimAsync([added], () => site.StartAsync(added));
        await UntilVoterAsync(added, members => members.AddAsync(added.Name));
        world.Count(Rare.Added);
    }

    /// <summary>The node gets an empty disk.</summary>
    public async Task ReplaceAsync(Server node)
    {
        await site.ClaimAsync([node], async () =>
        {
            if (node.Machine.Running is not null)
                await site.Cluster.CrashAsync(node.Machine);
            world.Note(node.Name, "gets a new disk");
            (node.Machine.Disk, node.IsDamaged) = (site.Cluster.NewDisk(), false);
            node.Settings = Site.MembersSetting(site.Members.Where(member => member != node).Select(member => member.Name)) + Joins;
            await site.StartAsync(node);
        });
        await UntilVoterAsync(node, members => members.ReplaceAsync(node.Name));
        world.Count(Rare.Replaced);
    }

    public async Task RemoveAsync(Server node)
    {
        var id = new NodeId(node.Name);
        await site.ClaimAsync([node], () => Task.FromResult(node.IsMember = false));
        await UntilSettledAsync(
            $"removes {id}", group => group.Voters.All(voter => voter.Id != id), members => members.RemoveAsync($"{id}"));
        await site.ClaimAsync([node], () => site.Cluster.StopAsync(node.Machine));
        world.Count(Rare.Removed);
    }

    public Task TransferAsync() => world.DisturbAsync(async () =>
        world.Count(Rare.Transferred, await TryAsync(members => members.TransferLeadershipAsync(world.Random.Pick(site.Members).Name))));

    private async Task UntilVoterAsync(Server node, Func<IMembers, Task> change)
    {
        while (node.Machine.Node is null)
            await world.DelayAsync(0.1, 0.1);
        var incarnation = node.Machine.Node.Status.Incarnation;
        await UntilSettledAsync($"makes {node.Name} a voter", group => group.Voters.Any(voter => voter.Incarnation == incarnation), change);
    }

    private Task UntilSettledAsync(string what, Func<GroupStatus, bool> isChanged, Func<IMembers, Task> change) => world.DisturbAsync(async () =>
    {
        world.Note(Site.Operator, what);
        while (!site.Members.All(member => member.Machine.Node?.Status is { HasSettled: true } status && isChanged(status.Groups[0])))
        {
            await world.DelayAsync(0.1, 0.5);
            await TryAsync(change);
        }

        world.Note(Site.Operator, "is done");
    });

    private async Task<bool> TryAsync(Func<IMembers, Task> call)
    {
        if (world.Random.Pick(site.Members).Machine.Node is not { } node)
            return false;
        try
        {
            await call(node.Members);
            return true;
        }
        catch (PaxosException)
        {
            return false;
        }
    }
}
