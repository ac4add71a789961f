namespace Paxos.Protocol.Groups;

/// <summary>
/// Chooses the next configuration for a group that follows the first group. The members change in the first group, and the leaders of the
/// other groups propose the same configurations in their logs.
/// </summary>
internal sealed class FollowedConfigurations(NodeId self)
{
    private IReadOnlyList<Configuration> all = [];
    private uint epoch;
    private int tries;

    public void Follow(IReadOnlyList<Configuration> configurations) => all = configurations;

    /// <summary>
    /// Returns the configuration that this node asks the group's leader to propose now, or null if the group can adopt none of them yet.
    /// </summary>
    public Configuration? Next(Configuration inForce, NodeId leader)
    {
        // A leader that was removed may know only the newest configuration. Raft may need those in between, so the members ask for them.
        if (leader != self && (leader == default || all is not [.., var newest] || newest.Find(leader) is not null))
            return null;
        if (inForce.Epoch != epoch)
            (epoch, tries) = (inForce.Epoch, 0);
        // Tried in turn, the oldest first. The oldest may give a vote to a node that was lost before it caught up in this group. A later
        // one may do without that node.
        var possible = all.Where(next => next.Epoch > inForce.Epoch && next.Voters.All(inForce.Names)).ToArray();
        return possible.Length == 0 ? null : possible[tries++ % possible.Length];
    }
}
