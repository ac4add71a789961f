using Akka.Actor;
using Paxos.Actors.Decisions;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.SingleDecree;

// Messages between the actors of one node's decisions.

/// <summary>The node has opened this epoch. 0: it has sealed its epoch.</summary>
/// <param name="HasStore">False: the node does not vote there, see <see cref="VoteGate"/>.</param>
internal sealed record VotesIn(uint Epoch, bool HasStore = false) : INoSerializationVerificationNeeded;

/// <summary>Takes a call from the proposer, because its deadline has passed or another role has answered it.</summary>
internal sealed record CallWithdrawn(ulong Id) : INoSerializationVerificationNeeded;

/// <summary>Makes the proposer act as if its retry timers had fired. The test kit sends it, and gets it back afterwards.</summary>
internal sealed record RetryNow : INoSerializationVerificationNeeded;

/// <summary>Carries what one role has told its host to the role that must act on it.</summary>
internal sealed record Relayed(Effect.Told Told) : INoSerializationVerificationNeeded;

/// <summary>Gives instances to the acceptor, or chosen ones to the learner. The sender gets it back when they are durable.</summary>
/// <param name="Later">At most this many instances follow in later messages.</param>
internal sealed record TakeInstances(Role By, IReadOnlyList<InstanceCopy> Items, long Later = 0) : INoSerializationVerificationNeeded;

/// <summary>The acceptor and the learner have all decisions that an earlier release has left on this node.</summary>
internal sealed record Imported : INoSerializationVerificationNeeded;

/// <summary>Sent when all earlier writes of the role are durable.</summary>
internal sealed record Answered(IActorRef To, object Answer) : Effect.Told;

/// <summary>A <see cref="Decision.Wait"/> or a <see cref="Decision.Retire"/>. Neither goes to a proposer.</summary>
/// <param name="end">Gets the response, on an actor's thread.</param>
internal sealed class LongCall(Decision.Request request, Action<Decision.Response> end) : INoSerializationVerificationNeeded
{
    public Decision.Request Request => request;

    /// <summary>The actor that has sent the request, or null.</summary>
    public IActorRef? Sender { get; init; }

    /// <summary>True when the actor that answers has the call. That actor ends its calls if it stops.</summary>
    public bool IsTaken { get => Volatile.Read(ref field); set => Volatile.Write(ref field, value); }

    public void End(Decision.Response response) => end(response);

    public void Fail(Decision.Failure failure, string message) => end(new Decision.Failed(request.Name, failure, message));
}

/// <summary>The caller wants no response any more.</summary>
internal sealed record CallCanceled(LongCall Call) : INoSerializationVerificationNeeded;
