using Akka.Event;
using Paxos.Actors.State;
using Paxos.Actors.Storage;

namespace Paxos.Actors.Log;

/// <summary>Replaces the damaged snapshots of one log with a snapshot of the state in memory.</summary>
internal sealed class SnapshotRepair(LogContext log, ILoggingAdapter logger)
{
    private DamageBoard Damage => log.Group.Node.Board.Reported.Damage;

    // On the board, because the learner may restart before the repair has ended.
    private SortedDictionary<ulong, string> Damaged => log.Board.DamagedSnapshots;

    /// <summary>Returns true if the learner must write a snapshot. Until that has succeeded, the damage is found again.</summary>
    public bool OnDamaged(SnapshotDamaged found, ulong appliedThrough)
    {
        // A newer snapshot has replaced the file since the look.
        if (found.Mistake is null ? found.Slot != log.Board.SnapshotSlot || !HeldFiles.IsGone(found.Path) : HeldFiles.IsGone(found.Path))
            return false;
        Damaged[found.Slot] = found.Path;
        Damage.Report(
            found.Path,
            $"The snapshot {found.Path} is {(found.Mistake is null ? "missing" : $"damaged: {found.Mistake}")}. The node writes it again. "
            + $"If this lasts, look in the node's log for the cause. {StorageFault.OrReplace}",
            logger);
        CleanUp.Try(log.Snapshots.RestoreDirectory);
        return appliedThrough >= found.Slot;
    }

    /// <summary>Returns true if a snapshot of the state in memory would replace a damaged one.</summary>
    public bool IsDue(ulong appliedThrough) => Damaged.Keys.Any(slot => slot <= appliedThrough);

    /// <summary>The learner has started from the snapshot of this slot.</summary>
    public void OnLoaded(ulong slot) => log.Board.PublishSnapshot(slot);

    /// <summary>The snapshot of this slot is durable, whoever has written it.</summary>
    public void OnDurable(ulong slot)
    {
        log.Board.PublishSnapshot(slot);
        foreach (var (old, path) in Damaged.Where(each => each.Key <= slot).ToList())
        {
            if (old < slot && !CleanUp.Try(() => log.Snapshots.Delete(old)))
                continue;
            Damaged.Remove(old);
            Damage.OnRepaired(path, logger);
        }
    }
}
