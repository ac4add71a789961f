using Paxos.Protocol;

namespace Paxos.Scenarios.Invariants;

/// <summary>One role on one node.</summary>
internal readonly record struct Place(NodeId Node, Role Role)
{
    /// <summary>The place as scenario files write it, such as <c>a.acceptor</c>.</summary>
    public override string ToString() => $"{Node}.{Role.ToString().ToLowerInvariant()}";
}
