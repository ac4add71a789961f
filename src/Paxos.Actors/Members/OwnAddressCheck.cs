using Akka.Actor;
using Paxos.Remoting;
using Paxos.Remoting.Sockets;

namespace Paxos.Actors.Members;

/// <summary>
/// Keeps a new process silent while another process answers at its address. After one message from this node, Akka.Remote would take that
/// process for an earlier one, and quarantine it.
/// </summary>
/// <param name="query">Null: there is no check.</param>
internal sealed class OwnAddressCheck(AddressQuery? query, TimeSpan timeout)
{
    private bool isAsking;

    public bool HasPassed { get; private set; } = query is null;

    public bool IsTaken { get; private set; }

    /// <param name="receiver">Gets an <see cref="Answer"/>.</param>
    public void OnBeat(IActorRef receiver)
    {
        if (HasPassed || isAsking)
            return;
        isAsking = true;
        // Without an answer, the check passes, because a node behind NAT may not reach its own address.
        query!.IsOwnAddressTakenAsync(TimerLimits.Clamp(timeout), IsTaken)
            .PipeTo(receiver, success: isTaken => new Answer(isTaken), failure: _ => new Answer(false));
    }

    public void On(Answer answer) => (isAsking, IsTaken, HasPassed) = (false, answer.IsTaken && !HasPassed, !answer.IsTaken || HasPassed);

    /// <summary>A member has reached this process at its address, whatever the resolver of this machine says.</summary>
    public void OnReached() => (IsTaken, HasPassed) = (false, true);

    public sealed record Answer(bool IsTaken) : INoSerializationVerificationNeeded;
}
