using Akka.Event;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Storage;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>The replica must stop instead of taking another node's snapshot. The message says why, and what to do.</summary>
internal sealed class StateNotKeptException(string advice, Exception? cause = null) : Exception(advice, cause);

/// <summary>Keeps the state of a replica that has differed from others, because it may be the only right one.</summary>
/// <remarks>
/// Invariant: from a difference in results until a majority has the replica's results, a file with the suffix .differs exists. While it
/// does, no snapshot of another node replaces the state before the state is in a file with the suffix .aside. Only an operator removes that
/// file. A saved state is dropped only if the replica has computed it again, because the node may have restarted with the faulty release.
/// A difference that is only in the hash never stops the replica, so such a state is kept only if there is room for it.
/// </remarks>
internal sealed class DifferingState
{
    private const string Differs = ".differs";
    private const string Aside = ".aside";

    private readonly LogContext log;
    private readonly Replica replica;
    private readonly Action wake;
    private readonly ILoggingAdapter logger;
    private readonly Lock gate = new();
    private readonly DurableFile files = new();
    private readonly DifferenceMark inHash;

    // An old data directory has .differs for a hash too. This mark says that the file is for results.
    private readonly DifferenceMark inResults;

    // The slot of the newest difference in results. It is also set if the disk has refused the file.
    private ulong? since;

    private ulong lastAgreed;

    // The state that an earlier process has saved, until the replica has reached its slot with the same digest.
    private (ulong Slot, ulong? Digest)? unmatched;

    // A state that is being saved in the background. The gate orders that write with those of the learner.
    private Task saving = Task.CompletedTask;
    private bool isSavingWanted;

    /// <param name="wake">Causes a step of the learner. Any thread may call it.</param>
    public DifferingState(LogContext log, Replica replica, Action wake, ILoggingAdapter logger)
    {
        (this.log, this.replica, this.wake, this.logger) = (log, replica, wake, logger);
        CleanUp.Try(Snapshots.RestoreDirectory);
        since = Snapshots.Beside(Differs) is [var (slot, _), ..] ? slot : null;
        inHash = new DifferenceMark(Snapshots, ".hash-differs");
        inResults = new DifferenceMark(Snapshots, ".results-differ");
        if (since is null)
            inResults.Clear();
        // A file that cannot be read matches no state, so it is kept.
        if (Saved() is (var saved, { } path))
            unmatched = (saved, SnapshotFiles.StateIn(path)?.Digest);
        ShowAside();
    }

    /// <summary>True from a difference in results or in the hash until a majority agrees with the replica.</summary>
    public bool IsUnsettled => since is not null || IsHashInDoubt;

    public bool IsHashInDoubt => inHash.Slot is not null;

    private SnapshotFiles Snapshots => log.Snapshots;

    private bool MayBeOnlyInHash => inResults.Slot is null && replica.StateHashAt(replica.AppliedSlot) is not null;

    /// <summary>Returns true if the replica's results have differed from others, and no majority has agreed with it since.</summary>
    public static bool HasDiffered(SnapshotFiles snapshots) => snapshots.Beside(Differs) is not [];

    /// <summary>Another replica differs. This one still serves, so it saves its state in the background.</summary>
    /// <param name="isOnlyInState">True: no result depends on the difference yet, so the empty file .hash-differs is enough.</param>
    public void OnDisagreement(bool isOnlyInState)
    {
        if (isOnlyInState)
        {
            TryToRemember(() => inHash.Set(replica.AppliedSlot));
            return;
        }
        Mark();
        if (saving.IsCompleted)
            TryToRemember(SaveInBackground);
    }

    /// <summary>The replica stops. The file gets its state, because after a restart its log may not lead up to this slot.</summary>
    public void OnDiverged()
    {
        Mark();
        TryToRemember(() => Save());
    }

    /// <summary>The replica's own snapshot of this slot is durable. It continues a saved state that the replica has matched.</summary>
    public void OnOwnSnapshot(ulong slot)
    {
        if (since is null || unmatched is not null || !saving.IsCompleted)
            return;
        TryToRemember(() =>
        {
            if (Saved() is (var saved, { } path) && saved <= slot)
                files.Replace(path, []);
        });
    }

    /// <summary>Call this after each step of the learner, before its effects.</summary>
    /// <param name="agreed">See <see cref="DigestComparison.AgreedSlot"/>.</param>
    /// <param name="confirmed">See <see cref="DigestComparison.ConfirmedSlot"/>.</param>
    public void OnStep(ulong agreed, ulong confirmed)
    {
        if (confirmed >= inHash.Slot)
            inHash.Clear();
        if (unmatched is (var slot, { } digest) && replica.RecentDigestAt(slot) == digest)
            unmatched = null;
        if (!saving.IsCompleted)
            return;
        if (agreed > lastAgreed && agreed >= since)
            CleanUp.Try(OnAgreed);
        lastAgreed = agreed;
    }

    /// <summary>Call this before the snapshot of another node replaces the state.</summary>
    /// <exception cref="StateNotKeptException">The state must stay.</exception>
    public void KeepAside()
    {
        if (since is not null)
            KeepOrStop();
        else if (inHash.Slot is not null)
            KeepIfThereIsRoom();
        inHash.Clear();
    }

    private void KeepIfThereIsRoom()
    {
        try
        {
            if (replica.AppliedSlot == 0 || Snapshots.Beside(Aside) is not [])
                return;
            Snapshots.WriteBeside(replica.AppliedSlot, Aside, replica.Freeze());
            ShowAside();
        }
        // Freeze is the app's code.
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            logger.Warning(
                "Group {0}: this replica had another hash than others, and takes their state without keeping its own aside. {1}",
                log.Group.Group, StopAdvice.Describe(e));
        }
    }

    private void KeepOrStop()
    {
        try
        {
            var state = Save();
            // If the kind of the difference is unknown, a second file is better than a stop. The replica stops only if it cannot save.
            if (state is not null && !MayBeOnlyInHash && Snapshots.Beside(Aside) is [var (_, first), ..])
                throw new StateNotKeptException(StopAdvice.OfSecondState(first, log));
            End(state);
        }
        catch (Exception e) when (e is not (StateNotKeptException or OutOfMemoryException))
        {
            throw new StateNotKeptException(StopAdvice.OfUnsavedState(e, log), e);
        }
    }

    private void Mark()
    {
        TryToRemember(() => inResults.Set(replica.AppliedSlot));
        if (since is not null)
            return;
        since = replica.AppliedSlot;
        TryToRemember(() => files.Replace(Snapshots.PathOf(replica.AppliedSlot) + Differs, []));
    }

    private void SaveInBackground()
    {
        if (Saved().Path is not null)
            return;
        var (slot, view) = (replica.AppliedSlot, replica.Freeze());
        (since, isSavingWanted) = (Math.Max(since ?? 0, slot), true);
        saving = log.Group.Node.Platform.WriteInBackground(() =>
        {
            lock (gate)
            {
                if (isSavingWanted)
                    TryToRemember(() => Snapshots.WriteBeside(slot, Differs, view));
                return 0;
            }
        });
        saving.ConfigureAwait(false).GetAwaiter().OnCompleted(wake);
    }

    // Beside an earlier state, the file keeps its name until the operator has made room.
    private void OnAgreed()
    {
        if (unmatched is null || Snapshots.Beside(Aside) is [])
            End(unmatched is null ? null : Saved().Path);
    }

    private void End(string? stateToKeep)
    {
        if (stateToKeep is not null)
            files.Move(stateToKeep, Path.ChangeExtension(stateToKeep, Aside), overwrite: false);
        Forget(but: null);
        inResults.Clear();
        (since, unmatched) = (null, null);
        if (stateToKeep is not null)
            ShowAside();
    }

    // Returns the file with the replica's own state, or null if it has none.
    private string? Save()
    {
        lock (gate)
            isSavingWanted = false;
        var (slot, path) = Saved();
        if (path is null)
            unmatched = null;
        if (replica.AppliedSlot > slot && unmatched is null)
        {
            Snapshots.WriteBeside(replica.AppliedSlot, Differs, replica.Freeze());
            (since, path) = (Math.Max(since ?? 0, replica.AppliedSlot), Snapshots.PathOf(replica.AppliedSlot) + Differs);
            Forget(but: path);
        }
        return path;
    }

    private (ulong Slot, string? Path) Saved() => Snapshots.Beside(Differs).Find(file => new FileInfo(file.Path).Length > 0);

    private void Forget(string? but)
    {
        foreach (var (_, path) in Snapshots.Beside(Differs).Where(file => file.Path != but))
            File.Delete(path);
    }

    private void TryToRemember(Action write)
    {
        try
        {
            write();
        }
        // Freeze is the app's code.
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            logger.Error(
                "Group {0}: this replica differs from other replicas, but cannot record that on its disk. "
                + "Copy the data directory before a restart. {1}",
                log.Group.Group, StopAdvice.Describe(e));
        }
    }

    private void ShowAside()
    {
        foreach (var (slot, path) in Snapshots.Beside(Aside))
            ShowAside(slot, path);
    }

    private void ShowAside(ulong slot, string path)
    {
        var text = $"In group {log.Group.Group}, the replica of this node had differed from others before it got its present state. Its "
            + $"state of slot {slot} is kept in {path}, and may have acknowledged commands that the cluster lacks. Check it as in "
            + "'A state that was kept aside' in docs/operations/troubleshooting.md, and then move the file away.";
        log.Group.Node.Board.Reported.Notices.Raise(
            NoticeTopic.KeptStates, new Notice(path, text) { HoldsWhile = () => File.Exists(path) }, logger);
    }
}
