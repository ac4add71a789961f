using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Protocol.Leases;

namespace Paxos.Coordination;

/// <summary>Ends the claim of a holder for an admin.</summary>
internal static class LeaseEnding
{
    /// <param name="name">The name in the state machine.</param>
    /// <exception cref="NotAppliedException">There is no quorum.</exception>
    public static async Task<EndAnswer> EndAsync(IPaxos paxos, string name, ulong token, CancellationToken ct) => EndAnswer.Decode(
        await LeaseKeeper.Of(paxos).Calls.ApplyAsync(new LeaseCommand.End(name, token).Encode(), null, ct).ConfigureAwait(false));
}
