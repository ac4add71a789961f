using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Log;

/// <summary>
/// Hands over the groups that this node leads, before the node ends. Otherwise each of them would have no leader until the others notice
/// that this node is gone. Like <see cref="LeaderBalancer"/>, it only chooses the groups and their new leaders.
/// </summary>
internal sealed class LeaderHandover(NodeId self)
{
    /// <summary>
    /// The number of calls of <see cref="Next"/> after which a group that this node still leads is handed over again. A leader refuses a
    /// handover while it is not ready, and gives it up if the successor is slow.
    /// </summary>
    public const int RepeatAfterCalls = 15;

    // The groups that do not have their new leader yet, each with the call in which it was last handed over.
    private readonly Dictionary<GroupId, (NodeId To, long Call)> successors = [];
    private long calls;

    // A group has no possible successor yet, but a node that has just started may become one when it is ready.
    private bool mayFindSuccessor;

    /// <summary>True if no group waits for its new leader. A group that no other node could lead is not waited for.</summary>
    public bool IsDone => successors.Count == 0 && !mayFindSuccessor;

    /// <summary>
    /// Returns the groups to hand over now, each with its new leader. The host repeats the call until <see cref="IsDone"/>.
    /// </summary>
    public IReadOnlyList<(GroupId Group, NodeId To)> Next(Connectivity view, IReadOnlyList<GroupLead> groups)
    {
        var handed = new List<(GroupId, NodeId)>();
        mayFindSuccessor = false;
        calls++;
        var leads = groups.Where(group => group.Leader != default).CountBy(group => group.Leader).ToDictionary();
        foreach (var group in groups)
        {
            if (successors.TryGetValue(group.Group, out var chosen))
            {
                // The successor may have ended too, for example because the whole cluster is stopped.
                var isPending = group.Leader == default || (group.Leader == self && calls - chosen.Call < RepeatAfterCalls);
                if (isPending && HearsQuorum(chosen.To, group, view))
                    continue;
                successors.Remove(group.Group);
            }
            if (group.Leader != self || successors.Count == LeaderBalancer.MaxAtOnce)
                continue;
            // Shortly after an election, nodes have not reported their lag yet. Such a node is better than none.
            var successor = view.Heard.Keys
                .Where(node => HearsQuorum(node, group, view) && group.IsReady(node) && group.Lag(node) is null or <= LeaderBalancer.MaxLag)
                .OrderBy(node => group.Lag(node) is null)
                .ThenBy(node => leads.GetValueOrDefault(node))
                .FirstOrDefault();
            if (successor == default)
            {
                mayFindSuccessor |= view.Heard.Any(heard =>
                    (heard.Value.IsNew || !group.IsReady(heard.Key)) && group.Configuration.IndexOfVoter(heard.Key) >= 0);
                continue;
            }
            successors.Add(group.Group, (successor, calls));
            leads[successor] = leads.GetValueOrDefault(successor) + 1;
            handed.Add((group.Group, successor));
        }
        return handed;
    }

    // The new leader needs a quorum without this node.
    private bool HearsQuorum(NodeId node, GroupLead group, Connectivity view) =>
        view.Heard.TryGetValue(node, out var pong)
        && group.Configuration.IndexOfVoter(node) >= 0
        && group.Configuration.IsQuorumHeard(node, other => other != self && pong.Hears.AsSpan().Contains(other));
}
