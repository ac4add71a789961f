using System.Security.Authentication;
using Akka.Actor;
using Paxos.Remoting.Wire;

namespace Paxos.Remoting.Sockets;

/// <summary>
/// Keeps a stale process from speaking with the address of a live one. Akka.Remote would take it for a restart, and quarantine the live
/// process. Of two such processes, the one that answers at the address counts. Any thread may use this class.
/// </summary>
internal sealed class AddressClaims(ActorSystem system)
{
    // Short, because a member behind NAT cannot be asked, and each of its connections waits for this long.
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(1);

    private readonly Lock gate = new();
    private readonly Dictionary<Connection, (string Host, int Port, ulong Uid)> claims = new(ReferenceEqualityComparer.Instance);

    /// <summary>Checks the first frame of a connection. It blocks while it asks at the address.</summary>
    /// <exception cref="AuthenticationException">The connection must end.</exception>
    public void Admit(Connection connection, ReadOnlySpan<byte> frame)
    {
        if (MessageGuard.HandshakeIn(frame) is not var (host, port, uid))
            return;
        bool hasRival;
        lock (gate)
        {
            hasRival = claims.Values.Any(claim => (claim.Host, claim.Port) == (host, port) && claim.Uid != uid);
            claims[connection] = (host, port, uid);
        }
        // A node that has just started does not know the members yet.
        var isMember = PeerLinks.AnyTo(system, host, port);
        if (connection.Client is null || !(isMember || hasRival))
            return;
        var owner = OwnerOf(new Address(connection.LocalAddress.Protocol, system.Name, host, port));
        // A paused member does not answer. It keeps its address until its connection ends.
        if (owner is null ? isMember && hasRival : owner != uid)
            throw new AuthenticationException($"another process has its address {host}:{port}");
    }

    /// <summary>Returns the connections that the system with this address has opened.</summary>
    public List<Connection> ConnectionsFrom(Address other)
    {
        lock (gate)
        {
            var named = claims.Where(claim => (claim.Value.Host, claim.Value.Port) == (other.Host, other.Port));
            return [.. named.Select(claim => claim.Key).Where(connection => connection.Client is not null)];
        }
    }

    public void Forget(Connection connection)
    {
        lock (gate)
            claims.Remove(connection);
    }

    private ulong? OwnerOf(Address address)
    {
        var asking = AddressQuery.Of(system)!.AskAsync(address, Patience);
        return Task.WaitAny([asking], Patience) == 0 && asking is { IsCompletedSuccessfully: true, Result: var answer }
            && answer.Names(address)
            ? answer.Uid
            : null;
    }
}
