using Akka.Actor;

namespace Paxos.Actors.Storage;

/// <summary>
/// A fault after which this node must take no part. Each supervisor passes it to its parent, and the endpoint acts on it.
/// </summary>
internal abstract record Fatal : INoSerializationVerificationNeeded;

/// <summary>The stored state of a role is damaged, so this node must not take part any more.</summary>
internal sealed record Damaged(string Reason) : Fatal;

/// <summary>A file of this node was deleted or replaced, so a restart would not find what the node acknowledges.</summary>
internal sealed record FileLost(string Path) : Fatal;
