using System.Collections.Concurrent;
using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Limits;
using Paxos.Actors.Platforms;
using Paxos.Actors.Settings;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Remoting;
using Paxos.Remoting.Security;
using Paxos.Remoting.Sockets;

namespace Paxos.Actors.Transport;

/// <summary>
/// Sends messages to the actor /user/paxos of each node with Akka.Remote. It uses no remote watch and no remote deployment, because the
/// loss of one of their system messages would quarantine a peer until it restarts.
/// </summary>
internal sealed class AkkaTransport : ITransport
{
    public const string EndpointName = "paxos";

    private const string QueueLimit = "max-queued-bytes";

    // A silent peer may return empty, and then founds a second cluster unless a member reaches it within paxos.found-after.
    private const int TestsBeforeFounding = 8;
    private static readonly TimeSpan MinTestInterval = TimeSpan.FromMilliseconds(300);

    // The address that each node has given itself in its last heartbeat.
    private readonly ConcurrentDictionary<NodeId, string> ownAddresses = [];
    private readonly ConcurrentDictionary<NodeId, Place> places = [];
    private readonly ConcurrentDictionary<Address, Bundler> bundlers = [];
    private readonly ExtendedActorSystem system;
    private readonly Platform platform;
    private readonly EnvelopeFilter? filter;
    private readonly PeerLinks links;
    private readonly long silentAfterMs;
    private readonly long maxQueuedBytes;
    private readonly LogThrottle drops;
    private NodeId self;
    private IActorRef endpoint = ActorRefs.Nobody;
    private IActorRef? processes;

    /// <param name="hasUsers">See <see cref="NodeRule"/>.</param>
    public AkkaTransport(ExtendedActorSystem system, bool hasUsers = false)
    {
        this.system = system;
        platform = Platform.Of(system);
        filter = system.Settings.Setup.Get<EnvelopeFilter>().Value;
        var read = new SettingReader(system.Settings.Config.GetConfig("paxos"), "paxos");
        links = new PeerLinks(
            system, EndpointName, platform.Connections, new LinkTest(TestAsync, TestInterval(read)), new QuarantineSettings(read).Bypasses);
        // The endpoint does not exist yet, so it gets no message that was not checked.
        Tls.Of(system)?.AddRule(certificate => new NodeRule(certificate, OwnerOf, hasUsers));
        silentAfterMs = (long)read.Duration("silent-after").TotalMilliseconds;
        maxQueuedBytes = new BufferLimits(system.Settings.Config.GetConfig("paxos")).QueuedForNode;
        var log = Logging.GetLogger(system, typeof(AkkaTransport));
        drops = new LogThrottle(LogThrottle.TenMinutes, log, () => platform.Time.GetElapsedTime(0));
    }

    public bool BypassesQuarantines => links.Bypasses;

    public Quarantine? QuarantineWith(NodeId node) => places.GetValueOrDefault(node)?.Link.Quarantine.Current;

    public void Start(NodeId self, IActorRef endpoint)
    {
        this.self = self;
        this.endpoint = endpoint;
        // The endpoint calls this again if it restarts.
        processes ??= system.SystemActorOf(ProcessWatch.Props(NodeAt, endpoint), "paxos-process-watch");
    }

    // Only addresses that the nodes gave themselves count. A node may have moved away from any other address.
    private NodeId NodeAt(Address address) => places.FirstOrDefault(place => place.Value.HeardAtMs is not null && place.Value.Link.Address == address).Key;

    public void Reach(NodeId node, string address, bool isItsWord)
    {
        if (node == self || AddressIn(system, address) is not { } parsed)
            return;
        var link = links.To(parsed);
        if (isItsWord)
            link.OnAnswer();
        else if (link.IsOpen)
            _ = CloseIfMisledAsync(link);
        var bundler = bundlers.GetOrAdd(parsed, static (_, link) => new Bundler(bundle => link.Tell(bundle, ActorRefs.NoSender)), link);
        places[node] = new Place(link, bundler, isItsWord ? platform.NowMs : null);
    }

    /// <summary>Notes the address of the sender of a heartbeat, and whether it bypasses quarantines.</summary>
    public void OnHeartbeat(NodeEnvelope heartbeat)
    {
        if (!places.TryGetValue(heartbeat.From.Id, out var place))
            return;
        place.Link.Quarantine.MayBypass = ((Heartbeat)heartbeat.Message).BypassesQuarantines;
        ownAddresses[heartbeat.From.Id] = ((Heartbeat)heartbeat.Message).Address;
    }

    public string? ProblemAt(string address) => AddressIn(system, address) is { } parsed ? links.To(parsed).Problem : "not an address";

    public void Send(NodeEnvelope envelope)
    {
        if (filter is null)
            SendNow(envelope);
        else
            filter.Send(envelope, SendNow);
    }

    private void SendNow(NodeEnvelope envelope)
    {
        if (envelope.To.Id == self)
            endpoint.Tell(envelope, ActorRefs.NoSender);
        // Until the other node has answered, its link sends few messages. They must be heartbeats, because only those say where to answer.
        else if (places.TryGetValue(envelope.To.Id, out var place) && (place.Link.HasAnswered || envelope.Message is Heartbeat))
            SendTo(place, envelope);
    }

    public void SendTo(string address, NodeEnvelope envelope)
    {
        if (AddressIn(system, address) is { } parsed)
            links.To(parsed).Tell(envelope, ActorRefs.NoSender);
    }

    private void SendTo(Place place, NodeEnvelope envelope)
    {
        if (!place.Link.IsOpen)
        {
            // Akka.Remote drops its queue when the connection ends.
            place.Bundler.Queue.Clear();
            place.Link.Tell(envelope, ActorRefs.NoSender);
            return;
        }
        var bytes = EnvelopeFormat.SizeOf(envelope);
        // Small messages have extra room, so that large values cause no election. Heartbeats always pass, because only a message that is
        // sent shows that earlier ones were lost.
        if (envelope.Message is Heartbeat || place.Bundler.Queue.Bytes < (bytes <= SendQueue.SmallBytes ? 2 * maxQueuedBytes : maxQueuedBytes))
        {
            place.Bundler.Send(envelope, bytes);
            return;
        }
        PortCounts.Of(system).RefusalsOf(PortCounts.Nodes, QueueLimit).Add();
        drops.Warn($"Messages to node {envelope.To.Id} are dropped, because {maxQueuedBytes} bytes wait for it ({PortLimits.Path}.{QueueLimit}).");
    }

    private static TimeSpan TestInterval(SettingReader read)
    {
        var interval = read.Flag("auto-join") ? read.Duration("found-after") / TestsBeforeFounding : TimeSpan.MaxValue;
        return interval < MinTestInterval ? MinTestInterval : interval;
    }

    private async Task<LinkResult> TestAsync(PeerLink link, TimeSpan timeout)
    {
        if (platform.Connections.QueryOf(system) is not { } ask)
            return LinkResult.Of(await platform.Connections.TestAsync(link.Address, timeout).ConfigureAwait(false));
        var answer = await ask(link.Address, timeout).ConfigureAwait(false);
        return IsMisled(link, answer)
            ? new LinkResult(LinkFinding.Unusable, $"the address leads to {answer.Own}")
            : new LinkResult(answer.Finding, answer.Finding == LinkFinding.Unreachable ? answer.Problem : null);
    }

    // A name may change between the test of a link and its connection. The cut-off connection is closed too, so that both begin anew.
    private async Task CloseIfMisledAsync(PeerLink link)
    {
        if (platform.Connections.QueryOf(system) is not { } ask)
            return;
        var answer = await ask(link.Address, PeerLink.ConnectTimeout).ConfigureAwait(false);
        if (IsMisled(link, answer) && platform.Connections.TryClose(system, link.Address))
        {
            link.ForgetAnswer();
            platform.Connections.TryClose(system, AddressIn(system, answer.Own!)!);
        }
    }

    // Akka.Remote reads only the newest connection from a system. If the old address of a node leads to another system now, a connection
    // to that address would cut off the messages for that system.
    private bool IsMisled(PeerLink link, AddressAnswer answer)
    {
        if (answer.Own is null || AddressIn(system, answer.Own, link.Address.System) is not { } found || found == link.Address)
            return false;
        var there = places.Where(each => each.Value.Link.Address == found || OwnAddressOf(each.Key) == found)
            .Select(each => each.Value)
            .ToList();
        if (answer.IsSelf || there.Exists(place => place.Link != link && platform.NowMs - place.HeardAtMs <= silentAfterMs))
            return true;
        // The link of a node may spell its address in another way.
        if (there.Exists(place => place.Link == link))
            return false;
        return links.IsAssociated(found) || (there.Count > 0 && places.Values.Any(place => place.Link == link));
    }

    private Address? OwnAddressOf(NodeId node) => ownAddresses.TryGetValue(node, out var own) ? AddressIn(system, own) : null;

    public static Address AddressOf(ActorSystem system, MemberSettings member)
    {
        if (AddressIn(system, member.Address) is { } address)
            return address;
        throw new PaxosConfigurationException(
            $"The setting paxos.members.{member.Id}.address is '{member.Address}', which is not an address. Write HOST:PORT.");
    }

    /// <param name="name">The name of the actor system if the member's address does not contain it. Null: the name of this system.</param>
    public static Address? AddressIn(ActorSystem system, string member, string? name = null)
    {
        var text = member.Contains("://", StringComparison.Ordinal) ? member : $"akka.tcp://{name ?? system.Name}@{member}";
        return ActorPath.TryParseAddress(text, out var address) && address is { Host: not null, Port: not null }
            ? Reachable(system, address)
            : null;
    }

    /// <summary>
    /// Returns an address as this system must write it. The protocol is akka.ssl.tcp in a system that opens connections with TLS, or else
    /// akka.tcp. While a cluster switches to TLS, it has systems of both kinds.
    /// </summary>
    public static Address Reachable(ActorSystem system, Address address) =>
        address.WithProtocol(((ExtendedActorSystem)system).Provider.DefaultAddress?.Protocol ?? address.Protocol);

    private string? OwnerOf(string host, int port, IReadOnlyList<string> nodes)
    {
        string? owner = null;
        foreach (var (node, place) in places)
        {
            if (!place.Link.IsTo(host, port))
                continue;
            if (nodes.Contains(node.ToString()))
                return null;
            // A node that has moved may use the old address of a node that is silent now. Only in an Akka.Cluster, an app may too.
            if (platform.NowMs - place.HeardAtMs <= silentAfterMs || (nodes.Count == 0 && ClusterRole.In(system.Settings.Config) is ""))
                owner = $"node {node}";
            // The app then gets nothing but heartbeats.
            else if (nodes.Count == 0)
                place.Link.ForgetAnswer();
        }
        return owner;
    }

    /// <param name="HeardAtMs">When the node last gave this address itself. Null: it has not.</param>
    private sealed record Place(PeerLink Link, Bundler Bundler, long? HeardAtMs);
}
