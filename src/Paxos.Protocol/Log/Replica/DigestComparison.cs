using System.Collections.Immutable;
using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Log;

/// <summary>A node tells another the running digest of its replica after a slot.</summary>
/// <param name="WantsAnswer">True: the receiver answers with its own digest after this slot.</param>
internal sealed record StateDigest(ulong Slot, ulong Digest, bool WantsAnswer = false) : Message
{
    /// <summary>The sender's <see cref="IStateMachine.StateHash"/> after this slot. Null: it has none.</summary>
    public ulong? StateHash { get; init; }

    public override string ToString() => $"StateDigest({Slot}, {Digest:x16})";
}

/// <summary>This node's replica has diverged from the others, so its answers cannot be trusted.</summary>
/// <param name="Others">The digests that the other nodes reported for this slot.</param>
internal sealed record Diverged(ulong Slot, ulong Digest, EquatableArray<(NodeId Node, ulong Digest)> Others) : Effect.Told;

/// <summary>The set of members whose replicas differ from this one has changed. It does not say which replica is right.</summary>
/// <param name="Nodes">Each with a slot after which it differs. Empty: no member is known to differ any more.</param>
internal sealed record Disagreement(EquatableArray<(NodeId Node, ulong Slot)> Nodes) : Effect.Told
{
    /// <summary>True if these nodes have given the same results, and only the hashes of their states differ. That stops no node.</summary>
    public bool IsOnlyInState { get; init; }
}

/// <summary>
/// Detects replicas that differ. A replica has diverged if its digest differs from that of a majority of the voters, or if all voters have
/// reported and no majority agrees. A single different digest is only a <see cref="Disagreement"/>, because the other node may be wrong.
/// </summary>
/// <remarks>
/// Each node sends its digest at every mark. A quiet group reaches no mark, so a node also asks the members about its last applied slot.
/// It stops asking when they have answered, or after a few attempts.
/// </remarks>
internal sealed class DigestComparison(NodeId self)
{
    /// <summary>The number of times that a node asks about one slot. A diverged replica never answers.</summary>
    public const int MaxAttempts = 5;

    // Reported digests are kept for this many slots, because this node may not have applied the slots yet.
    private const int MaxSlots = 16;

    private static readonly TimeSpan AskWithin = TimeSpan.FromSeconds(2);

    private readonly SortedDictionary<ulong, SortedDictionary<NodeId, StateDigest>> heard = [];

    // The last question of each node about a slot that this node has not applied yet.
    private readonly SortedDictionary<NodeId, StateDigest> early = [];

    // The highest slot at which each member was compared with this node.
    private readonly SortedDictionary<NodeId, (ulong Slot, bool Differs)> compared = [];

    // The same for the hashes of the state.
    private readonly SortedDictionary<NodeId, (ulong Slot, bool Differs)> hashed = [];

    private Connectivity view = Connectivity.Nobody;
    private uint epoch;
    private ulong said;
    private ulong askedAbout;
    private int attempts;
    private bool isWaiting;
    private bool hasDiverged;

    /// <summary>The highest slot after which a majority of the voters had the digest of this replica, and no other hash.</summary>
    public ulong ConfirmedSlot { get; private set; }

    /// <summary>The highest slot after which a majority of the voters had the digest of this replica, whatever their hashes were.</summary>
    public ulong AgreedSlot { get; private set; }

    /// <summary>
    /// Sends the newest mark of the replica to the other nodes, and compares the digests of the slots that it has reached.
    /// </summary>
    public void OnApplied(Replica replica, Configuration configuration, Effects effects)
    {
        if (configuration.Epoch != epoch)
            OnMembers(configuration, effects);
        if (early.Count > 0)
            AnswerEarly(replica, configuration, effects);
        if (replica.NewestMark is not var (newest, digest) || newest <= said)
            return;
        said = newest;
        foreach (var node in configuration.Everyone.AsSpan())
        {
            if (node != self)
                effects.SendNow(node, new StateDigest(newest, digest) { StateHash = replica.StateHashAt(newest) });
        }
        foreach (var slot in heard.Keys)
            Judge(slot, replica, configuration, effects);
    }

    public void On(NodeId from, StateDigest message, Replica replica, Configuration configuration, Effects effects)
    {
        if (message.WantsAnswer && message.Slot > replica.AppliedSlot)
        {
            early[from] = message;
            return;
        }
        if (message.WantsAnswer && replica.RecentDigestAt(message.Slot) is { } own)
            effects.SendNow(from, new StateDigest(message.Slot, own) { StateHash = replica.StateHashAt(message.Slot) });
        if (!heard.TryGetValue(message.Slot, out var digests))
        {
            heard.Add(message.Slot, digests = []);
            if (heard.Count > MaxSlots)
                heard.Remove(heard.First().Key);
        }
        digests[from] = message;
        Judge(message.Slot, replica, configuration, effects);
    }

    public void On(Connectivity next)
    {
        // The questions to a node that was away may be lost.
        if (next.Heard.Any(node => !view.Heard.TryGetValue(node.Key, out var before) || before.Boot != node.Value.Boot))
            attempts = 0;
        view = next;
    }

    /// <summary>
    /// Returns the time within which the host must call <see cref="OnTimer"/>, or null. The host calls this after each step.
    /// </summary>
    public TimeSpan? BeginWait(Replica replica, Configuration configuration)
    {
        if (isWaiting || hasDiverged || (replica.AppliedSlot == askedAbout && attempts == MaxAttempts))
            return null;
        foreach (var node in configuration.Everyone.AsSpan())
            isWaiting |= IsToBeAsked(node, replica.AppliedSlot);
        return isWaiting ? AskWithin : null;
    }

    public void OnTimer(Replica replica, Configuration configuration, Effects effects)
    {
        isWaiting = false;
        (askedAbout, attempts) = (replica.AppliedSlot, replica.AppliedSlot == askedAbout ? attempts + 1 : 1);
        foreach (var node in configuration.Everyone.AsSpan())
        {
            if (!IsToBeAsked(node, askedAbout))
                continue;
            var hash = replica.StateHashAt(askedAbout);
            effects.SendNow(node, new StateDigest(askedAbout, replica.Digest, WantsAnswer: true) { StateHash = hash });
        }
    }

    private bool IsToBeAsked(NodeId node, ulong slot) => node != self && view.Hears(node) && compared.GetValueOrDefault(node).Slot < slot;

    private void AnswerEarly(Replica replica, Configuration configuration, Effects effects)
    {
        foreach (var (node, question) in early.Where(each => each.Value.Slot <= replica.AppliedSlot).ToList())
        {
            early.Remove(node);
            On(node, question, replica, configuration, effects);
        }
    }

    private void OnMembers(Configuration configuration, Effects effects)
    {
        epoch = configuration.Epoch;
        Forget(compared);
        Forget(hashed);

        void Forget(SortedDictionary<NodeId, (ulong Slot, bool Differs)> verdicts)
        {
            var hasChanged = false;
            foreach (var gone in verdicts.Keys.Except(configuration.Everyone).ToList())
                hasChanged |= verdicts.Remove(gone, out var last) && last.Differs;
            if (hasChanged)
                TellDisagreement(verdicts, effects);
        }
    }

    private void Judge(ulong slot, Replica replica, Configuration configuration, Effects effects)
    {
        if (hasDiverged || replica.RecentDigestAt(slot) is not { } own || !heard.TryGetValue(slot, out var digests))
            return;
        Compare(slot, own, digests, replica, configuration, effects);
        var isWithMost = VotersWith(own).IsMajority;
        if (isWithMost)
            AgreedSlot = Math.Max(AgreedSlot, slot);
        if (isWithMost && slot > ConfirmedSlot && Quorum.Of(configuration, Confirms).IsMajority)
            ConfirmedSlot = slot;
        if (isWithMost || !IsDecided())
            return;
        hasDiverged = true;
        effects.Tell(new Diverged(slot, own, digests.Select(said => (said.Key, said.Value.Digest)).ToImmutableArray()));

        ulong? DigestOf(Member voter) => voter.Id == self ? own : digests.TryGetValue(voter.Id, out var theirs) ? theirs.Digest : null;

        Quorum VotersWith(ulong digest)
        {
            var alike = new Quorum(configuration);
            foreach (var voter in configuration.Voters.AsSpan())
            {
                if (DigestOf(voter) == digest)
                    alike.Add(voter.Id);
            }
            return alike;
        }

        // A majority agrees on a digest, or all voters have spoken.
        bool IsDecided()
        {
            var spoke = new Quorum(configuration);
            foreach (var voter in configuration.Voters.AsSpan())
            {
                if (DigestOf(voter) is not { } digest)
                    continue;
                if (VotersWith(digest).IsMajority)
                    return true;
                spoke.Add(voter.Id);
            }
            return spoke.IsEveryVoter;
        }

        bool Confirms(Member voter) => voter.Id == self || (digests.TryGetValue(voter.Id, out var theirs) && theirs.Digest == own
            && (theirs.StateHash is not { } hash || (replica.StateHashAt(slot) ?? hash) == hash));
    }

    // A digest covers all earlier slots, so a member that agrees after a later slot was repaired.
    private void Compare(
        ulong slot, ulong own, SortedDictionary<NodeId, StateDigest> digests, Replica replica, Configuration configuration, Effects effects)
    {
        var (haveDigestsChanged, haveHashesChanged) = (false, false);
        foreach (var (node, theirs) in digests)
        {
            if (!configuration.Everyone.Contains(node))
                continue;
            haveDigestsChanged |= Note(compared, node, slot, theirs.Digest != own);
            if (theirs.Digest == own && theirs.StateHash is { } hash && replica.StateHashAt(slot) is { } ownHash)
                haveHashesChanged |= Note(hashed, node, slot, hash != ownHash);
        }
        if (haveDigestsChanged)
            TellDisagreement(compared, effects);
        if (haveHashesChanged)
            TellDisagreement(hashed, effects);
    }

    // Returns true if the verdict on the node has changed.
    private static bool Note(SortedDictionary<NodeId, (ulong Slot, bool Differs)> verdicts, NodeId node, ulong slot, bool differs)
    {
        var last = verdicts.GetValueOrDefault(node);
        if (slot < last.Slot)
            return false;
        verdicts[node] = (slot, differs);
        return last.Differs != differs;
    }

    private void TellDisagreement(SortedDictionary<NodeId, (ulong Slot, bool Differs)> verdicts, Effects effects) => effects.Tell(
        new Disagreement(verdicts.Where(each => each.Value.Differs).Select(each => (each.Key, each.Value.Slot)).ToImmutableArray())
        {
            IsOnlyInState = verdicts == hashed,
        });
}
