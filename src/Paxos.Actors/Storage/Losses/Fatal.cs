using Akka.Actor;

namespace Paxos.Actors.Storage;

/// <summary>
/// A fault after which this node must take no part. Each supervisor passes it to its parent, and the endpoint acts on it.
/// </summary>
internal abstract record Fatal : INoSerializationVerificationNeeded;

/// <summary>The state of a role is damaged or in doubt, so this node must not take part any more.</summary>
/// <param name="NeedsRestart">True if the stored data is intact, so that a restart can bring the vote back.</param>
internal sealed record Damaged(string Reason, bool NeedsRestart = false) : Fatal;

/// <summary>A file of this node was deleted or replaced, so a restart would not find what the node acknowledges.</summary>
internal sealed record FileLost(string Path) : Fatal;
