using System.Collections.Immutable;
using Akka.Actor;
using Paxos.Actors.Decisions;
using Paxos.Actors.Monitoring;
using Paxos.Protocol;
using Paxos.Protocol.Membership;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Roles;

// Messages between the actors of one node.

internal sealed record Delivery(NodeId From, string Name, Message Message, Incarnation Incarnation = default)
    : INoSerializationVerificationNeeded
{
    /// <inheritdoc cref="Wire.NodeEnvelope.TraceParent"/>
    public string? TraceParent { get; init; }
}

/// <summary>A client's call for the proposer, or for the learner if the node has no proposer.</summary>
internal sealed record Call(ulong Id, TimeSpan Timeout, Decision.Request Request, bool IsForProposer) : INoSerializationVerificationNeeded;

internal sealed record CallEnded(ulong Id, Decision.Response Response, bool IsFromProposer = false) : INoSerializationVerificationNeeded;

/// <summary>Asks a role to write its state again, so that its earlier records are deleted. One of them is damaged.</summary>
internal sealed record RenewRecords(PersistenceId Of) : INoSerializationVerificationNeeded;

/// <summary>A heartbeat has said how many rows the store of another node has.</summary>
internal sealed record StoreAnnounced(Cursor Head) : INoSerializationVerificationNeeded;

internal sealed record ConfigurationInForce(Configuration Configuration) : INoSerializationVerificationNeeded;

/// <summary>All configurations that are in force in the groups of this node, the oldest first.</summary>
internal sealed record GroupsMoved(IReadOnlyList<Configuration> Configurations) : INoSerializationVerificationNeeded;

/// <param name="Genesis">The configuration that formed the cluster, or that added this node. Null: there is none yet.</param>
/// <param name="Reason">Why the node was refused, or what it waits for.</param>
internal sealed record Formed(NodeState State, Configuration? Genesis, string? Reason) : INoSerializationVerificationNeeded;

/// <param name="Current">The newest configuration that names this node.</param>
/// <param name="Newest">The newest configuration, even if it does not name this node. Every group must adopt it.</param>
/// <param name="Listened">The members, and removed members that a group of this node still needs.</param>
/// <param name="Admitted">
/// The nodes from which this node accepts messages. Each had the chance to say that this node's data is out of date.
/// </param>
internal sealed record Membership(Configuration Current, Configuration Newest, ImmutableHashSet<Member> Listened, ImmutableHashSet<Member> Admitted)
    : INoSerializationVerificationNeeded;

internal sealed record ConnectivityChanged(Connectivity View) : INoSerializationVerificationNeeded;
