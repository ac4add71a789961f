using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Offline;
using Paxos.Protocol;

namespace Paxos.Verification.Campaign;

/// <summary>Takes backups, and begins a new cluster after all nodes of the old one were lost.</summary>
internal sealed class Disasters(World world, Site site, Workloads workloads, UnreliableNetwork network)
{
    private static readonly RestoreOptions Options = new() { Replace = true, Grace = Locks.LongestTimeout + TimeSpan.FromSeconds(1) };

    private (string File, TimeSpan Began)? backup;
    private IReadOnlyList<Server> ancestors = [];
    private Server? first;

    /// <summary>The first node of the new cluster, which the old nodes know. Null: there was no disaster.</summary>
    public Server? First => first;

    public async Task BackUpAsync()
    {
        for (; ; await world.DelayAsync(0.2, 1))
        {
            if (world.Random.Pick(site.Members).Machine is not { Node: { } node, Running.Process: var process })
                continue;
            var began = world.Now;
            using var copy = new MemoryStream();
            using var patience = new CancellationTokenSource(World.Seconds(10), process.Clock);
            try
            {
                await node.BackupAsync(copy, patience.Token);
            }
            catch (Exception e) when (e is PaxosException or OperationCanceledException)
            {
                continue;
            }

            backup = (site.Cluster.PathOf("backup"), began);
            Save(copy, backup.Value.File);
            world.Note(Site.Operator, "has taken a backup");
            world.Count(Rare.BackedUp);
            return;
        }
    }

    /// <summary>All members lose power for good. One machine gets a new disk, and begins the new cluster.</summary>
    public async Task StrikeAsync(Disaster disaster)
    {
        if (disaster == Disaster.Restore && backup is null)
            await BackUpAsync();
        await world.DelayAsync(0, 2);
        var members = site.Members;
        await site.ClaimAsync(members, async () =>
        {
            var ends = members.Select(member => site.Cluster.LosePowerAsync(member.Machine)).ToList();
            world.Era++;
            await Task.WhenAll(ends);
            first = world.Random.Pick(members);
            ancestors = [.. members.Where(member => member != first)];
            foreach (var ancestor in ancestors)
                ancestor.IsMember = false;
            await (disaster == Disaster.Restore ? RestoreAsync(first) : RecoverAsync(first, world.Random.Pick(members), wasAlone: members.Count == 1));
            first.Settings = Site.MembersSetting([first.Name]);
            await site.StartAsync(first);
        });
    }

    /// <summary>The other nodes of the old cluster start again. The apps cannot reach them, because they would serve old data at first.</summary>
    public Task ReviveAncestorsAsync() => site.ClaimAsync(ancestors, async () =>
    {
        var (old, apps) = (ancestors.Select(node => node.Name).ToList(), site.Apps.Select(app => app.Name).ToList());
        network.Begin(LinkFault.Cut, (from, to) => apps.Contains(from) && old.Contains(to));
        foreach (var ancestor in ancestors)
            await site.StartAsync(ancestor);
    });

    public async Task CheckAncestorsAsync()
    {
        foreach (var ancestor in ancestors.Where(node => node.Machine.Node is not null))
        {
            await world.ProgressAsync(
                () => ancestor.Machine.Node!.Status.State == NodeState.Refused, () => $"{ancestor.Name} of the cluster before the restore has not stopped");
            world.Count(Rare.AncestorStopped);
        }
    }

    // Asynchronous I/O would leave the simulation.
    private static void Save(MemoryStream copy, string file) => File.WriteAllBytes(file, copy.ToArray());

    private async Task RestoreAsync(Server node)
    {
        var (file, began) = backup!.Value;
        node.Machine.Disk = site.Cluster.NewDisk();
        world.Note(Site.Operator, $"restores the backup on {node.Name}");
        var summary = await PaxosBackup.RestoreAsync(
            site.Cluster.CommandOn(node.Machine), file, node.Machine.Disk.DataDirectory, Options, new NodeId(node.Name), cluster: null, protocol: null, default);
        workloads.Forget(began, ledgerSince: summary.OmittedGroups.Contains(Ledger.Name) ? TimeSpan.Zero : began);
        world.Count(Rare.Restored);
    }

    private async Task RecoverAsync(Server node, Server survivor, bool wasAlone)
    {
        var old = survivor.Machine.Disk!.DataDirectory;
        node.Machine.Disk = site.Cluster.NewDisk();
        world.Note(Site.Operator, $"recovers the disk of {survivor.Name} on {node.Name}");
        await ClusterRecovery.RunAsync(
            old, node.Machine.Disk.DataDirectory, new NodeId(node.Name), options: Options, platform: site.Cluster.CommandOn(node.Machine));
        // One of several voters may have been behind, so nothing is certain to be on its disk.
        if (!wasAlone)
            workloads.Forget(TimeSpan.Zero, TimeSpan.Zero);
        world.Count(Rare.Recovered);
    }
}
