using Akka.Actor;
using Akka.Hosting;
using Paxos.Actors;
using Paxos.Actors.Messaging;
using Paxos.Coordination.Messaging;

namespace Paxos.Hosting;

/// <summary>Puts the gateway into the <see cref="ActorRegistry"/>. As an extension, it does so before anything asks for it.</summary>
internal sealed class RegisteredGateway : IExtension
{
    // One actor serves under both keys, so that a release waits for the holder's writes whichever key the app has used for them.
    // It is a system actor, because the app may have an actor of this name.
    private RegisteredGateway(ExtendedActorSystem system)
    {
        var (registry, paxos) = (ActorRegistry.For(system), PaxosByRole.CallerIn(system)!);
        var gateway = system.SystemActorOf(CoordinationGateway.Props(paxos), "paxos-gateway");
        registry.Register<PaxosGateway>(gateway);
        registry.Register<CoordinationGateway>(gateway);
    }

    internal sealed class Provider : ExtensionIdProvider<RegisteredGateway>
    {
        public override RegisteredGateway CreateExtension(ExtendedActorSystem system) => new(system);
    }
}
