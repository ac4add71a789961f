namespace Paxos.Protocol.Log;

/// <summary>What a replica has computed up to a slot.</summary>
/// <param name="StateHash">Null: the state machine has no hash.</param>
internal readonly record struct ReplicaPrint(ulong Slot, ulong Digest, ulong? StateHash)
{
    public static ReplicaPrint Of(Replica replica) => new(replica.AppliedSlot, replica.Digest, replica.StateHashAt(replica.AppliedSlot));

    /// <summary>Returns true if the replica has computed the same, or null if it does not know its digest after the slot.</summary>
    /// <remarks>A hash counts only if both have one, because a release may add it. A restore reports a changed hash itself.</remarks>
    public bool? Matches(Replica replica) => replica.RecentDigestAt(Slot) is { } digest
        ? digest == Digest && (StateHash is null || replica.RestoreChangedHash || (replica.StateHashAt(Slot) ?? StateHash) == StateHash)
        : null;
}

/// <summary>Gives a learner's entries to its replica, and compares the replay with what this node has computed before.</summary>
/// <remarks>
/// The replica may begin with a snapshot that is newer than the one from which the learner begins. It then skips the entries that it has,
/// while the learner follows the log as if that snapshot did not exist. So the log is never trimmed up to such a snapshot.
/// </remarks>
internal sealed class CheckedReplay(Replica replica) : ILogConsumer
{
    /// <summary>Not null until the replica has computed this again. The host must let nobody see the replica before that.</summary>
    public ReplicaPrint? Expected { get; set; }

    public bool IsPending => Expected is not null;

    public ulong TimeMs => replica.TimeMs;

    public Ballot Ballot => replica.Ballot;

    public ulong DueMs => replica.DueMs;

    public bool HasUserDeadline => replica.HasUserDeadline;

    public ulong Rules => replica.Rules;

    public ReplicatedSettings? Settings => replica.Settings;

    public int Version => replica.Version;

    /// <exception cref="ReplicaStoppedException">This node cannot apply the entry, or the replay differs.</exception>
    public void Apply(ulong slot, Entry entry, Effects effects)
    {
        if (slot <= replica.AppliedSlot)
            return;
        replica.Apply(slot, entry, effects);
        if (Expected is not { } expected || slot < expected.Slot)
            return;
        if (expected.Matches(replica) != true)
            throw new ReplicaStoppedException(StopReason.ReplayDiffers, slot, replica.Version);
        Expected = null;
    }
}

/// <summary>A node whose replay differs asks for the snapshot of a replica that continues what this node had computed before.</summary>
internal sealed record StateWanted(ReplicaPrint Recorded) : Message
{
    public override string ToString() => $"StateWanted({Recorded.Slot})";
}

/// <summary>Answers <see cref="StateWanted"/>. The sender's newest snapshot covers the slot.</summary>
/// <param name="IsProven">True if the sender had the same digest after the slot. False: only a majority vouches for the sender.</param>
internal sealed record StateOffered(ulong Slot, bool IsProven) : Message
{
    public override string ToString() => $"StateOffered({Slot})";
}

/// <summary>An operator's order to serve what the replay computes, whatever the node has recorded.</summary>
/// <param name="Boot">The process that is meant. A later one may run another release.</param>
internal sealed record AcceptResults(ulong Boot) : Message
{
    public override string ToString() => "AcceptResults";
}
