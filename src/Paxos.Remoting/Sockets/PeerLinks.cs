using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Akka.Event;
using Akka.Remote;

namespace Paxos.Remoting.Sockets;

internal sealed class PeerLinks
{
    private static readonly ConditionalWeakTable<ActorSystem, ConcurrentQueue<PeerLinks>> Systems = [];

    private readonly ConcurrentDictionary<Address, PeerLink> links = [];
    private readonly ExtendedActorSystem system;
    private readonly string target;
    private readonly TimeProvider time;
    private readonly LinkTest test;
    private readonly ConcurrentDictionary<Address, bool> associated = [];

    /// <param name="test">Null: a link only tests whether its address accepts connections.</param>
    /// <param name="bypasses">True: the links go around a quarantine, if the system allows that.</param>
    public PeerLinks(ExtendedActorSystem system, string target, Connections connections, LinkTest? test = null, bool bypasses = false)
    {
        this.system = system;
        this.target = target;
        time = connections.Time;
        this.test = test ?? new LinkTest(
            async (link, timeout) => LinkResult.Of(await connections.TestAsync(link.Address, timeout).ConfigureAwait(false)),
            TimeSpan.MaxValue);
        Systems.GetOrCreateValue(system).Enqueue(this);
        // A node that Akka.Cluster has removed must lose its leases. A simulation has one actor system in each process.
        Bypasses = bypasses && !system.Settings.HasCluster && connections == Connections.Real;
        var bypass = Bypasses ? new QuarantineBypass(system, target) : null;
        system.SystemActorOf(LocalProps.Create(() => new Listener(links, associated, bypass)));
    }

    public bool Bypasses { get; }

    public IEnumerable<Quarantine> Quarantines => links.Values.Select(link => link.Quarantine.Current).OfType<Quarantine>()
        .OrderBy(quarantine => quarantine.Peer.ToString(), StringComparer.Ordinal);

    /// <summary>Returns true if the system's node or client sends to a member at this address.</summary>
    public static bool AnyTo(ActorSystem system, string host, int port) =>
        Systems.TryGetValue(system, out var all) && all.Any(each => each.HasOneTo(host, port));

    public PeerLink To(Address address) =>
        links.GetOrAdd(address, static (address, of) => new PeerLink(address, of.Find(address), of.time, of.test), this);

    /// <summary>Returns true if Akka.Remote has a connection with the system at this address, whoever has opened it.</summary>
    public bool IsAssociated(Address address) => associated.ContainsKey(address);

    public void KeepOnly(IEnumerable<Address> addresses)
    {
        foreach (var unused in links.Keys.Except(addresses))
        {
            if (links.TryRemove(unused, out var link))
                link.Quarantine.Courier?.Tell(PoisonPill.Instance);
        }
    }

    /// <inheritdoc cref="LinkQuarantine.Courier"/>
    public IActorRef? CourierTo(Address address) => links.GetValueOrDefault(address)?.Quarantine.Courier;

    public bool HasOneTo(string host, int port) => links.Any(link => link.Value.IsTo(host, port));

    // An ActorSelection copies each message. It is needed only in this actor system, where the actor may not have started yet.
    private ICanTell Find(Address address)
    {
        var path = $"{address}/user/{target}";
        return address == system.Provider.DefaultAddress ? system.ActorSelection(path) : system.Provider.ResolveActorRef(path);
    }

    private sealed class Listener(
        ConcurrentDictionary<Address, PeerLink> links, ConcurrentDictionary<Address, bool> associated, QuarantineBypass? bypass)
        : UntypedActor
    {
        // Akka.Remote has no event or type of exception for this refusal.
        private const string RefusedHere = "has a UID that has been quarantined";

        protected override void PreStart()
        {
            Context.System.EventStream.Subscribe(Self, typeof(AssociationEvent));
            Context.System.EventStream.Subscribe(Self, typeof(ThisActorSystemQuarantinedEvent));
        }

        protected override void OnReceive(object message)
        {
            switch (message)
            {
                case AssociatedEvent begun:
                    associated[begun.RemoteAddress] = true;
                    links.GetValueOrDefault(begun.RemoteAddress)?.OnAssociated();
                    break;
                case DisassociatedEvent ended:
                    associated.TryRemove(ended.RemoteAddress, out _);
                    links.GetValueOrDefault(ended.RemoteAddress)?.OnEnded();
                    break;
                case ThisActorSystemQuarantinedEvent refusal:
                    OnRefused(refusal.RemoteAddress, byPeer: true);
                    break;
                case AssociationErrorEvent error
                    when error.Cause.GetBaseException().Message.Contains(RefusedHere, StringComparison.Ordinal):
                    OnRefused(error.RemoteAddress, byPeer: false);
                    break;
            }
        }

        private void OnRefused(Address peer, bool byPeer)
        {
            if (!links.TryGetValue(peer, out var link))
                return;
            var (isNews, bypasses) = (link.Quarantine.Current is null, bypass is not null && link.Quarantine.MayBypass);
            link.Quarantine.OnRefused(byPeer);
            if (bypasses)
                bypass!.Open(link);
            if (!isNews)
                return;
            var quarantine = new Quarantine(peer, byPeer, bypasses);
            Context.GetLogger().Warning("{0}", quarantine.ToString());
            Context.System.EventStream.Publish(quarantine);
        }
    }
}
