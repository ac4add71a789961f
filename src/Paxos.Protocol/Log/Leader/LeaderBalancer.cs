using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Log;

/// <param name="Lag">Returns how many chosen slots a node lacks, or null if it has not reported or must not lead.</param>
internal readonly record struct GroupLead(GroupId Group, NodeId Leader, Configuration Configuration, Func<NodeId, ulong?> Lag)
{
    /// <summary>True if the group goes to a preferred leader, but is not moved to balance the nodes.</summary>
    public bool IsUnbalanced { get; init; }

    /// <summary>Returns false if a node is not ready in one of its groups. It then gets no group, because clients follow leaders.</summary>
    public Func<NodeId, bool> IsReady { get; init; } = static _ => true;
}

/// <summary>
/// Balances how many groups each node leads. A node that leads at least two groups more than another hands over some of them. The transfer
/// is the same as one that an operator requests, so safety does not depend on the balancer.
/// </summary>
/// <remarks>
/// Each step makes the difference smaller, so the balancing comes to an end. A node that takes over less than half of its new groups gets
/// none for some rounds, longer after each failure.
/// </remarks>
/// <param name="preference">Null: no node is preferred. Otherwise groups go to the preferred nodes, and are balanced among equals.</param>
internal sealed class LeaderBalancer(NodeId self, LeaderPreference? preference = null)
{
    /// <summary>A successor may lack at most this many chosen slots, because nobody serves the group until it has caught up.</summary>
    public const ulong MaxLag = 1000;

    /// <summary>The maximum number of groups to hand over at once, because each of them needs an election.</summary>
    public const int MaxAtOnce = 32;

    // The longest pause for a node that keeps failing to take over, in rounds.
    private const int MaxRest = 256;

    // How many more rounds each of these nodes gets no groups, and how many after the next failure.
    private readonly Dictionary<NodeId, (int Rounds, int Next)> failed = [];
    private Connectivity before = Connectivity.Nobody;
    private (IReadOnlyList<GroupId> Groups, NodeId To)? last;

    /// <inheritdoc cref="LeaderPreference.On"/>
    public void On(Connectivity view) => preference?.On(view);

    /// <summary>Returns the groups to hand over now, and their new leader. Called at regular intervals.</summary>
    public (IReadOnlyList<GroupId> Groups, NodeId To)? OnRound(Connectivity view, IReadOnlyList<GroupLead> groups)
    {
        Judge(groups);
        var steady = before;
        before = view;
        preference?.OnRound(view, groups);
        var leads = groups.Where(group => group.Leader != default && !group.IsUnbalanced).CountBy(group => group.Leader).ToDictionary();
        // A node that was not heard in the last round, or has restarted since, may soon be gone again.
        var others = view.Heard
            .Where(heard => steady.Heard.TryGetValue(heard.Key, out var old) && old.Boot == heard.Value.Boot && MayBeAsked(heard.Key))
            .OrderBy(heard => leads.GetValueOrDefault(heard.Key))
            .ToList();
        if (preference?.Prefers(self) == false)
        {
            foreach (var (node, pong) in others.Where(other => preference.IsStable(other.Key)))
            {
                if (Choose(groups, node, pong, MaxAtOnce) is [_, ..] handed)
                    return last = (handed, node);
            }
        }
        foreach (var (node, pong) in others.Where(other => IsEqual(other.Key)))
        {
            var more = leads.GetValueOrDefault(self) - leads.GetValueOrDefault(node);
            if (more < 2)
                break;
            var count = Math.Clamp(more / (2 * (view.Heard.Count + 1)), 1, MaxAtOnce);
            if (Choose(groups.Where(MayMoveForBalance), node, pong, count) is [_, ..] handed)
                return last = (handed, node);
        }
        return null;
    }

    // Balancing never moves the group "default", because an operator may have chosen its leader. A node with too many groups leads at
    // least two, so it has another group to hand over.
    private static bool MayMoveForBalance(GroupLead group) => !group.IsUnbalanced && group.Group != GroupId.Default;

    private bool IsEqual(NodeId other) =>
        preference is null || (preference.Prefers(self) ? preference.IsStable(other) : !preference.Prefers(other));

    private List<GroupId> Choose(IEnumerable<GroupLead> groups, NodeId node, Pong pong, int count) =>
    [
        .. groups
            .Where(group => group.Leader == self
                && group.Configuration.IndexOfVoter(node) >= 0
                && group.Configuration.IsQuorumHeard(node, other => pong.Hears.AsSpan().Contains(other))
                && group.IsReady(node)
                && group.Lag(node) <= MaxLag)
            .Select(group => group.Group)
            .Take(failed.ContainsKey(node) ? 1 : count),
    ];

    // A transfer takes less time than a round, so the result of the last one is known.
    private void Judge(IReadOnlyList<GroupLead> groups)
    {
        if (last is not var (handed, to))
            return;
        last = null;
        if (groups.Count(group => group.Leader == to && handed.Contains(group.Group)) * 2 >= handed.Count)
            failed.Remove(to);
        else if (failed.TryGetValue(to, out var old))
            failed[to] = (old.Next, Math.Min(old.Next * 2, MaxRest));
        else
            failed.Add(to, (2, 4));
    }

    private bool MayBeAsked(NodeId node)
    {
        if (!failed.TryGetValue(node, out var rest) || rest.Rounds == 0)
            return true;
        failed[node] = (rest.Rounds - 1, rest.Next);
        return false;
    }
}
