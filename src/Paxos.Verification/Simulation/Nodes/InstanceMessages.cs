using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.TestKit.Simulation;

internal sealed record OfInstance(string Name, InstanceMessage Message) : Message
{
    public override string ToString() => $"{Name}: {Message}";
}

internal sealed record InstanceEvent(string Name, Event Event) : Event
{
    public override string ToString() => $"{Name}: {Event}";
}

/// <summary>A call for a voter, from a node that may not propose yet.</summary>
internal sealed record HandedOn(ulong Call, Value? Wish) : InstanceMessage;

internal sealed record HandedBack(ulong Call, Answer Answer) : InstanceMessage;

/// <summary>A page of decisions from another node is durable.</summary>
internal sealed record CopiesTaken(CopiesArrived Page) : Effect.Told;

/// <summary>The marked position of a voter's store.</summary>
internal sealed record StoreHeartbeat(Member Voter, ulong Marked) : EpochMessage;

/// <summary>The store and the open instances have everything that the acceptors of the old format held.</summary>
internal sealed record OldFormatImported : Event;

/// <summary>Runs when the earlier events of a role are durable.</summary>
internal sealed record WhenDurable(Action Continue) : Effect.Told;
