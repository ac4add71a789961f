using Akka.Event;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Storage;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>The replica must stop instead of taking another node's snapshot. The message says why, and what to do.</summary>
internal sealed class StateNotKeptException(string advice, Exception? cause = null) : Exception(advice, cause);

/// <summary>Keeps the state of a replica that has differed from others, because it may be the only right one.</summary>
/// <remarks>
/// Invariant: from a difference until a majority confirms the replica, a file with the suffix .differs exists. While it does, no snapshot
/// of another node replaces the state before the state is in a file with the suffix .aside. Only an operator removes that file.
/// </remarks>
internal sealed class DifferingState
{
    private const string Differs = ".differs";
    private const string Aside = ".aside";

    private readonly LogContext log;
    private readonly Replica replica;
    private readonly ILoggingAdapter logger;
    private readonly DurableFile files = new();

    // The slot of the newest difference. It is also set if the disk has refused the file.
    private ulong? since;

    public DifferingState(LogContext log, Replica replica, ILoggingAdapter logger)
    {
        (this.log, this.replica, this.logger) = (log, replica, logger);
        CleanUp.Try(Snapshots.RestoreDirectory);
        since = Snapshots.Beside(Differs) is [var (slot, _), ..] ? slot : null;
        ShowAside();
    }

    private SnapshotFiles Snapshots => log.Snapshots;

    /// <summary>Another replica differs. This one still serves, so it only leaves an empty file.</summary>
    public void OnDisagreement()
    {
        if (since is not null)
            return;
        since = replica.AppliedSlot;
        TryToRemember(() => files.Replace(Snapshots.PathOf(replica.AppliedSlot) + Differs, []));
    }

    /// <summary>The replica stops. The file gets its state, because after a restart its log may not lead up to this slot.</summary>
    public void OnDiverged()
    {
        OnDisagreement();
        TryToRemember(() => Save());
    }

    /// <param name="slot">See <see cref="DigestComparison.ConfirmedSlot"/>.</param>
    public void OnConfirmed(ulong slot)
    {
        if (slot >= since && CleanUp.Try(() => Forget(but: null)))
            since = null;
    }

    /// <summary>Call this before the snapshot of another node replaces the state.</summary>
    /// <exception cref="StateNotKeptException">The state must stay.</exception>
    public void KeepAside()
    {
        if (since is null)
            return;
        try
        {
            var state = Save();
            if (state is not null && Snapshots.Beside(Aside) is [var (_, first), ..])
                throw new StateNotKeptException(StopAdvice.OfSecondState(first, log));
            if (state is not null)
                files.Move(state, Path.ChangeExtension(state, Aside), overwrite: false);
            Forget(but: null);
        }
        catch (Exception e) when (e is not (StateNotKeptException or OutOfMemoryException))
        {
            throw new StateNotKeptException(StopAdvice.OfUnsavedState(e, log), e);
        }
        since = null;
        ShowAside();
    }

    // Returns the file with the newest state that the replica has had, or null if it has none.
    private string? Save()
    {
        var (slot, path) = Snapshots.Beside(Differs).Find(file => new FileInfo(file.Path).Length > 0);
        if (replica.AppliedSlot > slot)
        {
            Snapshots.WriteBeside(replica.AppliedSlot, Differs, replica.Freeze());
            (since, path) = (Math.Max(since ?? 0, replica.AppliedSlot), Snapshots.PathOf(replica.AppliedSlot) + Differs);
            Forget(but: path);
        }
        return path;
    }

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
                "Group {0}: this replica differs, but cannot save that on its disk. Copy the data directory before a restart. {1}",
                log.Group.Group, StopAdvice.Describe(e));
        }
    }

    private void ShowAside()
    {
        if (Snapshots.Beside(Aside) is not [var (slot, path), ..])
            return;
        var text = $"In group {log.Group.Group}, the replica of this node had differed from others before it took their state. Its own "
            + $"state of slot {slot} is kept in {path}, and may have acknowledged commands that the cluster lacks. Check it as in "
            + "'Replicas that differ' in docs/operations/troubleshooting.md, and then move the file away.";
        log.Group.Node.Board.Reported.Notices.Raise(
            NoticeTopic.KeptStates, new Notice(path, text) { HoldsWhile = () => File.Exists(path) }, logger);
    }
}
