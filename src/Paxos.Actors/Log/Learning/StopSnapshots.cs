using Akka.Event;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>Saves an app's machine at an orderly stop, so that the next release replays none of this release's commands.</summary>
/// <remarks>
/// Invariant: the log and the ordinary snapshots do not depend on these files. So deleting them leads back to the state before a faulty
/// release, and a damaged one costs only a replay.
/// </remarks>
internal sealed class StopSnapshots(LogContext log, Replica replica, ILoggingAdapter logger)
{
    // If the newest is deleted for a rollback, the replay begins at the one before.
    private const int Kept = 2;

    // The calls and the version of the machine in the newest snapshot of either kind. Other entries do not run the app's code.
    private (ulong Index, int Version) saved;
    private (ulong Index, int Version) beingWritten;

    private SnapshotFiles Files => log.Snapshots;

    private (ulong Index, int Version) Current => (replica.Index, replica.Version);

    /// <summary>Restores the newest intact file, and starts the learner at the ordinary snapshot. False: there is no such file.</summary>
    public bool TryStart(Learner learner, Effects effects)
    {
        if (log.Record is null || Files.Beside(SnapshotFiles.AtStop) is not [_, ..] all)
            return false;
        var ordinary = Files.Newest;
        var state = ordinary == 0 ? null : SnapshotFiles.StateIn(Files.PathOf(ordinary));
        if ((ordinary > 0 && state is null) || !all.Exists(file => file.Slot > ordinary && TryRestore(file.Slot)))
            return false;
        Files.SyncDirectory();
        learner.Start(ordinary, state?.Configurations.LastOrDefault(), effects, Files.SizeOf(ordinary), state?.Ballot ?? Ballot.None);
        return true;
    }

    /// <summary>The replica has restored a snapshot of either kind.</summary>
    public void OnRestored() => saved = Current;

    public void OnOrdinaryBegun() => beingWritten = Current;

    public void OnOrdinaryWritten() => saved = beingWritten;

    /// <summary>Deletes the files that an ordinary snapshot has made needless.</summary>
    public void DeleteThrough(ulong slot)
    {
        if (log.Record is not null)
            CleanUp.Try(() => Delete(Files.Beside(SnapshotFiles.AtStop).Where(file => file.Slot <= slot)));
    }

    /// <summary>Saves the state on the caller's thread, if it has changed.</summary>
    public void Write(TimeSpan within)
    {
        if (log.Record is null || Current == saved || replica.RestoreChangedHash)
            return;
        using var deadline = new CancellationTokenSource(within, log.Group.Node.Platform.Time);
        try
        {
            deadline.Token.ThrowIfCancellationRequested();
            Files.WriteBeside(replica.AppliedSlot, SnapshotFiles.AtStop, replica.FreezeWithHistory(), deadline.Token);
            Delete(Files.Beside(SnapshotFiles.AtStop).Skip(Kept));
            logger.Info("Group {0} has saved its state of slot {1} for the next start.", log.Group.Group, replica.AppliedSlot);
        }
        // Freeze is the app's code.
        catch (Exception e)
        {
            logger.Warning(
                "Group {0} has not saved its state at the stop, so the next start replays its log and checks the results. {1}",
                log.Group.Group,
                deadline.IsCancellationRequested
                    ? "The time of akka.coordinated-shutdown.phases.actor-system-terminate.timeout was too short."
                    : StopAdvice.Describe(e));
        }
    }

    private static void Delete(IEnumerable<(ulong Slot, string Path)> files)
    {
        foreach (var (_, path) in files)
            File.Delete(path);
    }

    private bool TryRestore(ulong slot) => Files.TryRestore(
        slot,
        SnapshotStore.StopsIfItFails(replica.Restore),
        (path, mistake) => logger.Warning("The snapshot {0} is damaged, so the node replays the log instead. {1}", path, mistake.Message),
        SnapshotFiles.AtStop);
}
