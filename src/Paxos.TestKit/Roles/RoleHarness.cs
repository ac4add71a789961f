using Akka.Actor;
using Akka.Configuration;
using Paxos.Actors;
using Paxos.Actors.Decisions;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Settings;
using Paxos.Actors.SingleDecree;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.Remoting.Sockets;
using Paxos.TestKit.Clusters;

namespace Paxos.TestKit.Roles;

/// <summary>
/// Runs the real actor of one role of the decisions alone, with its real journal, in real time. Its peers are other harnesses, or probes
/// that exchange the messages of <c>Paxos.Protocol.SingleDecree</c> with <see cref="Ref"/>. All are about the decision <see cref="Name"/>.
/// Create them as <c>Promise</c>, <c>Accept</c> and so on. <c>DecisionPromise</c> is abstract, and only selects the messages of a fault.
/// </summary>
/// <remarks>After <see cref="DisposeAsync"/>, each call throws an <see cref="ObjectDisposedException"/>.</remarks>
public sealed class RoleHarness : IAsyncDisposable
{
    public const string Name = "decision";

    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);

    private readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("paxos-role-");
    private readonly ExtendedActorSystem system;
    private readonly NodeRoles role;
    private readonly NodeId id;
    private readonly RolePeers peers = new();
    private volatile bool isDisposed;

    private RoleHarness(NodeRoles role, NodeId id, IActorRef[] probes)
    {
        (this.role, this.id) = (role, id);
        // No retry gets between the messages that a spec expects.
        var config = ConfigurationFactory.ParseString($$"""
            akka { loglevel = WARNING, log-dead-letters = off, coordinated-shutdown.run-by-clr-shutdown-hook = off }
            paxos { node = "{{id}}", members."{{id}}".address = "a:1", data-dir = {{PluginSection.Quoted(folder.FullName)}} }
            paxos.decisions { retry-base = 10000d, retry-max = 10000d }
            """);
        system = (ExtendedActorSystem)ActorSystem.Create("role", config);
        system.Settings.InjectTopLevelFallback(PaxosExtension.DefaultConfig());
        var settings = NodeSetup.ReadSettings(system);
        var directory = DataDirectory.Open(settings.DataDirectory, settings.Cluster, settings.Node, bootstrap: true);
        var names = "bcdefghijklmnopqrstuvwxyza".Select(letter => new NodeId($"{letter}")).Where(name => name != id);
        foreach (var (name, probe) in names.Zip(probes))
            peers.Add(new RolePeer(name, Sender: probe, Receiver: probe, IsVoter: true));
        var setup = PaxosSetup.Empty.WithTransport(peers);
        var node = NodeSetup.Prepare(system, settings, setup, directory, PortCounts.Of(system));
        node.Board.PublishPhase(new(NodeState.Running, Reason: null));
        Ref = system.ActorOf(Props.Create(() => new LoneRoleActor(role, node, directory, peers)).WithDeploy(Deploy.Local), $"{id}");
        peers.Start(id, Ref);
    }

    /// <summary>The role. A proposer also takes a <see cref="Decision.Request"/> from any sender.</summary>
    public IActorRef Ref { get; }

    /// <summary>Starts a role on the node "a".</summary>
    /// <param name="role">One role.</param>
    /// <param name="peers">The nodes "b", "c" and so on, 1 to 25. For a proposer, they are all voters.</param>
    /// <exception cref="ArgumentException">There is not exactly one role, or no peer.</exception>
    /// <exception cref="InvalidOperationException">The caller runs in virtual time.</exception>
    public static async Task<RoleHarness> StartAsync(NodeRoles role, params IActorRef[] peers) => peers.Length == 0
        ? throw WrongPeers(nameof(peers))
        : await StartAsync(role, "a", peers).ConfigureAwait(false);

    /// <summary>Starts a role on a node with this id. A ballot names its node, so each proposer of a spec needs an id of its own.</summary>
    /// <param name="role">One role.</param>
    /// <param name="node">The id, of letters, digits, '-' and '_'.</param>
    /// <param name="peers">Up to 25 probes. They play the voters "b", "c" and so on, without the role's own id.</param>
    /// <exception cref="ArgumentException">There is not exactly one role, or the id is invalid.</exception>
    /// <exception cref="InvalidOperationException">The caller runs in virtual time.</exception>
    public static async Task<RoleHarness> StartAsync(NodeRoles role, string node, params IActorRef[] peers)
    {
        if (!NodeId.IsValid(node) || node.Contains('.', StringComparison.Ordinal))
            throw new ArgumentException($"The id is '{node}'. Use 1 to {NodeId.MaxLength} letters, digits, '-' and '_'.", nameof(node));
        if (role is not (NodeRoles.Proposer or NodeRoles.Acceptor or NodeRoles.Learner))
            throw new ArgumentException("Name one of Proposer, Acceptor and Learner.", nameof(role));
        if (peers.Length >= PaxosCluster.MaxNodes || peers.Distinct().Count() < peers.Length)
            throw WrongPeers(nameof(peers));
        if (VirtualTime.IsRunning)
            throw new InvalidOperationException("A RoleHarness runs in real time. Start it outside of VirtualTime.RunAsync.");
        var harness = new RoleHarness(role, new NodeId(node), peers);
        await harness.RestartAsync().ConfigureAwait(false);
        return harness;
    }

    /// <summary>
    /// Makes two harnesses peers of each other. A proposer needs a majority of its probes and connected acceptors, so connect each proposer
    /// to all acceptors. Both roles restart, so connect them before the first message.
    /// </summary>
    /// <param name="other">A harness with another id.</param>
    /// <param name="via">
    /// A probe that gets the messages of both directions instead. A message arrives only if the probe forwards it to the receiver's
    /// <see cref="Ref"/>, with its original sender. Without a probe, all messages arrive. To pick messages by their type and direction,
    /// use <see cref="ConnectManuallyAsync"/> instead.
    /// </param>
    /// <exception cref="ArgumentException">One of the two already knows a node with the other's id.</exception>
    public Task ConnectAsync(RoleHarness other, IActorRef? via = null) => ConnectAsync(other, other.AsPeer(via), AsPeer(via));

    /// <summary>
    /// Makes two harnesses peers of each other, like <see cref="ConnectAsync(RoleHarness, IActorRef)"/>. Each message between them waits
    /// until the spec calls <see cref="DeliverAsync"/> or <see cref="LoseAsync"/> on its sender.
    /// </summary>
    /// <param name="other">A harness with another id.</param>
    /// <exception cref="ArgumentException">One of the two already knows a node with the other's id.</exception>
    public Task ConnectManuallyAsync(RoleHarness other) => ConnectAsync(
        other, other.AsPeer(via: null) with { Waiting = new(id, other.id) }, AsPeer(via: null) with { Waiting = new(other.id, id) });

    /// <summary>
    /// Delivers the oldest waiting message of this type from this role to another, and returns it. Messages of other types keep waiting.
    /// If the receiver is stopped, the message is lost.
    /// </summary>
    /// <inheritdoc cref="LoseAsync"/>
    public async Task<TMessage> DeliverAsync<TMessage>(RoleHarness to, TimeSpan? within = null)
        where TMessage : DecisionMessage
    {
        var message = await LoseAsync<TMessage>(to, within).ConfigureAwait(false);
        to.Ref.Tell(message, Ref);
        return message;
    }

    /// <summary>
    /// Drops the oldest waiting message of this type from this role to another, and returns it. Messages of other types keep waiting.
    /// </summary>
    /// <typeparam name="TMessage">Such as <see cref="Promise"/>.</typeparam>
    /// <param name="to">The receiver.</param>
    /// <param name="within">How long to wait for such a message. Null: 30 seconds.</param>
    /// <exception cref="InvalidOperationException">The two were not connected with <see cref="ConnectManuallyAsync"/>.</exception>
    /// <exception cref="TimeoutException">The role has sent no such message in time. The error lists those that wait.</exception>
    public Task<TMessage> LoseAsync<TMessage>(RoleHarness to, TimeSpan? within = null)
        where TMessage : DecisionMessage
    {
        ThrowIfDisposed();
        to.ThrowIfDisposed();
        var waiting = peers.WaitingFor(to.Ref) ?? throw new InvalidOperationException(
            $"No message from {id} to {to.id} can wait for the spec. Connect the two with {nameof(ConnectManuallyAsync)}.");
        return waiting.TakeAsync<TMessage>(within ?? Patience);
    }

    /// <summary>
    /// Fires the proposer's retry timer, which never fires by itself. After a Nack, the proposer prepares a higher ballot. Otherwise it
    /// repeats its request to the voters that have not answered.
    /// </summary>
    /// <exception cref="InvalidOperationException">The role is no proposer, or is stopped.</exception>
    public Task RetryAsync() => role == NodeRoles.Proposer
        ? AskAsync(new RetryNow())
        : throw new InvalidOperationException("Only a proposer retries.");

    /// <summary>
    /// Stops the actor after it has handled the messages that it has got, and keeps its disk. Later messages for it are lost, until
    /// <see cref="RestartAsync"/> brings it back.
    /// </summary>
    public Task StopAsync() => AskAsync(new LoneRoleActor.Halt(Restarts: false));

    /// <summary>Stops the actor if it runs, and starts another one that knows only what is on the disk.</summary>
    public Task RestartAsync() => AskAsync(new LoneRoleActor.Halt(Restarts: true));

    /// <summary>Stops the actor, and deletes its files.</summary>
    public async ValueTask DisposeAsync()
    {
        isDisposed = true;
        await system.Terminate().ConfigureAwait(false);
        if (Directory.Exists(folder.FullName))
            folder.Delete(recursive: true);
    }

    private static ArgumentException WrongPeers(string parameter) =>
        new($"Give 1 to {PaxosCluster.MaxNodes - 1} different peers.", parameter);

    private Task ConnectAsync(RoleHarness other, RolePeer asOwnPeer, RolePeer asPeerOfOther)
    {
        ThrowIfDisposed();
        other.ThrowIfDisposed();
        if (other.id == id || peers.Contains(other.id) || other.peers.Contains(id))
        {
            throw new ArgumentException(
                $"The nodes '{id}' and '{other.id}' are connected already, or one of these ids is used twice. Give each harness an id of "
                + "its own. The probes of StartAsync have the ids 'b', 'c' and so on.",
                nameof(other));
        }
        peers.Add(asOwnPeer);
        other.peers.Add(asPeerOfOther);
        return Task.WhenAll(RestartAsync(), other.RestartAsync());
    }

    private Task<object> AskAsync(object request)
    {
        ThrowIfDisposed();
        return Ref.Ask(request, TimeSpan.FromMinutes(1));
    }

    private void ThrowIfDisposed()
    {
        if (isDisposed)
            throw new ObjectDisposedException($"RoleHarness {id}", "Its disk is gone. To let a role return, stop it with StopAsync.");
    }

    private RolePeer AsPeer(IActorRef? via) => new(id, Sender: Ref, Receiver: via ?? Ref, IsVoter: role == NodeRoles.Acceptor);
}
