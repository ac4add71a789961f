using Akka.Hosting;
using Paxos.Hosting;

namespace Paxos.Samples.Cluster;

/// <summary>The timeouts with which a singleton or a shard moves soonest. docs/guide/akka-cluster.md says what they require.</summary>
internal static class QuickTakeover
{
    public static void Configure(AkkaConfigurationBuilder akka)
    {
        akka.WithPaxosLease(lease =>
        {
            lease.HeartbeatTimeout = TimeSpan.FromSeconds(3);      // below stable-after
            lease.HeartbeatInterval = TimeSpan.FromSeconds(0.6);
            lease.LeaseOperationTimeout = TimeSpan.FromSeconds(3);
        });
        akka.AddHocon("""
            akka.cluster {
              failure-detector { heartbeat-interval = 500ms, acceptable-heartbeat-pause = 2s }
              # The lease keeps a successor from starting too early, so no margin is needed.
              down-removal-margin = 1ms
              split-brain-resolver {
                stable-after = 4s
                # If a second node is lost before the decision, stable-after begins anew. The default limit would then shut down all nodes.
                down-all-when-unstable = 20s
                # While one node keeps the lease after a decision, no other node can decide, not even on the same side.
                lease-majority.release-after = 4s
              }
            }
            """, HoconAddMode.Prepend);
    }
}
