using Paxos.Actors;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Log;
using Paxos.Protocol.Leases;
using Paxos.Protocol.Log;

namespace Paxos.Coordination;

/// <summary>Ends the claim of a holder for an admin.</summary>
internal static class LeaseEnding
{
    /// <param name="name">The name in the state machine.</param>
    /// <exception cref="NotAppliedException">The log rules are too old, or there is no quorum.</exception>
    public static async Task<EndAnswer> EndAsync(IPaxos paxos, string name, ulong token, CancellationToken ct)
    {
        var (command, options) = (new LeaseCommand.End(name, token), new CallOptions { NeededRules = LogRules.EndedClaims });
        try
        {
            var ending = LeaseKeeper.Of(paxos).Calls.ApplyAsync(command.Encode(), null, ct, options);
            return EndAnswer.Decode(await ending.ConfigureAwait(false));
        }
        // A client's member may run an older release, which decodes a command before it proposes it.
        catch (ArgumentException e) when (e.Message.Contains(LeaseCommand.NoSuchCommand, StringComparison.Ordinal))
        {
            throw VersionGate.RefusalOfRules(LogRules.EndedClaims, isForLeases: true);
        }
    }
}
