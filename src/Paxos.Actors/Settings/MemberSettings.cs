using Paxos.Protocol;

namespace Paxos.Actors.Settings;

/// <summary>The roles of a node. A node may have all of them.</summary>
[Flags]
public enum NodeRoles
{
    None = 0,

    /// <summary>Gets the values of decisions chosen. A voter may lead the logs even if it lacks this role.</summary>
    Proposer = 1,

    /// <summary>Votes, and remembers its votes.</summary>
    Acceptor = 2,

    /// <summary>Remembers the chosen values of decisions. Every member applies the logs even if it lacks this role.</summary>
    Learner = 4,

    All = Proposer | Acceptor | Learner,
}

/// <param name="Address">The address of the node's remoting, as HOST:PORT or akka.tcp://SYSTEM@HOST:PORT.</param>
internal sealed record MemberSettings(NodeId Id, string Address, NodeRoles Roles);
