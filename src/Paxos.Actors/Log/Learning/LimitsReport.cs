using Paxos.Protocol.Log;

namespace Paxos.Actors.Log;

/// <summary>Publishes how much memory a replica uses.</summary>
internal sealed class LimitsReport(LogContext log)
{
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
    }
}
