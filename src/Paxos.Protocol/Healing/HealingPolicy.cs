using System.Collections.Immutable;

namespace Paxos.Protocol.Healing;

/// <summary>The settings of <c>paxos.healing</c>. reference.conf describes each one.</summary>
/// <param name="SilentAfter">An applicant that has said no Hello for this long is forgotten.</param>
internal sealed record HealingPolicy(int Voters, int MaxLearners, TimeSpan ReplaceAfter, TimeSpan EvictAfter, TimeSpan StableAfter, TimeSpan SilentAfter)
{
    /// <summary>The nodes that the settings name without the acceptor role. As learners, they get no vote and are never evicted.</summary>
    public ImmutableHashSet<NodeId> FixedLearners { get; init; } = [];

    public bool RejoinsAfterRestore { get; init; }
}
