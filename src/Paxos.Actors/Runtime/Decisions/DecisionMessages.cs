using Akka.Actor;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

// Messages between the actors of one node's decisions.

/// <summary>The node votes in this epoch from now on. 0: it does not vote.</summary>
/// <param name="HasStore">False: the epoch has the old format.</param>
internal sealed record VotesIn(uint Epoch, bool HasStore = false) : INoSerializationVerificationNeeded;

/// <summary>Carries what one role has told its host to the role that must act on it.</summary>
internal sealed record Relayed(Effect.Told Told) : INoSerializationVerificationNeeded;

/// <summary>Gives instances to the acceptor, or chosen ones to the learner. The sender gets it back when they are durable.</summary>
internal sealed record TakeInstances(Role By, IReadOnlyList<InstanceCopy> Items) : INoSerializationVerificationNeeded;

/// <summary>Sent when all earlier writes of the role are durable.</summary>
internal sealed record Answered(IActorRef To, object Answer) : Effect.Told;
