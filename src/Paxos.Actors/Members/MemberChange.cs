using Paxos.Actors.State;
using Paxos.Protocol;
using Paxos.Protocol.Groups;
using Paxos.Protocol.Healing;

namespace Paxos.Actors.Members;

internal abstract record MemberChange(NodeId Node)
{
    /// <exception cref="ArgumentException">The change is impossible or unsafe.</exception>
    public Configuration Next(Configuration current, StatusBoard board) =>
        Change(current, board).WithAddresses(board.Peers.AddressesOf(current));

    protected abstract Configuration Change(Configuration current, StatusBoard board);

    // A caller that gives another address has mistyped it, or means another node.
    private static string Address(Configuration current, StatusBoard board, NodeId node, string said, string? given)
    {
        if (given is not null && given != said)
            throw new ArgumentException($"Node {node} says that its address is {said}, not {given}.");
        foreach (var (other, address) in board.Peers.AddressesOf(current))
        {
            if (address == said && other != node)
                throw new ArgumentException($"Member {other} already has the address {said}. Each node needs its own.");
        }
        return said;
    }

    public sealed record Add(NodeId Node, string? Given) : MemberChange(Node)
    {
        protected override Configuration Change(Configuration current, StatusBoard board)
        {
            if (current.Find(Node) is { } known)
                return current.Add(board.Peers.Stranger(Node)?.Member ?? known, "");
            if (board.Peers.Stranger(Node) is not var (member, address))
            {
                throw new NodeUnheardException(
                    $"This node has not heard from node {Node}. Start it with an empty data directory, --join, and nodes of this cluster "
                    + "as its --members. Then add it. If it has an old data directory, keep that.");
            }
            return current.Add(member, Address(current, board, Node, address, Given));
        }
    }

    /// <summary>Keeps the members, and moves to an epoch at which the nodes of the old cluster see that it was replaced.</summary>
    /// <param name="Old">The last configuration of the old cluster. Null: its members never changed.</param>
    public sealed record Succeed(NodeId Node, Configuration? Old) : MemberChange(Node)
    {
        protected override Configuration Change(Configuration current, StatusBoard board) => current.After(Old);
    }

    public sealed record Heal(HealingStep Step) : MemberChange(Step.Node)
    {
        protected override Configuration Change(Configuration current, StatusBoard board) => Step.After(current);
    }

    public sealed record Remove(NodeId Node) : MemberChange(Node)
    {
        protected override Configuration Change(Configuration current, StatusBoard board) => current.Remove(Node);
    }

    public sealed record Promote(NodeId Node) : MemberChange(Node)
    {
        // The leader checks whether the node has caught up.
        protected override Configuration Change(Configuration current, StatusBoard board) => current.Promote(Node);
    }

    public sealed record Replace(NodeId Node, string? Given) : MemberChange(Node)
    {
        protected override Configuration Change(Configuration current, StatusBoard board)
        {
            // This throws, because the node is not a member.
            if (current.Find(Node) is null)
                return current.Remove(Node);
            if (board.Peers.Stranger(Node) is not var (member, address))
            {
                throw new NodeUnheardException(
                    $"No other node of the name {Node} is heard here. Keep the old data directory, and start the new node with an empty "
                    + "one and --join. When it says that it waits to be made a member, replace the old node.");
            }
            // If the member once joined the cluster, it is still listed as the stranger of this name. Wait for the new node's first
            // heartbeat before checking the address, because the listed address is the old member's.
            if (current.Names(member))
                throw new NodeUnheardException(Configuration.NothingToReplace(Node));
            // A former member may still run, or its heartbeat may be late. A repeated call must not put it in the place of its successor.
            if (board.HasBeenMember(member))
            {
                throw new ArgumentException(
                    $"The other node {Node} that is heard here, incarnation {member.Incarnation}, has been a member, so it cannot replace "
                    + "one. Stop it if it still runs. If the member must be replaced, keep its data directory, and start a node with an "
                    + "empty one and --join.");
            }
            return current.Replace(member, Address(current, board, Node, address, Given));
        }
    }
}
