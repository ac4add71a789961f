using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Remote;

namespace Paxos.Remoting;

internal sealed class PeerLinks
{
    private static readonly ConditionalWeakTable<ActorSystem, ConcurrentQueue<PeerLinks>> Systems = [];

    private readonly ConcurrentDictionary<Address, PeerLink> links = [];
    private readonly ExtendedActorSystem system;
    private readonly string target;
    private readonly Connections connections;

    public PeerLinks(ExtendedActorSystem system, string target, Connections connections)
    {
        this.system = system;
        this.target = target;
        this.connections = connections;
        Systems.GetOrCreateValue(system).Enqueue(this);
        system.SystemActorOf(Props.Create(() => new Listener(links)));
    }

    /// <summary>Returns true if the system's node or client sends to a member at this address.</summary>
    public static bool AnyTo(ActorSystem system, string host, int port) =>
        Systems.TryGetValue(system, out var all) && all.Any(each => each.HasOneTo(host, port));

    public PeerLink To(Address address) => links.GetOrAdd(address, static (address, of) => new PeerLink(address, of.Find(address), of.connections), this);

    public bool HasOneTo(string host, int port) => links.Any(link => link.Value.IsTo(host, port));

    // An ActorSelection copies each message. It is needed only in this actor system, where the actor may not have started yet.
    private ICanTell Find(Address address)
    {
        var path = $"{address}/user/{target}";
        return address == system.Provider.DefaultAddress ? system.ActorSelection(path) : system.Provider.ResolveActorRef(path);
    }

    private sealed class Listener(ConcurrentDictionary<Address, PeerLink> links) : UntypedActor
    {
        protected override void PreStart() => Context.System.EventStream.Subscribe(Self, typeof(AssociationEvent));

        protected override void OnReceive(object message)
        {
            switch (message)
            {
                case AssociatedEvent begun:
                    links.GetValueOrDefault(begun.RemoteAddress)?.OnAssociated();
                    break;
                case DisassociatedEvent ended:
                    links.GetValueOrDefault(ended.RemoteAddress)?.OnEnded();
                    break;
            }
        }
    }
}
