using System.Net.Sockets;
using System.Text;
using Akka.Actor;
using Akka.Remote;
using Akka.Serialization;
using Google.Protobuf;
using Paxos.Actors.Transport;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Membership;

namespace Paxos.TestKit.Runtime;

/// <summary>Decides what happens to the messages in a <see cref="VirtualNetwork"/>.</summary>
internal interface INetworkFaults
{
    bool IsCut(string from, string to);

    /// <summary>Returns the additional time that a message between two actors takes. It holds up the later ones, as in TCP.</summary>
    TimeSpan DelayOf(string from, string to) => TimeSpan.Zero;

    /// <summary>Passes the envelope to <see cref="VirtualNetwork.Carry"/>, now or later, or returns false if it is lost.</summary>
    bool Route(NodeEnvelope envelope);

    /// <summary>Sends the message, now or later, or returns false if it is lost.</summary>
    bool Route(ActorMessage message)
    {
        message.Send();
        return true;
    }
}

/// <summary>
/// Carries messages between simulated processes. Each one is serialized, takes 0.1 to 1 ms, and stays in order with the others between the
/// same two processes.
/// </summary>
/// <param name="directoryName">The random name of the cluster's directory.</param>
internal sealed class VirtualNetwork(VirtualRun run, string directoryName)
{
    private static readonly TimeSpan MinLatency = TimeSpan.FromMicroseconds(100);
    private static readonly TimeSpan MaxLatency = TimeSpan.FromMilliseconds(1);

    private readonly byte[] untraced = Encoding.UTF8.GetBytes(directoryName);
    private readonly VirtualLoop loop = run.Loop;
    private readonly SeededRandom random = run.Loop.Random.Fork();
    private readonly Dictionary<string, VirtualSystem> listening = [];
    private readonly Dictionary<(string From, string To), TimeSpan> lastArrival = [];
    private readonly Dictionary<string, Action<NodeEnvelope>> senders = [];

    // The connections of Akka.Remote, in both directions.
    private readonly HashSet<(VirtualSystem From, VirtualSystem To)> associations = [];

    public INetworkFaults Faults { get; set; } = null!;

    /// <summary>Null: <see cref="VirtualRefProvider"/> stands in for Akka.Remote.</summary>
    public IRealRemoting? Remoting { get; set; }

    public VirtualAssociations Associations => field ??= new VirtualAssociations(listening, (from, to) => Faults.IsCut(from, to));

    /// <summary>Returns the transport for the envelopes of a node.</summary>
    public ITransport Listen(VirtualSystem system)
    {
        listening.Add(system.Name, system);
        return new Transport(this, system);
    }

    /// <summary>Returns the faults for a node that sends its envelopes with the real Akka.Remote.</summary>
    public EnvelopeFilter FilterFor(VirtualSystem system) => new((envelope, send) =>
    {
        if (system.Process.IsDead)
            return;
        senders[system.Name] = send;
        if (!Faults.Route(envelope))
            Record(system.Name, envelope.To.Id.ToString(), envelope, isLost: true);
    });

    public void Note(string process, string text) => run.Events.Note(process, text);

    /// <summary>Takes a process off the network, and closes its connections.</summary>
    /// <param name="isNoticed">False: the machine is gone too, so nobody tells the peers.</param>
    public void Leave(VirtualSystem system, bool isNoticed)
    {
        listening.Remove(system.Name);
        senders.Remove(system.Name);
        Remoting?.OnLeft(system, isNoticed);
        foreach (var (_, peer) in associations.Where(each => each.From == system && isNoticed && !Faults.IsCut(system.Name, each.To.Name)))
        {
            var ended = new DisassociatedEvent(peer.System.Provider.DefaultAddress, system.System.Provider.DefaultAddress, inbound: false);
            OnArrival(system.Name, peer.Name, TimeSpan.Zero, () => peer.System.EventStream.Publish(ended));
        }

        associations.RemoveWhere(each => each.From == system || each.To == system);
    }

    /// <summary>Delivers an envelope that the faults have let through.</summary>
    public void Carry(NodeEnvelope envelope)
    {
        var (from, to) = (envelope.From.Id.ToString(), envelope.To.Id.ToString());
        if (Remoting is not null)
        {
            Record(from, to, envelope, isLost: !senders.ContainsKey(from));
            senders.GetValueOrDefault(from)?.Invoke(envelope);
            return;
        }
        if (from == to)
        {
            Deliver(envelope);
            return;
        }

        var bytes = EnvelopeFormat.ToProto(envelope).ToByteArray();
        // A heartbeat may name a file that cannot be written.
        foreach (var part in MemoryExtensions.Split<byte>(bytes, untraced))
            loop.Trace.Add(bytes.AsSpan(part));
        OnArrival(from, to, TimeSpan.Zero, () => Deliver(EnvelopeFormat.FromProto(Paxos.Actors.Wire.Proto.Envelope.Parser.ParseFrom(bytes))));

        void Deliver(NodeEnvelope arrived)
        {
            var endpoint = listening.GetValueOrDefault(to)?.Endpoint;
            Record(from, to, arrived, isLost: endpoint is null);
            endpoint?.Tell(arrived, ActorRefs.NoSender);
        }
    }

    /// <summary>Sends a message to an actor of another process, as Akka.Remote does.</summary>
    public void Send(VirtualSystem from, ActorPath to, object message, IActorRef? sender)
    {
        if (message is NodeEnvelope envelope)
            SendByAddress(from, to.Address, envelope);
        else
            Route(from, new ActorMessage(from.Name, to.Address.Host ?? "", message, () => Transmit(from, to, message, sender)));
    }

    /// <summary>Lets the faults decide about a message between two actors.</summary>
    public void Route(VirtualSystem from, ActorMessage message)
    {
        if (from.Process.IsDead)
            message.Send();
        else if (!Faults.Route(message))
            Record(message.From, message.To, ActorMessage.LayersOf(message.Message).Last(), isLost: true);
    }

    private void Transmit(VirtualSystem from, ActorPath to, object message, IActorRef? sender)
    {
        var selection = message as ActorSelectionMessage;
        var content = selection?.Message ?? message;
        var serializer = from.System.Serialization.FindSerializerFor(content);
        var (bytes, manifest) = (from.System.Serialization.Serialize(content), Serialization.ManifestFor(serializer, content));
        var replyTo = sender.IsNobody() ? null : sender!.Path.ToSerializationFormatWithAddress(from.System.Provider.DefaultAddress);
        if (from.Process.IsDead || to.Address.Host is not { } host)
            return;
        // The bytes may contain the random numbers of actors, and paths of files.
        loop.Trace.Add(manifest);
        if (Faults.IsCut(from.Name, host) || listening.GetValueOrDefault(host) is not { } target || target.System.Provider.DefaultAddress != to.Address)
        {
            Record(from.Name, host, content, isLost: true);
            return;
        }

        Associate(from, target);
        Associate(target, from);
        OnArrival(from.Name, host, Faults.DelayOf(from.Name, host), () =>
        {
            Record(from.Name, host, content, target.Process.IsDead);
            if (target.Process.IsDead)
                return;
            var provider = target.System.Provider;
            ICanTell receiver = selection is null ? provider.ResolveActorRef(to) : new ActorSelection(provider.RootGuardian, selection.Elements);
            receiver.Tell(target.System.Serialization.Deserialize(bytes, serializer.Identifier, manifest), replyTo is null ? null : provider.ResolveActorRef(replyTo));
        });
    }

    /// <summary>Tests whether a process accepts connections.</summary>
    public async Task<SocketError> TestAsync(VirtualSystem from, Address to, TimeSpan timeout)
    {
        var isCut = Faults.IsCut(from.Name, to.Host!) || Faults.IsCut(to.Host!, from.Name);
        await Task.Delay(isCut ? timeout : MaxLatency, from.Process.Clock).ConfigureAwait(false);
        return isCut ? SocketError.TimedOut : listening.ContainsKey(to.Host!) ? SocketError.Success : SocketError.ConnectionRefused;
    }

    private void SendByAddress(VirtualSystem from, Address address, NodeEnvelope envelope)
    {
        envelope.Position.OnSent();
        if (from.Process.IsDead)
            return;
        var reader = Associations.ReaderAt(from, address);
        // The faults go by the receiver's id. A node takes a heartbeat for another id as a probe, and drops all other such messages.
        if (reader is not null && reader.Name != envelope.To.Id.ToString() && envelope.Message is Heartbeat heartbeat)
            envelope = envelope with { To = new Member(new NodeId(reader.Name), default), Message = heartbeat with { IsProbe = true } };
        if (reader?.Name != envelope.To.Id.ToString() || !Faults.Route(envelope))
            Record(from.Name, envelope.To.Id.ToString(), envelope, isLost: true);
    }

    private void Associate(VirtualSystem own, VirtualSystem peer)
    {
        if (associations.Add((own, peer)))
            own.System.EventStream.Publish(new AssociatedEvent(own.System.Provider.DefaultAddress, peer.System.Provider.DefaultAddress, inbound: false));
    }

    private void OnArrival(string from, string to, TimeSpan delay, Action arrive)
    {
        var at = loop.Now + delay + random.Between(MinLatency, MaxLatency);
        if (lastArrival.TryGetValue((from, to), out var last) && at <= last)
            at = last + TimeSpan.FromTicks(1);
        lastArrival[(from, to)] = at;
        loop.Post(at - loop.Now, new Step(loop.Outside, arrive));
    }

    private void Record(string from, string to, object message, bool isLost)
    {
        if (message is not (NodeEnvelope { Message: Heartbeat or Ping or Pong } or Calls { Content.Items.Count: 0 } or Replies { Content.Items.Count: 0 }))
            run.Events.OnMessage(from, to, message, isLost, isDropped: isLost && listening.ContainsKey(to) && !Faults.IsCut(from, to));
    }

    private sealed class Transport(VirtualNetwork network, VirtualSystem system) : ITransport
    {
        public void Start(NodeId self, IActorRef endpoint) => system.Endpoint = endpoint;

        public string? ProblemAt(string address) => null;

        public void Reach(NodeId node, string address, bool isItsWord)
        {
            // This transport finds nodes by their names.
        }

        public void Send(NodeEnvelope envelope)
        {
            if (!system.Process.IsDead && !network.Faults.Route(envelope))
                network.Record(system.Name, envelope.To.Id.ToString(), envelope, isLost: true);
        }

        public void SendTo(string address, NodeEnvelope envelope) => Send(envelope with { To = new Member(new NodeId(address.Split(':')[0]), default) });
    }
}
