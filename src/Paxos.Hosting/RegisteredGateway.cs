using Akka.Actor;
using Akka.Hosting;
using Paxos.Actors;
using Paxos.Actors.Messaging;
using Paxos.Coordination.Messaging;

namespace Paxos.Hosting;

/// <summary>Puts both gateways into the <see cref="ActorRegistry"/>. As an extension, it does so before anything asks for them.</summary>
internal sealed class RegisteredGateway : IExtension
{
    // System actors, because the app may have actors of these names.
    private RegisteredGateway(ExtendedActorSystem system)
    {
        var (registry, paxos) = (ActorRegistry.For(system), PaxosOf(system)!);
        registry.Register<PaxosGateway>(system.SystemActorOf(PaxosGateway.Props(paxos), "paxos-gateway"));
        registry.Register<CoordinationGateway>(system.SystemActorOf(CoordinationGateway.Props(paxos), "paxos-coordination"));
    }

    /// <summary>Returns what the app calls. Null: the system has no Paxos.</summary>
    public static IPaxos? PaxosOf(ActorSystem system) =>
        system.TryGetExtension<PaxosByRole>(out var byRole) ? byRole.Client
        : system.TryGetExtension<PaxosExtension>(out var node) ? node
        : system.TryGetExtension<PaxosClient>(out var client) ? client
        : null;

    internal sealed class Provider : ExtensionIdProvider<RegisteredGateway>
    {
        public override RegisteredGateway CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
