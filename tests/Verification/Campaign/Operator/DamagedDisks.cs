using Paxos.Actors.Monitoring;
using Paxos.Actors.Storage;
using Paxos.Scenarios.Invariants;
using Paxos.TestKit.Runtime;

namespace Paxos.Verification.Campaign;

/// <summary>
/// Damages the stored bytes of a member, which must then refuse, or have everything that it has acknowledged. This fault belongs to the
/// operator, because a node that refuses is replaced, and the members change one at a time.
/// </summary>
/// <param name="random">Used for nothing else, so that this fault does not change the runs without it.</param>
internal sealed class DamagedDisks(World world, Site site, SeededRandom random)
{
    // Damage to the commits of the last second before a power loss may go unnoticed (docs/reference/formats.md).
    private static readonly TimeSpan LastMoments = TimeSpan.FromSeconds(1.1);

    /// <param name="replace">Gives a node an empty disk, and makes it a voter again.</param>
    public async Task RunAsync(Func<Server, Task> replace)
    {
        for (var left = random.Pick([0, 0, 0, 1, 2, 2]); left > 0 && site.Members.Count >= 3; left--)
        {
            var (node, isUsable) = (random.Pick(site.Members), false);
            await site.ClaimAsync([node], async () => isUsable = await DamageAsync(node));
            if (!isUsable)
                await replace(node);
            node.IsDamaged = false;
            await world.DelayAsync(random.Between(World.Seconds(0.5), World.Seconds(2)));
        }
    }

    // Returns false if the node must be replaced.
    private async Task<bool> DamageAsync(Server node)
    {
        var certain = await EndAsync(node);
        var all = Read(node);
        node.IsDamaged = true;
        var (file, what) = ByteDamage.Strike(node.Machine.Disk!.DataDirectory, random);
        node.Machine.Disk.SyncAll();
        world.Note(node.Name, $"has a damaged disk: {file} {what}");
        world.Count(Rare.SnapshotDamaged, file.StartsWith(DataDirectory.Snapshots, StringComparison.Ordinal));

        var left = Read(node, all);
        world.Count(Rare.StoreDamaged, left.HasLostRows);
        var loss = left.SilentLoss(certain ?? all);
        // The node need not notice this, and would then break the guarantees.
        if (loss is null && left.SilentLoss(all) is not null)
            return false;
        await site.StartAsync(node);
        if (loss is var (role, isInSegments))
        {
            world.Require(
                node.Machine.Running is null,
                LogInvariant.AcknowledgedIsDurable,
                () => $"{node.Name} has started without the last records of {role}. Its file {file} {what}.");
            world.Count(isInSegments ? Rare.SegmentsLostEnd : Rare.SqliteLostEnd);
        }

        var serves = await ServesAsync(node);
        world.Count(serves ? Rare.DamageSurvived : Rare.DamageRefused);
        return serves && !left.HasErrors;
    }

    // Returns the records whose loss the node must notice. Null: all.
    private async Task<StoredRecords?> EndAsync(Server node)
    {
        switch (random.Next(5))
        {
            case < 2:
                await site.Cluster.StopAsync(node.Machine);
                return null;
            case < 4:
                await site.Cluster.CrashAsync(node.Machine);
                return null;
            default:
                var certain = Read(node);
                await world.DelayAsync(LastMoments);
                await site.Cluster.LosePowerAsync(node.Machine);
                return certain;
        }
    }

    private async Task<bool> ServesAsync(Server node)
    {
        for (var wasReady = false; node.Machine.Node?.Status is { State: not (NodeState.Refused or NodeState.Failed) } status;)
        {
            // A group that readiness does not wait for may find the damage a moment later.
            if (wasReady)
                return true;
            wasReady = status.IsReady;
            await world.DelayAsync(World.Seconds(0.3));
        }

        return false;
    }

    private StoredRecords Read(Server node, StoredRecords? before = null) =>
        new(node.Machine.Disk!.DataDirectory, site.Cluster.PathOf("scratch"), before);
}
