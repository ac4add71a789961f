using Akka.Actor;
using Akka.Actor.Setup;
using Akka.Configuration;
using Paxos.Actors;
using Paxos.Actors.Platforms;
using Paxos.Actors.Transport;
using Paxos.TestKit.Network;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

internal sealed class ClusterNode
{
    private readonly FaultyNetwork network;
    private readonly ITransport transport;

    public ClusterNode(FaultyNetwork network, PaxosSetup setup, Config config, Platform platform)
    {
        this.network = network;
        transport = network.Join();
        System = ActorSystem.Create(
            "paxos", ActorSystemSetup.Create(BootstrapSetup.Create().WithConfig(config), setup.WithTransport(transport), platform));
    }

    public ActorSystem System { get; }

    public PaxosExtension Paxos => PaxosExtension.For(System);

    /// <summary>
    /// Ends the node without a shutdown. It sends nothing after this method returns, and its actors are gone when the task ends.
    /// </summary>
    public Task CrashAsync()
    {
        network.Kill(transport);
        return System.Terminate();
    }

    public async Task StopAsync()
    {
        await CoordinatedShutdown.Get(System).Run(CoordinatedShutdown.ActorSystemTerminateReason.Instance).ConfigureAwait(false);
        await System.WhenTerminated.ConfigureAwait(false);
        network.Kill(transport);
    }

    public override string ToString() => StatusLine.Of(Paxos.Status);
}
