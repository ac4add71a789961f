using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

/// <summary>Keeps the acceptor's journal short. A checkpoint writes the open instances again, and deletes the earlier records.</summary>
internal sealed class Checkpoints(JournaledActor acceptor, OpenInstances instances, PaxosSettings settings)
{
    // These two bound the journal, and so the time of a restart.
    private const int AfterBytes = 4 * 1024 * 1024;
    private const int AfterRecords = 4096;

    private long keptBytes;
    private bool isInProgress;

    public JournalCompaction Compaction { get; } = new(acceptor);

    /// <summary>True if the journal is long, and a checkpoint would be much smaller than the records that it replaces.</summary>
    public bool IsDue => keptBytes > 4 * instances.Bytes
        && (keptBytes >= Math.Min(AfterBytes, settings.Buffers.DecisionsLoaded) || Compaction.KeptRecords >= AfterRecords);

    /// <summary>Counts a record that is written or recovered.</summary>
    public void Count(AcceptorBatch record)
    {
        foreach (var change in record.Events.AsSpan())
            keptBytes += EventBatcher.BytesOf(change);
    }

    public void Begin(Effects effects)
    {
        if (isInProgress)
            return;
        (isInProgress, keptBytes) = (true, 0);
        instances.Checkpoint(effects);
        effects.Tell(new Written(acceptor.NextRecord));
    }

    public void On(Written checkpoint)
    {
        isInProgress = false;
        Compaction.KeepFrom(checkpoint.FirstRecord);
    }

    /// <summary>Leaves the outbox when all events of a checkpoint are durable.</summary>
    public sealed record Written(ulong FirstRecord) : Effect.Told;
}
