namespace Paxos.Protocol.Healing;

/// <summary>
/// Keeps a node from saying that it is ready while the cluster waits for its vote. The invariant: when all nodes are ready, one may be
/// taken away.
/// </summary>
/// <param name="policy">Null: self-healing is off.</param>
internal sealed class VoteReadiness(Member self, HealingPolicy? policy)
{
    // Later changes and faults of other nodes must not take a serving voter out of service.
    private bool hasVotedEverywhere;
    private bool wasSpare;

    /// <summary>Returns what the node waits for, or null.</summary>
    /// <param name="current">The configuration that the first group has in force.</param>
    /// <param name="groups">Each group that runs in the cluster, with the configuration that this node has in force there.</param>
    /// <param name="openEpoch">The epoch in which this node votes for decisions.</param>
    public string? WhyNotReady(
        Configuration current, IEnumerable<(GroupId Id, Configuration? InForce)> groups, uint openEpoch, Predicate<Member> isHeard)
    {
        var isVoter = current.Voters.Contains(self);
        var why = isVoter ? (hasVotedEverywhere ? null : WhyVoteIsPartial(current, groups, openEpoch, isHeard))
            : !current.Names(self) ? "This node waits to be made a member."
            : current.Joining.Contains(self.Id) ? VoteIn(GroupId.Default)
            : WhySpareIsNeeded(current, isHeard);
        hasVotedEverywhere = isVoter && why is null;
        wasSpare |= !isVoter && why is null;
        return why;
    }

    /// <summary>Returns true if this node is no member, and neither its vote nor its unreadiness is needed.</summary>
    /// <param name="current">The newest configuration that the members have shown.</param>
    /// <param name="hasStoodBy">True: a free seat does not count, because all nodes that stand by would leave the service for it.</param>
    public static bool StandsBy(NodeId node, Configuration current, HealingPolicy? policy, bool hasStoodBy, Predicate<Member> isHeard)
    {
        if (current.Find(node) is not null)
            return false;
        if (policy is null || current.Healing.IsPaused)
            return true;
        var spares = current.Learners.Where(learner => !policy.FixedLearners.Contains(learner.Id)).ToList();
        if (!hasStoodBy && (spares.Count < policy.MaxLearners || current.Voters.Length < policy.Voters))
            return false;
        // While a voter is missing, a learner stops the orchestrator. Without one, this node must.
        var heard = Quorum.Of(current, voter => isHeard(voter));
        return heard.IsEveryVoter || heard.SurvivesOneLoss || spares.Exists(isHeard);
    }

    private string? WhyVoteIsPartial(
        Configuration current, IEnumerable<(GroupId Id, Configuration? InForce)> groups, uint openEpoch, Predicate<Member> isHeard)
    {
        foreach (var (id, inForce) in groups)
        {
            if (inForce?.Voters.Contains(self) != true)
                return VoteIn(id);
            if (inForce.Voters.Any(voter => IsLeaving(voter) && !isHeard(voter)))
                return $"This node waits until group {id} no longer counts the voter that is gone.";
        }
        return openEpoch < current.VoterEpoch ? "This node waits for its vote on decisions." : null;

        bool IsLeaving(Member voter) =>
            !current.Voters.Contains(voter) || (policy is not null && !current.Healing.IsPaused && voter.Id == current.Healing.Outgoing);
    }

    // An orchestrator does not count a machine that it has ended, but the cluster does until a learner has taken its place.
    private string? WhySpareIsNeeded(Configuration current, Predicate<Member> isHeard)
    {
        if (policy is null || policy.FixedLearners.Contains(self.Id))
            return null;
        var spares = current.Learners.Where(learner => isHeard(learner) && !policy.FixedLearners.Contains(learner.Id)).ToList();
        var heard = Quorum.Of(current, voter => isHeard(voter));
        // One learner is enough to stop an orchestrator, so the others go on serving.
        if (heard.SurvivesOneLoss || (wasSpare && spares[0] != self))
            return null;
        if (!heard.IsEveryVoter || !current.Joining.IsEmpty)
            return "A voter is missing, and the cluster cannot lose another one. This learner serves, but is not ready until that ends.";
        var grows = current.Voters.Length < policy.Voters && spares.Count >= HealingPlan.SparesToGrow(current.Voters.Length);
        return grows && !current.Healing.IsPaused ? "This learner waits until self-healing has added voters." : null;
    }

    private static string VoteIn(GroupId group) => $"This node waits for its vote in group {group}.";
}
