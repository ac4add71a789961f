using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Akka.Actor;
using Paxos.Actors.Transport;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Remoting;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Network;

/// <summary>
/// A network between actor systems in one process, in which a spec can make faults happen. Without a fault, messages arrive
/// at once and in order.
/// </summary>
/// <remarks>
/// <para>
/// Decisions use the messages in <see cref="Paxos.Protocol.SingleDecree"/>. Registers and state machines use
/// <see cref="Paxos.Protocol.MultiPaxos"/> and <see cref="Paxos.Protocol.Log"/>, and each has its own group. Some messages,
/// such as Promise, exist in two of these namespaces. Their names DecisionPromise and LogPromise are unique. Messages between the log's
/// roles on one node do not go through this network.
/// </para>
/// <para>
/// In a simulated cluster, a fault may also name a type of your app. It matches such messages between two processes, also inside the
/// envelopes of sharding. In real time, that throws a <see cref="NotSupportedException"/>.
/// </para>
/// <para>
/// Invalid names throw a <see cref="FormatException"/>. In a cluster, an unknown node throws an <see cref="ArgumentException"/>.
/// </para>
/// </remarks>
/// <example><code>
/// var lost = network.Lose&lt;DecisionPromise&gt;(from: "b", times: 1);
/// ...
/// Assert.Equal(1, lost.Fired);
/// </code></example>
public sealed class FaultyNetwork
{
    private const string Isolated = "is cut off from all others";
    private const string Healed = "is connected again";

    private readonly Lock gate = new();
    private readonly Dictionary<NodeId, Link> links = [];
    private readonly List<Fault> faults = [];
    private readonly List<(Fault Fault, object Sent)> held = [];
    private readonly ConcurrentDictionary<TimeSpan, ConcurrentQueue<object>> delayed = [];
    private readonly Cuts cuts = new();
    private readonly TimeProvider time = TimeProvider.System;

    // Null: the network delivers the envelopes itself.
    private readonly VirtualNetwork? carrier;

    private readonly HashSet<string> apps = [];

    // Null until a fault has a condition.
    private SentMessages? carried;

    // Null: any node may join.
    private readonly HashSet<string>? names;

    internal FaultyNetwork()
    {
    }

    internal FaultyNetwork(IEnumerable<string> names) => this.names = [.. names];

    /// <summary>Makes the faults of a simulated network.</summary>
    internal FaultyNetwork(IEnumerable<string> names, VirtualNetwork carrier, TimeProvider time)
        : this(names)
    {
        (this.carrier, this.time) = (carrier, time);
        carrier.Faults = new VirtualFaults(this);
    }

    /// <summary>A transport for one more actor system. It replaces an older system of the same name.</summary>
    internal ITransport Join() => new Link(this);

    /// <summary>Loses the next <paramref name="times"/> messages of this type that match. Null matches any node or group.</summary>
    public Fault Lose<TMessage>(string? from = null, string? to = null, int times = int.MaxValue, string? group = null) =>
        Add<TMessage>(FaultKind.Lose, from, to, times, group);

    // The low priority keeps a call such as Lose<T>(null, "b") unambiguous.
    /// <summary>Loses the next <paramref name="times"/> messages of this type that meet a condition.</summary>
    /// <param name="matches">
    /// The condition, such as <c>accept => accept.IsFor("blue")</c> or <c>accept => accept.Slot == 7</c>. It runs in the sender, so it
    /// must not block or throw.
    /// </param>
    [OverloadResolutionPriority(-1)]
    public Fault Lose<TMessage>(
        Func<TMessage, bool> matches, string? from = null, string? to = null, int times = int.MaxValue, string? group = null) =>
        Add(FaultKind.Lose, from, to, times, group, matches: Required(matches));

    /// <summary>Delivers the next <paramref name="times"/> messages of this type twice.</summary>
    public Fault Duplicate<TMessage>(string? from = null, string? to = null, int times = int.MaxValue, string? group = null) =>
        Add<TMessage>(FaultKind.Duplicate, from, to, times, group);

    /// <summary>Delivers the next <paramref name="times"/> messages of this type that meet a condition twice.</summary>
    /// <inheritdoc cref="Lose{TMessage}(Func{TMessage, bool}, string, string, int, string)" path="/param"/>
    [OverloadResolutionPriority(-1)]
    public Fault Duplicate<TMessage>(
        Func<TMessage, bool> matches, string? from = null, string? to = null, int times = int.MaxValue, string? group = null) =>
        Add(FaultKind.Duplicate, from, to, times, group, matches: Required(matches));

    /// <summary>Holds the next <paramref name="times"/> messages of this type back until <see cref="Release"/>.</summary>
    public Fault Hold<TMessage>(string? from = null, string? to = null, int times = int.MaxValue, string? group = null) =>
        Add<TMessage>(FaultKind.Hold, from, to, times, group);

    /// <summary>Holds back the next <paramref name="times"/> messages of this type that meet a condition.</summary>
    /// <inheritdoc cref="Lose{TMessage}(Func{TMessage, bool}, string, string, int, string)" path="/param"/>
    [OverloadResolutionPriority(-1)]
    public Fault Hold<TMessage>(
        Func<TMessage, bool> matches, string? from = null, string? to = null, int times = int.MaxValue, string? group = null) =>
        Add(FaultKind.Hold, from, to, times, group, matches: Required(matches));

    /// <summary>Delays the next <paramref name="times"/> messages of this type. Less delayed messages may overtake them.</summary>
    /// <remarks>
    /// In a simulated cluster, <c>Delay&lt;Message&gt;</c> also delays the calls of an app or their replies, if <paramref name="from"/> or
    /// <paramref name="to"/> names that app. These stay in order.
    /// </remarks>
    /// <param name="by">The minimum delay, in real time, or in virtual time in a simulated cluster.</param>
    /// <exception cref="ArgumentOutOfRangeException">The delay is not positive.</exception>
    public Fault Delay<TMessage>(TimeSpan by, string? from = null, string? to = null, int times = int.MaxValue, string? group = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(by, TimeSpan.Zero);
        return Add<TMessage>(FaultKind.Delay, from, to, times, group, by);
    }

    /// <summary>Delays the next <paramref name="times"/> messages of this type that meet a condition.</summary>
    /// <inheritdoc cref="Lose{TMessage}(Func{TMessage, bool}, string, string, int, string)" path="/param"/>
    [OverloadResolutionPriority(-1)]
    public Fault Delay<TMessage>(
        TimeSpan by, Func<TMessage, bool> matches, string? from = null, string? to = null, int times = int.MaxValue, string? group = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThanOrEqual(by, TimeSpan.Zero);
        return Add(FaultKind.Delay, from, to, times, group, by, Required(matches));
    }

    /// <summary>Counts the messages of this type. They arrive unchanged.</summary>
    public Fault Watch<TMessage>(string? from = null, string? to = null, string? group = null) =>
        Add<TMessage>(FaultKind.Watch, from, to, int.MaxValue, group);

    /// <summary>Counts the messages of this type that meet a condition. They arrive unchanged.</summary>
    /// <inheritdoc cref="Lose{TMessage}(Func{TMessage, bool}, string, string, int, string)" path="/param"/>
    [OverloadResolutionPriority(-1)]
    public Fault Watch<TMessage>(Func<TMessage, bool> matches, string? from = null, string? to = null, string? group = null) =>
        Add(FaultKind.Watch, from, to, int.MaxValue, group, matches: Required(matches));

    /// <summary>Loses all messages that match.</summary>
    internal Fault Lose(Func<NodeEnvelope, bool> matches) =>
        Add(new Fault(FaultKind.Lose, matches, int.MaxValue, "Lose what matches", time));

    /// <summary>Counts the messages that match. They arrive unchanged.</summary>
    internal Fault Watch(Func<NodeEnvelope, bool> matches) =>
        Add(new Fault(FaultKind.Watch, matches, int.MaxValue, "Watch what matches", time));

    /// <summary>Delivers the messages that this fault has held back, the newest first.</summary>
    public void Release(Fault fault)
    {
        List<object> released;
        lock (gate)
        {
            released = held.FindAll(one => one.Fault == fault).ConvertAll(one => one.Sent);
            held.RemoveAll(one => one.Fault == fault);
        }
        released.Reverse();
        released.ForEach(Deliver);
    }

    /// <summary>
    /// Waits until every fault has happened at least once, except those that only watch. An operation needs only a quorum, so a fault at
    /// the slowest node may happen after the operation.
    /// </summary>
    /// <param name="within">The timeout. Null: 60 seconds.</param>
    /// <exception cref="SpecFailedException">Some faults did not happen in time. The message names them.</exception>
    public Task AllFiredAsync(TimeSpan? within = null) => AllAsync(_ => 1, "Never fired", within);

    /// <summary>Like <see cref="AllFiredAsync"/>, but a fault with <c>times: 2</c> must have happened twice.</summary>
    /// <inheritdoc cref="AllFiredAsync"/>
    public Task AllExhaustedAsync(TimeSpan? within = null) =>
        AllAsync(fault => fault.Times == int.MaxValue ? 1 : fault.Times, "Fired too seldom", within);

    private async Task AllAsync(Func<Fault, int> times, string failure, TimeSpan? within)
    {
        List<Fault> meant;
        lock (gate)
            meant = faults.FindAll(fault => fault.Kind != FaultKind.Watch);
        try
        {
            await Task.WhenAll(meant.Select(fault => fault.FiredAsync(times(fault), within))).ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            var idle = meant.FindAll(fault => fault.Fired < times(fault));
            if (idle.Count > 0)
                throw new SpecFailedException($"{failure}: {string.Join("; ", idle)}.");
        }
    }

    /// <summary>Cuts this node off from all others until <see cref="Heal()"/>.</summary>
    public void Isolate(string node) => Change([node], Isolated, () => cuts.Isolate(Id(node)));

    /// <summary>Cuts these two nodes off from each other until <see cref="Heal()"/>.</summary>
    public void Cut(string one, string other) => Partition([one], [other]);

    /// <summary>Loses all messages from the first node to the second until <see cref="Heal()"/>. The other direction still works.</summary>
    public void CutOneWay(string from, string to) => Change([from], $"cannot reach {to}", () => cuts.Add(Id(from), Id(to)));

    /// <summary>Cuts the nodes of one side off from those of the other until <see cref="Heal()"/>.</summary>
    public void Partition(IReadOnlyCollection<string> one, IReadOnlyCollection<string> other) =>
        Change(one, $"is cut off from {string.Join(", ", other)}", () =>
        {
            foreach (var (left, right) in one.SelectMany(left => other.Select(right => (Id(left), Id(right)))))
            {
                cuts.Add(left, right);
                cuts.Add(right, left);
            }
        });

    /// <summary>Ends all cuts. Faults continue.</summary>
    public void Heal() => Change(cuts.Senders(), Healed, cuts.Clear);

    /// <summary>Ends the cuts of this node.</summary>
    public void Heal(string node) => Change([node], Healed, () => cuts.Clear(Id(node)));

    /// <summary>Returns the action that ends this cut, and no other one.</summary>
    internal Action CutOff(string node, bool inbound, bool outbound)
    {
        var note = !outbound ? "still sends, but receives nothing" : !inbound ? "still receives, but reaches nobody" : Isolated;
        Change([node], note, () => cuts.Set(Id(node), inbound, outbound));
        return () => Change([node], Healed, () => cuts.Set(Id(node), inbound: false, outbound: false));
    }

    // A crashed node sends and receives nothing from now on, even if its actors are still running.
    internal void Kill(ITransport transport)
    {
        var link = (Link)transport;
        lock (gate)
        {
            link.IsDead = true;
            foreach (var (node, _) in links.Where(other => other.Value == link).ToList())
                links.Remove(node);
        }
    }

    internal void Know(string node)
    {
        lock (gate)
            names?.Add(node);
    }

    internal void KnowApp(string app)
    {
        lock (gate)
            apps.Add(app);
    }

    private TimeSpan DelayOfCall(string from, string to)
    {
        lock (gate)
            return faults.Aggregate(TimeSpan.Zero, (delay, fault) => fault.MeetsCall(from, to, apps) ? delay + fault.By : delay);
    }

    private void Change(IEnumerable<string> nodes, string note, Action change)
    {
        List<string> noted;
        lock (gate)
        {
            noted = [.. nodes];
            change();
        }
        noted.ForEach(node => carrier?.Note(node, note));
    }

    private NodeId Id(string node) => names is null || names.Contains(node)
        ? new NodeId(node)
        : throw new ArgumentException($"There is no node '{node}': the nodes are {string.Join(", ", names.Order(StringComparer.Ordinal))}.", nameof(node));

    private static Func<TMessage, bool> Required<TMessage>(Func<TMessage, bool> matches) =>
        matches ?? throw new ArgumentNullException(nameof(matches));

    private Fault Add<TMessage>(
        FaultKind kind, string? from, string? to, int times, string? group, TimeSpan by = default, Func<TMessage, bool>? matches = null)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(times, 1);
        if (!typeof(TMessage).IsAssignableTo(typeof(Message)))
        {
            if (carrier is null)
                throw new NotSupportedException($"{typeof(TMessage).Name} is no message of Paxos. Its faults need a SimulatedCluster.");
            if (group is not null)
                throw new ArgumentException($"{typeof(TMessage).Name} is no message of Paxos, so it has no group.", nameof(group));
        }
        lock (gate)
        {
            foreach (var node in (string?[])[from, to])
                _ = node is null ? default : Id(node);
            if (matches is not null)
                carried ??= new SentMessages();
        }
        return Add(Fault.Of(time, kind, from, to, times, group, by, matches));
    }

    private Fault Add(Fault fault)
    {
        lock (gate)
            faults.Add(fault);
        return fault;
    }

    /// <param name="link">Null: the sender is alive.</param>
    /// <param name="sent">A <see cref="NodeEnvelope"/>, or an <see cref="ActorMessage"/>, whose transport minds the cuts.</param>
    /// <returns>False: the message is lost.</returns>
    private bool Send(Link? link, object sent)
    {
        var copies = 1;
        var delay = TimeSpan.Zero;
        lock (gate)
        {
            if (link is { IsDead: true } || (sent is NodeEnvelope envelope && cuts.Stop(envelope.From.Id, envelope.To.Id)))
                return false;

            carried?.Note(sent);
            foreach (var fault in faults)
            {
                if (!fault.Meets(sent))
                    continue;
                switch (fault.Kind)
                {
                    case FaultKind.Lose:
                        return false;
                    case FaultKind.Hold:
                        held.Add((fault, sent));
                        return true;
                    case FaultKind.Duplicate:
                        copies++;
                        break;
                    case FaultKind.Delay:
                        delay += fault.By;
                        break;
                }
            }
        }

        for (; copies > 0; copies--)
        {
            if (delay == TimeSpan.Zero)
                Deliver(sent);
            else
                _ = DeliverAsync(sent, delay);
        }

        return true;
    }

    private async Task DeliverAsync(object sent, TimeSpan delay)
    {
        // Timers that are due together fire in any order, but a link with a constant delay keeps its order.
        var line = delayed.GetOrAdd(delay, _ => new ConcurrentQueue<object>());
        line.Enqueue(sent);
        await Task.Delay(TimerLimits.Clamp(delay), time).ConfigureAwait(false);
        if (line.TryDequeue(out var oldest))
            Deliver(oldest);
    }

    private void Deliver(object sent)
    {
        if (sent is not NodeEnvelope envelope)
        {
            ((ActorMessage)sent).Send();
            return;
        }

        if (carrier is not null)
        {
            carrier.Carry(envelope);
            return;
        }

        Link? link;
        lock (gate)
            links.TryGetValue(envelope.To.Id, out link);
        link?.Endpoint?.Tell(envelope, ActorRefs.NoSender);
    }

    private sealed class VirtualFaults(FaultyNetwork network) : INetworkFaults
    {
        public bool IsCut(string from, string to) => NodeId.IsValid(to) && network.cuts.Stop(new NodeId(from), new NodeId(to));

        public TimeSpan DelayOf(string from, string to) => network.DelayOfCall(from, to);

        public bool Route(NodeEnvelope envelope) => network.Send(link: null, envelope);

        public bool Route(ActorMessage message) => network.Send(link: null, message);
    }

    private sealed class Link(FaultyNetwork network) : ISimulatedTransport
    {
        public IActorRef? Endpoint { get; private set; }

        public bool IsDead { get; set; }

        public void Start(NodeId self, IActorRef endpoint)
        {
            lock (network.gate)
            {
                Endpoint = endpoint;
                if (!IsDead)
                    network.links[self] = this;
            }
        }

        public string? ProblemAt(string address) => null;

        // This network has no addresses.
        public void SendTo(string address, NodeEnvelope envelope) { }

        public void Reach(NodeId node, string address, bool isItsWord)
        {
            // This transport finds nodes by their names.
        }

        public void Send(NodeEnvelope envelope) => network.Send(this, envelope);
    }
}
