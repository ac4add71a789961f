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
