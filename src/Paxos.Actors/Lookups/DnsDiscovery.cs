using System.Net;
using Akka.Discovery;

namespace Paxos.Actors.Lookups;

/// <summary>Finds all addresses of a host name with the resolver of the operating system. Akka.Discovery itself has no such method.</summary>
internal sealed class DnsDiscovery : ServiceDiscovery
{
    public override async Task<Resolved> Lookup(Lookup lookup, TimeSpan resolveTimeout)
    {
        var addresses = await Dns.GetHostAddressesAsync(lookup.ServiceName).ConfigureAwait(false);
        return new Resolved(lookup.ServiceName, addresses.Select(address => new ResolvedTarget(address.ToString())));
    }
}
