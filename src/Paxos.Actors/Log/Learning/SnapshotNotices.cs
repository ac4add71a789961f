using Akka.Event;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Storage;

namespace Paxos.Actors.Log;

/// <summary>Raises and clears the notices about snapshots that one log cannot write or receive.</summary>
internal sealed class SnapshotNotices(LogContext log, ILoggingAdapter logger)
{
    private static readonly TimeSpan Minute = TimeSpan.FromMinutes(1);

    private Notices Notices => log.Group.Node.Board.Reported.Notices;

    private string WriteKey => $"{log.Group.Group}/write";

    private string ReceiveKey => $"{log.Group.Group}/receive";

    public void OnWriteFailed(ulong slot, Exception cause) => Raise(new Notice(
        WriteKey,
        $"The snapshot of group {log.Group.Group} at slot {slot} could not be written. The previous snapshot stays, and the log is not "
        + $"trimmed. The node retries. Check the disk and the state machine's Freeze. {Describe(cause)}")
    {
        Level = LogLevel.ErrorLevel,
    });

    public void ForgetFailedWrite() => Notices.Clear(NoticeTopic.Snapshots, WriteKey, logger);

    // The learner may catch up from the log instead, so no success need follow.
    public void OnReceiveFailed(Exception cause) => Raise(new Notice(
        ReceiveKey,
        $"Group {log.Group.Group}: a part of another node's snapshot could not be stored, and is requested again. Check the disk. "
        + Describe(cause))
    {
        EndsAfter = Minute,
    });

    public void OnReceived() => Notices.Clear(NoticeTopic.Snapshots, ReceiveKey, logger);

    private static string Describe(Exception cause) => StorageFault.IsDiskFull(cause) ? "The disk is full." : cause.Message;

    private void Raise(Notice notice) => Notices.Raise(NoticeTopic.Snapshots, notice, logger);
}
