using Akka.Event;
using Paxos.Protocol.Log;
using Paxos.Remoting;

namespace Paxos.Actors.Log;

/// <summary>Publishes how much memory a replica uses, and warns of idempotency keys that are forgotten early.</summary>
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
        if (replica.KeyEvictions == evictions)
            return;
        log.Board.Reported.Counts.KeyEvictions.Add(replica.KeyEvictions - evictions);
        evictions = replica.KeyEvictions;
        throttle.Warn(
            $"Group {log.Group.Group} forgets idempotency keys before paxos.log.idempotency-keep is over, because they have reached their limit. "
            + "If a caller repeats such a command, it is applied again. Raise paxos.log.idempotency-max-bytes on all nodes.");
    }
}
