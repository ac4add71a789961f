using System.Collections.Immutable;

namespace Paxos.Protocol.Log;

/// <summary>A node tells all others the running digest of its replica after a slot.</summary>
internal sealed record StateDigest(ulong Slot, ulong Digest) : Message
{
    public override string ToString() => $"StateDigest({Slot}, {Digest:x16})";
}

/// <summary>This node's replica has diverged from the others, so its answers cannot be trusted.</summary>
/// <param name="Others">The digests that the other nodes reported for this slot.</param>
internal sealed record Diverged(ulong Slot, ulong Digest, EquatableArray<(NodeId Node, ulong Digest)> Others) : Effect.Told;

/// <summary>
/// Detects a state machine that is not deterministic. A replica has diverged if its digest differs from that of a majority of the voters,
/// or if all voters have reported and no majority agrees. A single different digest proves nothing, because the other node may be wrong.
/// </summary>
internal sealed class DigestComparison(NodeId self)
{
    // Reported digests are kept for this many slots, because this node may not have applied the slots yet.
    private const int MaxSlots = 16;

    private readonly SortedDictionary<ulong, SortedDictionary<NodeId, ulong>> heard = [];
    private ulong said;
    private bool hasDiverged;

    /// <summary>Sends the newest digest of the replica to the other nodes, and compares the digests.</summary>
    public void OnApplied(Replica replica, Configuration configuration, Effects effects)
    {
        if (replica.NewestMark is not var (newest, digest) || newest <= said)
            return;
        said = newest;
        foreach (var node in configuration.Everyone.AsSpan())
        {
            if (node != self)
                effects.SendNow(node, new StateDigest(newest, digest));
        }
        foreach (var slot in heard.Keys)
            Judge(slot, replica, configuration, effects);
    }

    public void On(NodeId from, StateDigest message, Replica replica, Configuration configuration, Effects effects)
    {
        if (!heard.TryGetValue(message.Slot, out var digests))
        {
            heard.Add(message.Slot, digests = []);
            if (heard.Count > MaxSlots)
                heard.Remove(heard.First().Key);
        }
        digests[from] = message.Digest;
        Judge(message.Slot, replica, configuration, effects);
    }

    private void Judge(ulong slot, Replica replica, Configuration configuration, Effects effects)
    {
        if (hasDiverged || replica.DigestAt(slot) is not { } own || !heard.TryGetValue(slot, out var digests))
            return;
        var spoke = 0;
        var agree = 0;
        var votes = new SortedDictionary<ulong, int>();
        foreach (var voter in configuration.Voters.AsSpan())
        {
            if (voter.Id != self && !digests.ContainsKey(voter.Id))
                continue;
            var digest = voter.Id == self ? own : digests[voter.Id];
            spoke++;
            votes[digest] = votes.GetValueOrDefault(digest) + 1;
            agree = Math.Max(agree, votes[digest]);
        }
        var majority = configuration.Voters.Length / 2 + 1;
        var isWithMost = votes.GetValueOrDefault(own) >= majority;
        if (isWithMost || (agree < majority && spoke < configuration.Voters.Length))
            return;
        hasDiverged = true;
        effects.Tell(new Diverged(slot, own, digests.Select(said => (said.Key, said.Value)).ToImmutableArray()));
    }
}
