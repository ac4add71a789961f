using Akka.Event;
using Paxos.Protocol.Log;
using Paxos.Remoting;

namespace Paxos.Actors.Log;

/// <summary>Publishes how much memory a replica uses, and warns if older log rules forget idempotency keys early.</summary>
internal sealed class LimitsReport(LogContext log, ILoggingAdapter logger)
{
    private readonly LogThrottle throttle = new(LogThrottle.TenMinutes, logger, () => log.Group.Node.Platform.Time.GetElapsedTime(0));
    private long evictions;

    public void Show(Replica replica)
    {
        var change = replica.SizeBytes - log.Board.StateBytes;
        if (change != 0)
        {
            log.Board.PublishStateBytes(replica.SizeBytes);
            log.Group.Node.Board.Quota.Add(change);
        }
        log.Board.Reported.KeyBytes = replica.KeyBytes;
        log.Board.Reported.KeyCapacity = replica.KeyCapacity;
        if (replica.UserKeys != log.Board.Reported.UserKeys)
        {
            log.Board.Reported.UserKeys = replica.UserKeys;
            log.Group.Node.Board.Memory.PublishUserKeys(log.Group.Group, replica.UserKeys);
        }
        if (replica.KeyEvictions == evictions)
            return;
        log.Board.Reported.Counts.KeyEvictions.Add(replica.KeyEvictions - evictions);
        evictions = replica.KeyEvictions;
        throttle.Warn(
            $"Group {log.Group.Group} forgets idempotency keys early under log rules 12, so a retry may be applied again. "
            + "Finish the upgrade and remove paxos.log.newest-rules, or raise paxos.log.idempotency-max-bytes on all nodes.");
    }
}
