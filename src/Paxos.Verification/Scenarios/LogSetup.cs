using System.Collections.Immutable;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.TestKit.Protocols;

namespace Paxos.TestKit.Scenarios;

/// <param name="Outside">Nodes that run, but are not members yet.</param>
/// <param name="ChunkBytes">The size of a snapshot chunk.</param>
internal sealed record LogSetup(TestedProtocol Protocol, LogOptions Options, ImmutableArray<NodeId> Outside, int ChunkBytes)
{
    /// <summary>False: a node that wants to lead asks for votes at once.</summary>
    public bool HasPreVotes { get; init; } = true;

    /// <summary>False: each command has a key of its own, so the log has no entries that open sessions.</summary>
    public bool HasSessions { get; init; } = true;

    /// <summary>True: the founders have agreed on <see cref="Configuration.FirstRules"/>.</summary>
    public bool HasFirstRules { get; init; }
}
