using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Verification.Simulation;

internal sealed record OfInstance(string Name, DecisionMessage Message) : Message
{
    public override string ToString() => $"{Name}: {Message}";
}

/// <summary>A call for a voter, from a node that may not propose yet.</summary>
internal sealed record HandedOn(ulong Call, Value? Wish) : DecisionMessage;

internal sealed record HandedBack(ulong Call, Answer Answer) : DecisionMessage;

/// <summary>The marked position of a voter's store.</summary>
internal sealed record StoreHeartbeat(Member Voter, ulong Marked) : EpochMessage;

/// <summary>Runs when the earlier events of a role are durable.</summary>
internal sealed record WhenDurable(Action Continue) : Effect.Told;
