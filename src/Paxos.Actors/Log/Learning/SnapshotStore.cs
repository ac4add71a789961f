using Akka.Actor;
using Akka.Event;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <param name="Mistake">Null if the snapshot is durable.</param>
internal sealed record SnapshotWritten(ulong Slot, long Bytes, Exception? Mistake) : INoSerializationVerificationNeeded;

/// <summary>Keeps the snapshots of one log in files. A background thread writes them.</summary>
/// <param name="onReplacing">Called before the snapshot of another node replaces the state.</param>
internal sealed class SnapshotStore(LogContext log, Action onReplacing, IActorRef learner, ILoggingAdapter logger) : ISnapshotStore
{
    public SnapshotNotices Notices { get; } = new(log, logger);

    /// <summary>The last snapshot that was damaged or unreadable, with the reason, if none was restored.</summary>
    public string? Unreadable { get; private set; }

    public bool MayBeIntact { get; private set; }

    public ulong Newest => log.Snapshots.Newest;

    public long SizeOf(ulong slot) => log.Snapshots.SizeOf(slot);

    /// <summary>
    /// Freezes the empty state once. The runtime compiles methods when they are first called, and the log would wait for that at the first
    /// snapshot: up to 30 ms on a busy machine.
    /// </summary>
    public static void WarmUp(Func<ISnapshotView> freeze)
    {
        try
        {
            freeze();
        }
        catch (Exception e) when (e is not OutOfMemoryException)
        {
            // This is a bug in the app's state machine. The first snapshot reports it.
        }
    }

    public ulong Load(Action<Stream> restore)
    {
        var slot = log.Snapshots.Load(StopsIfItFails(restore), OnUnreadable);
        if (slot > 0)
            Unreadable = null;
        return slot;
    }

    public void Write(ulong slot, Func<ISnapshotView> freeze)
    {
        var platform = log.Group.Node.Platform;
        var since = platform.Time.GetTimestamp();
        ISnapshotView view;
        try
        {
            view = freeze();
            log.Board.Reported.Counts.SnapshotHeld(platform.Time.GetElapsedTime(since));
        }
        catch (Exception e)
        {
            // This is a bug in the app's state machine. The next snapshot may succeed.
            learner.Tell(new SnapshotWritten(slot, 0, e));
            return;
        }
        var files = log.Snapshots;
        platform.WriteInBackground(() => files.Write(slot, view)).PipeTo(
            learner,
            success: bytes => new SnapshotWritten(slot, bytes, null),
            failure: mistake => new SnapshotWritten(slot, 0, mistake));
    }

    public SnapshotChunk? Read(ulong slot, ulong offset) => log.Snapshots.Read(slot, offset, log.Settings.SnapshotChunkBytes) is { } piece
        ? new SnapshotChunk(piece.Slot, piece.Offset, piece.Total, new Value(piece.Bytes))
        : null;

    public bool Receive(ulong offset, Value piece)
    {
        try
        {
            log.Snapshots.Receive(offset, piece.Bytes.Span);
            Notices.OnReceived();
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // The learner tries again ten times a second, until the disk has space.
            Notices.OnReceiveFailed(e);
            return false;
        }
    }

    /// <exception cref="StateNotKeptException">The replica's own state must stay.</exception>
    public bool Accept(ulong slot, Action<Stream> restore) =>
        log.Snapshots.Accept(slot, StopsIfItFails(restore), OnReceivedDamaged, onIntact: onReplacing);

    /// <summary>The checksums have matched, so the same code would fail again. Only the disk and the memory may recover.</summary>
    public static Action<Stream> StopsIfItFails(Action<Stream> restore) => snapshot =>
    {
        try
        {
            restore(snapshot);
        }
        catch (Exception e) when (e is EndOfStreamException or not (IOException or OutOfMemoryException or ReplicaStoppedException))
        {
            throw new ReplicaStoppedException(StopReason.RestoreFailed, slot: 0, version: 0, e);
        }
    };

    private void OnUnreadable(string file, Exception mistake)
    {
        Unreadable = $"{file} ({mistake.Message})";
        MayBeIntact |= mistake is not InvalidDataException;
        logger.Error("The snapshot {0} is damaged or cannot be read, and is not used. {1}", file, mistake.Message);
    }

    // The other nodes may have the snapshot intact.
    private void OnReceivedDamaged(string file, Exception mistake) =>
        logger.Warning("The snapshot from another node arrived damaged or could not be stored, and is requested again from the next node. {0}", mistake.Message);
}
