namespace Paxos.Verification.Simulation;

internal enum StormFault
{
    /// <summary>Links are cut, in one of the <see cref="PartitionShape"/>s.</summary>
    Partition,

    /// <summary>All links work again, earlier than planned.</summary>
    Heal,

    /// <summary>A process crashes. Any number of its pending writes may have reached the disk.</summary>
    CrashNode,

    CrashAll,

    /// <summary>The actor of one role crashes.</summary>
    CrashRole,

    /// <summary>A process stops for a while, as in a garbage collection.</summary>
    Pause,

    /// <summary>The leader is asked to hand over to another voter.</summary>
    MakeWay,

    /// <summary>A process restarts before the other nodes notice. They must not take it for the old one.</summary>
    QuickRestart,

    /// <summary>A node cannot write, because its disk is full or unavailable.</summary>
    DiskFails,

    /// <summary>The writes of a node take a hundred times as long.</summary>
    DiskIsSlow,

    /// <summary>A process restarts with its newest snapshot damaged.</summary>
    SnapshotDamaged,

    /// <summary>A process restarts with an older copy of its disk, as after the restore of a backup.</summary>
    OldCopy,

    /// <summary>The members change, or a member loses its disk.</summary>
    ChangeMembers,

    /// <summary>A leader is cut off until the log has forgotten the idempotency keys of its commands.</summary>
    ForgetLeader,

    /// <summary>No node hears another for longer than a session lasts.</summary>
    LoseQuorum,
}

/// <summary>A fault with all its random choices, so that a run can leave it out without changing the others.</summary>
/// <param name="AtUs">The virtual time since the start, in microseconds.</param>
/// <param name="Whom">0 to 1: selects the node. Half of the faults hit a leader.</param>
/// <param name="How">0 to 1: selects the variant, such as the shape of a partition.</param>
/// <param name="ForUs">The duration in microseconds.</param>
internal sealed record PlannedFault(long AtUs, StormFault What, double Whom, double How, long ForUs);
