using Akka.Actor;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;

namespace Paxos.Actors;

/// <summary>
/// Paxos for an Akka.Cluster app whose nodes all have the same settings. The nodes with the role in <c>paxos.cluster-role</c> run a Paxos
/// node. All nodes make their calls as clients, because a node with the role need not be a member at the moment.
/// </summary>
public sealed class PaxosByRole : IExtension
{
    internal PaxosByRole(ExtendedActorSystem system)
    {
        if (ClusterRole.In(system.Settings.Config) is "")
            throw SettingReader.Wrong("paxos", "cluster-role", "is not set. Name the role of the nodes that may vote");
        Node = ClusterRole.IsOnlyClient(system.Settings.Config) ? null : PaxosExtension.For(system);
        Client = PaxosClient.For(system);
        Client.Calls.OwnNode = Node is null ? null : new(Node.WhyAwaited, Node.ReadyOrStandingByAsync);
    }

    /// <summary>
    /// Makes the app's calls, on every node. Its <see cref="PaxosClient.ReadyAsync"/> also waits for the <see cref="Node"/>, unless that
    /// stands by.
    /// </summary>
    public PaxosClient Client { get; }

    /// <summary>Has the status, and changes the members. Null: this node does not have the role.</summary>
    public PaxosExtension? Node { get; }

    /// <exception cref="PaxosConfigurationException">A setting is wrong, or the data directory cannot be used.</exception>
    public static PaxosByRole For(ActorSystem system) => system.WithExtension<PaxosByRole, PaxosByRoleProvider>();

    /// <summary>Returns what the app calls, with or without roles. Null: the system has no Paxos.</summary>
    internal static IPaxos? CallerIn(ActorSystem system) =>
        system.TryGetExtension<PaxosByRole>(out var byRole) ? byRole.Client
        : system.TryGetExtension<PaxosExtension>(out var node) ? node
        : system.TryGetExtension<PaxosClient>(out var client) ? client
        : null;
}

/// <summary>Creates the extension once for each actor system.</summary>
public sealed class PaxosByRoleProvider : ExtensionIdProvider<PaxosByRole>
{
    public override PaxosByRole CreateExtension(ExtendedActorSystem system) => new(system);
}
