using Akka.Actor;
using Akka.Hosting;
using Paxos.Actors;
using Paxos.Actors.Messaging;

namespace Paxos.Hosting;

/// <summary>Puts a gateway into the <see cref="ActorRegistry"/>. As an extension, it does so before any actor or service asks.</summary>
internal sealed class RegisteredGateway : IExtension
{
    // A system actor, because the app may have an actor of this name.
    private RegisteredGateway(ExtendedActorSystem system) =>
        ActorRegistry.For(system).Register<PaxosGateway>(system.SystemActorOf(PaxosGateway.Props(PaxosOf(system)!), "paxos-gateway"));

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
