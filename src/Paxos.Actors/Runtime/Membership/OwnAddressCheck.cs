using Paxos.Remoting;

namespace Paxos.Actors.Members;

/// <summary>
/// Keeps an empty node silent while another process answers at its address. After one message from this node, Akka.Remote would take that
/// process for an earlier one, and quarantine it.
/// </summary>
/// <param name="query">Null: there is no check.</param>
internal sealed class OwnAddressCheck(AddressQuery? query, TimeSpan timeout)
{
    private Task<bool>? asking;

    public bool HasPassed { get; private set; } = query is null;

    public bool IsTaken { get; private set; }

    public void OnBeat()
    {
        if (HasPassed || asking is { IsCompleted: false })
            return;
        // Without an answer, the check passes, because a node behind NAT may not reach its own address.
        IsTaken = asking is { IsCompletedSuccessfully: true, Result: true };
        HasPassed = asking is not null && !IsTaken;
        if (!HasPassed)
            asking = query!.IsOwnAddressTakenAsync(timeout);
    }
}
