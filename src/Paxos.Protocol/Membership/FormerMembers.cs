using System.Collections.Immutable;

namespace Paxos.Protocol.Membership;

/// <summary>
/// The members of earlier configurations. They still know the decisions of that time. If a node was replaced, its newest incarnation
/// counts.
/// </summary>
internal sealed class FormerMembers
{
    public static readonly FormerMembers None = new(ImmutableDictionary<NodeId, (uint Epoch, Member Member)>.Empty);

    private readonly ImmutableDictionary<NodeId, (uint Epoch, Member Member)> members;

    private FormerMembers(ImmutableDictionary<NodeId, (uint Epoch, Member Member)> members) => this.members = members;

    public FormerMembers With(Configuration earlier)
    {
        var all = members.ToBuilder();
        foreach (var member in earlier.Voters.Concat(earlier.Learners))
        {
            if (!all.TryGetValue(member.Id, out var known) || earlier.Epoch >= known.Epoch)
                all[member.Id] = (earlier.Epoch, member);
        }
        return new FormerMembers(all.ToImmutable());
    }

    /// <summary>Returns the last known member of this name, or null.</summary>
    public Member? Find(NodeId node) => members.TryGetValue(node, out var known) ? known.Member : null;
}
