using Akka.Actor;
using Akka.Configuration;
using Paxos.Actors;
using Paxos.Actors.Decisions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Actors.Storage;
using Paxos.Actors.Transport;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Remoting;
using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Roles;

/// <summary>
/// Runs the real actor of one role of the decisions alone, with its real journal, in real time. Probes play its peers, and exchange the
/// messages of <c>Paxos.Protocol.SingleDecree</c> with <see cref="Ref"/>. All messages are about the decision <see cref="Name"/>.
/// Create them as <c>Promise</c>, <c>Accept</c> and so on. <c>DecisionPromise</c> is abstract, and only selects the messages of a fault.
/// </summary>
public sealed class RoleHarness : IAsyncDisposable
{
    public const string Name = "decision";

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("paxos-role-");
    private readonly ExtendedActorSystem system;

    private RoleHarness(NodeRoles role, IActorRef[] peers)
    {
        // No retry gets between the messages that a spec expects.
        var config = ConfigurationFactory.ParseString($$"""
            akka { loglevel = WARNING, log-dead-letters = off, coordinated-shutdown.run-by-clr-shutdown-hook = off }
            paxos { node = a, members.a.address = "a:1", data-dir = {{PluginSection.Quoted(folder.FullName)}} }
            paxos.decisions { retry-base = 1h, retry-max = 1h }
            """);
        system = (ExtendedActorSystem)ActorSystem.Create("role", config);
        system.Settings.InjectTopLevelFallback(PaxosExtension.DefaultConfig());
        var settings = NodeSetup.ReadSettings(system);
        var directory = DataDirectory.Open(settings.DataDirectory, settings.Cluster, settings.Node, bootstrap: true);
        var byId = peers.Index().ToDictionary(peer => new NodeId($"{(char)('b' + peer.Index)}"), peer => peer.Item);
        var setup = PaxosSetup.Empty.WithTransport(new ToPeers(this, byId));
        var node = NodeSetup.Prepare(system, settings, setup, directory, PortCounts.Of(system));
        node.Board.PublishPhase(new(NodeState.Running, Reason: null));
        List<Member> others = [.. byId.Keys.Select(id => new Member(id, new Incarnation(1)))];
        var members = role == NodeRoles.Acceptor
            ? new Configuration(Configuration.FirstEpoch, [node.Self, .. others], []) { HasStore = true }
            : new Configuration(Configuration.FirstEpoch, others, [node.Self]) { HasStore = true };
        var group = new GroupContext(node, GroupId.Default, members);
        Ref = system.ActorOf(Props.Create(() => new LoneRoleActor(role, group, directory, byId)).WithDeploy(Deploy.Local), "a");
    }

    /// <summary>The role, which runs on the node "a". A proposer also takes a <see cref="Decision.Request"/> from any sender.</summary>
    public IActorRef Ref { get; }

    /// <param name="role">One role.</param>
    /// <param name="peers">The nodes "b", "c" and so on, 1 to 25. For a proposer, they are all voters.</param>
    /// <exception cref="ArgumentException">There is not exactly one role, or no peer.</exception>
    /// <exception cref="InvalidOperationException">The caller runs in virtual time.</exception>
    public static async Task<RoleHarness> StartAsync(NodeRoles role, params IActorRef[] peers)
    {
        if (role is not (NodeRoles.Proposer or NodeRoles.Acceptor or NodeRoles.Learner))
            throw new ArgumentException("Name one of Proposer, Acceptor and Learner.", nameof(role));
        if (peers.Length is 0 or >= PaxosCluster.MaxNodes || peers.Distinct().Count() < peers.Length)
            throw new ArgumentException($"Give 1 to {PaxosCluster.MaxNodes - 1} different peers.", nameof(peers));
        if (VirtualTime.IsRunning)
            throw new InvalidOperationException("A RoleHarness runs in real time. Start it outside of VirtualTime.RunAsync.");
        var harness = new RoleHarness(role, peers);
        await harness.RestartAsync().ConfigureAwait(false);
        return harness;
    }

    /// <summary>Stops the actor, and starts another one that knows only what is on the disk.</summary>
    public Task RestartAsync() => Ref.Ask(new LoneRoleActor.Restart(), TimeSpan.FromMinutes(1));

    /// <summary>Stops the actor, and deletes its files.</summary>
    public async ValueTask DisposeAsync()
    {
        await system.Terminate().ConfigureAwait(false);
        if (Directory.Exists(folder.FullName))
            folder.Delete(recursive: true);
    }

    private sealed class ToPeers(RoleHarness harness, Dictionary<NodeId, IActorRef> peers) : ITransport
    {
        public void Send(NodeEnvelope envelope) => peers.GetValueOrDefault(envelope.To.Id)?.Tell(envelope.Message, harness.Ref);

        public void Start(NodeId self, IActorRef endpoint)
        {
            // The peers answer to the sender.
        }

        public void Reach(NodeId node, string address, bool isItsWord)
        {
            // This transport finds peers by their names.
        }
    }
}
