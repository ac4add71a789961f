using Akka.Actor;
using Akka.Hosting;
using Paxos.Actors;

namespace Paxos.Samples.Cluster;

/// <summary>Shuts down the actor system if its Paxos node is quarantined, because only a restart brings that node back.</summary>
/// <remarks>Akka.Cluster does not always shut down such a system. docs/guide/akka-cluster.md explains why.</remarks>
internal static class ExitOnQuarantine
{
    public static void Configure(AkkaConfigurationBuilder akka)
    {
        akka.WithActors((system, registry) =>
        {
            // A client has no Paxos node.
            if (system.TryGetExtension<PaxosExtension>(out var paxos))
                _ = ExitAsync();

            async Task ExitAsync()
            {
                await paxos.WhenQuarantined;
                // ClusterDowningReason makes Paxos skip its graceful shutdown, which needs a quorum.
                await CoordinatedShutdown.Get(system).Run(CoordinatedShutdown.ClusterDowningReason.Instance);
            }
        });
    }
}
