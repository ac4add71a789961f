using System.Security.Authentication;
using Akka.Actor;

namespace Paxos.Remoting;

/// <summary>
/// Keeps a stale process from speaking with the address of a connected member. Akka.Remote would take it for a restart, and quarantine
/// the member. Of two such processes, the one that answers at the address counts. Any thread may use this class.
/// </summary>
internal sealed class AddressClaims(ActorSystem system)
{
    private readonly Lock gate = new();
    private readonly Dictionary<Connection, (Address Address, ulong Uid)> claims = new(ReferenceEqualityComparer.Instance);
    private readonly Dictionary<Address, ulong?> owners = [];
    private readonly HashSet<Address> asked = [];

    /// <param name="frame">The first frame of the connection.</param>
    /// <exception cref="AuthenticationException">The connection must end. After a real restart, the next one is admitted.</exception>
    public void Admit(Connection connection, ReadOnlySpan<byte> frame)
    {
        if (MessageGuard.HandshakeIn(frame) is not var (host, port, uid))
            return;
        var address = new Address(connection.LocalAddress.Protocol, system.Name, host, port);
        lock (gate)
        {
            if (connection.Client is null || !PeerLinks.AnyTo(system, host, port) || owners.GetValueOrDefault(address) == uid
                || !claims.Values.Any(claim => claim.Address == address && claim.Uid != uid))
            {
                claims[connection] = (address, uid);
                if (owners.GetValueOrDefault(address) == uid)
                    owners.Remove(address);
                return;
            }
            if (asked.Add(address))
                _ = Task.Run(() => AskAsync(address));
        }
        throw new AuthenticationException($"another process with the address {host}:{port} is still connected");
    }

    public void Forget(Connection connection)
    {
        lock (gate)
            claims.Remove(connection);
    }

    private async Task AskAsync(Address address)
    {
        var answer = await AddressQuery.Of(system)!.AskAsync(address, PeerLink.ConnectTimeout).ConfigureAwait(false);
        lock (gate)
        {
            // A process that is connected needs no permit, and must not keep one for a time when it is the stale one.
            owners[address] = claims.ContainsValue((address, answer.Uid ?? 0)) ? null : answer.Uid;
            asked.Remove(address);
        }
    }
}
