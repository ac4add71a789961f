using Akka.Actor;

namespace Paxos.Actors.Storage;

/// <summary>The stored state of a role is damaged, so this node must not take part any more.</summary>
internal sealed record Damaged(string Reason) : INoSerializationVerificationNeeded;
