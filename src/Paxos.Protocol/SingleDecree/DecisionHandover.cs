namespace Paxos.Protocol.SingleDecree;

/// <summary>What a node knows about the decisions of a member with a recent heartbeat.</summary>
/// <param name="Obstacle">Why the member could not finish its part in a change of the voters, and what to do. Null: it could.</param>
internal readonly record struct StoreCondition(bool HasRoom, string? Obstacle);

internal static class DecisionHandover
{
    /// <summary>Returns true if a quorum of these voters has taken over the decisions. Only then may the voters change again.</summary>
    public static bool IsDone(Configuration configuration, Func<Member, uint> openEpochOf) =>
        configuration.HasQuorum(voter => openEpochOf(voter) >= configuration.VoterEpoch);

    /// <summary>
    /// Returns why a change must not begin, or null. A move seals the old epoch first, so one that cannot end stops all decisions.
    /// </summary>
    /// <param name="conditionOf">Returns null for a silent member. The leader refuses a change that needs such members.</param>
    public static string? WhyHarmful(Configuration current, Configuration next, Func<Member, StoreCondition?> conditionOf)
    {
        if (next.VoterEpoch == current.VoterEpoch && next.Joining.All(current.Joining.Contains))
            return null;
        // Each new voter copies from enough old voters to meet every quorum, see Epochs.
        if (!Quorum.Of(current, IsFit).MeetsEveryQuorum && ObstacleIn(current) is { } ofSource)
            return ofSource;
        if (!next.HasQuorum(IsFit) && ObstacleIn(next) is { } ofReceiver)
            return ofReceiver;
        var full = next.Voters.Where(voter => conditionOf(voter) is { HasRoom: false }).Select(voter => voter.Id).ToList();
        return full.Count > 0 && current.HasQuorum(HasRoom) && !next.HasQuorum(HasRoom)
            ? $"After this change, no quorum would have room for new decisions, because these disks are full: {string.Join(", ", full)}. "
                + "Free some space there, or replace these nodes first."
            : null;

        bool IsFit(Member voter) => conditionOf(voter) is { Obstacle: null };

        bool HasRoom(Member voter) => conditionOf(voter) is { HasRoom: true };

        string? ObstacleIn(Configuration members) => members.Voters
            .Where(voter => conditionOf(voter) is { Obstacle: not null })
            .Select(voter => $"The change needs the decisions of node {voter.Id}. {conditionOf(voter)!.Value.Obstacle}")
            .FirstOrDefault();
    }

    /// <summary>Returns true if decisions may work now, but one more full voter could leave no quorum with room.</summary>
    public static bool NeedsRoomOfNextVoter(Configuration current, Func<Member, StoreCondition?> conditionOf) =>
        current.HasQuorum(voter => conditionOf(voter) is not { HasRoom: false })
        && !Quorum.Of(current, voter => conditionOf(voter) is { HasRoom: true }).IsMajorityWithAnotherVoter;
}
