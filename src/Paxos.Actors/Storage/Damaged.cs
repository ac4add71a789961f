using Akka.Actor;

namespace Paxos.Actors.Storage;

/// <summary>The stored state of a role is damaged, so this node must not take part any more.</summary>
internal sealed record Damaged(string Reason) : INoSerializationVerificationNeeded;

/// <summary>Published on the event stream when a role could not read or write its journal. The role tries again.</summary>
internal sealed record JournalFailed(string Journal, Exception Cause)
{
    public string Message => StorageFault.IsDiskFull(Cause)
        ? $"The journal {Journal} cannot be written, because the disk is full. Free some space and try again."
        : $"The journal {Journal} cannot be used: {Cause.Message}";
}
