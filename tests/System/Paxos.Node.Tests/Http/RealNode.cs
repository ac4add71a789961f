using Paxos.Actors;
using Paxos.TestKit.Clusters;

namespace Paxos.Node.Tests.Http;

/// <summary>One node in this process, for the routes that no stand-in serves.</summary>
public sealed class RealNode : IAsyncLifetime
{
    private PaxosCluster cluster = null!;

    public PaxosExtension Paxos => cluster["a"];

    public async Task InitializeAsync() => cluster = await PaxosCluster.StartAsync(nodes: 1, "paxos.leases = on\npaxos.operation-timeout = 60s");

    public Task DisposeAsync() => cluster.DisposeAsync().AsTask();
}
