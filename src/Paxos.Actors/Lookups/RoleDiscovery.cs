using Akka.Actor;
using Akka.Cluster;
using Akka.Discovery;

namespace Paxos.Actors.Lookups;

/// <summary>Finds the nodes of Akka.Cluster that have a role, in any state. Gossip may lag, and only Paxos decides which node counts.</summary>
internal sealed class RoleDiscovery(ActorSystem system) : ServiceDiscovery
{
    public override Task<Resolved> Lookup(Lookup lookup, TimeSpan resolveTimeout)
    {
        var members = Cluster.Get(system).State.Members;
        if (members.IsEmpty)
            throw new InvalidOperationException("This node has not joined Akka.Cluster yet.");
        var addresses = members.Where(member => member.HasRole(lookup.ServiceName)).Select(member => member.Address);
        return Task.FromResult(new Resolved(lookup.ServiceName, addresses.Select(address => new ResolvedTarget(address.Host, address.Port))));
    }
}
