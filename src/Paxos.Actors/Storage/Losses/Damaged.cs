using Akka.Actor;

namespace Paxos.Actors.Storage;

/// <summary>The stored state of a role is damaged, so this node must not take part any more.</summary>
internal sealed record Damaged(string Reason) : INoSerializationVerificationNeeded;

/// <summary>A file of this node was deleted or replaced, so a restart would not find what the node acknowledges.</summary>
internal sealed record FileLost(string Path) : INoSerializationVerificationNeeded;
