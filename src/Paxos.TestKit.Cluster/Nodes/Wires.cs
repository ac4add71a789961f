using Akka.Actor;
using Akka.Remote.Transport;
using Google.Protobuf;
using Paxos.TestKit.Network;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.AkkaCluster.Nodes;

/// <summary>The connections between simulated processes. As in TCP, a cut delays their bytes, and loses none.</summary>
internal sealed class Wires(VirtualLoop loop, RecentEvents events, VirtualNetwork network)
{
    private static readonly (TimeSpan Min, TimeSpan Max) Latency = (TimeSpan.FromMicroseconds(100), TimeSpan.FromMilliseconds(1));
    private static readonly TimeSpan RetransmitAfter = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    private readonly SeededRandom random = loop.Random.Fork();
    private readonly Dictionary<string, VirtualTransport> listening = [];
    private readonly List<End> open = [];

    // The machines that have lost their power, and so refuse nothing.
    private readonly HashSet<string> silent = [];

    // The app's message whose bytes Akka.Remote writes next, in the same step.
    private (Step? Step, object? Message) serialized;

    private TimeSpan Now => loop.Now;

    /// <summary>Notes the message of the next write. Further calls before that write are for parts of the message.</summary>
    public void OnSerializing(object? message)
    {
        if (!ReferenceEquals(serialized.Step, loop.Running))
            serialized = (loop.Running, AppMessages.In(message));
    }

    public bool AreConnected(string one, string other) => EndsOf(one, other).Count > 0;

    /// <summary>Lets the connections between two processes lose all bytes from now on. The returned action resets them.</summary>
    public Action Break(string one, string other)
    {
        var ends = EndsOf(one, other);
        ends.AddRange(ends.ConvertAll(end => end.Peer));
        ends.ForEach(end => end.IsBroken = true);
        return () => ends.ForEach(end => end.Abort());
    }

    public void Listen(VirtualTransport transport)
    {
        listening[transport.Owner.Name] = transport;
        silent.Remove(transport.Owner.Name);
    }

    public void OnLeft(VirtualSystem system, bool isNoticed)
    {
        if (listening.GetValueOrDefault(system.Name)?.Owner != system)
            return;
        listening.Remove(system.Name);
        if (!isNoticed)
            silent.Add(system.Name);
        open.FindAll(end => end.Owner == system).ForEach(end => end.Close(tellsPeer: isNoticed));
    }

    public async Task<AssociationHandle> ConnectAsync(VirtualTransport from, Address address)
    {
        var (name, host, deadline) = (from.Owner.Name, address.Host!, loop.Now + ConnectTimeout);
        await Task.Delay(Latency.Max, loop.Outside.Clock).ConfigureAwait(false);
        while (!from.Owner.Process.IsDead && (IsBlocked(name, host) || network.Faults.IsCut(host, name)))
        {
            if (loop.Now >= deadline)
                throw new InvalidAssociationException($"The connection to {address} has timed out.");
            await Task.Delay(RetransmitAfter, loop.Outside.Clock).ConfigureAwait(false);
        }
        if (listening.GetValueOrDefault(name) != from || address.Port != VirtualSystem.Port
            || listening.GetValueOrDefault(host) is not { Listener.Task.IsCompleted: true } peer)
        {
            throw new InvalidAssociationException($"The connection to {address} was refused.");
        }
        var (here, there) = (new End(this, from, address), new End(this, peer, from.Address));
        (here.Peer, there.Peer) = (there, here);
        open.AddRange(here, there);
        (await peer.Listener.Task.ConfigureAwait(false)).Notify(new InboundAssociation(there));
        return here;
    }

    private bool IsBlocked(string from, string to) => silent.Contains(to) || network.Faults.IsCut(from, to);

    private List<End> EndsOf(string owner, string peer) => open.FindAll(end => end.Owner.Name == owner && end.Peer.Owner.Name == peer);

    private object? TakeSerialized()
    {
        (var (step, message), serialized) = (serialized, default);
        return ReferenceEquals(step, loop.Running) ? message : null;
    }

    private void Record(End from, object? message, bool isLost)
    {
        if (message is not null)
            events.OnMessage(from.Owner.Name, from.Peer.Owner.Name, message, isLost, isDropped: from.IsBroken);
    }

    private void After(TimeSpan delay, Action action) => loop.Post(delay, new Step(loop.Outside, action));

    private TimeSpan DrawArrival(string from, string to) =>
        loop.Now + random.Between(Latency.Min, Latency.Max) + network.Faults.DelayOf(from, to);

    private sealed class End(Wires wires, VirtualTransport transport, Address remote) : AssociationHandle(transport.Address, remote)
    {
        private readonly Queue<(TimeSpan At, IHandleEvent Event, object? OfApp)> inFlight = new();
        private bool isClosed;

        public VirtualSystem Owner => transport.Owner;

        public End Peer { get; set; } = null!;

        public bool IsBroken { get; set; }

        public override bool Write(ByteString payload)
        {
            if (!isClosed)
                Send(new InboundPayload(payload), wires.TakeSerialized());
            else if (!Owner.Process.IsDead)
                wires.Record(this, wires.TakeSerialized(), isLost: true);
            // A false result would make the writer of a dead process retry, and delay its end.
            return true;
        }

        [Obsolete("Akka.Remote still calls it.")]
        public override void Disassociate() => Close(tellsPeer: true);

        public void Close(bool tellsPeer)
        {
            if (!isClosed && tellsPeer)
                Send(new Disassociated(DisassociateInfo.Unknown));
            isClosed = true;
            wires.open.Remove(this);
        }

        public void Abort()
        {
            if (!isClosed && ReadHandlerSource.Task.IsCompleted)
                Receive(new Disassociated(DisassociateInfo.Unknown));
        }

        private void Send(IHandleEvent next, object? ofApp = null)
        {
            inFlight.Enqueue((wires.DrawArrival(Owner.Name, Peer.Owner.Name), next, ofApp));
            if (inFlight.Count == 1)
                wires.After(inFlight.Peek().At - wires.Now, Arrive);
        }

        private void Arrive()
        {
            if (IsBroken)
            {
                LoseAll();
            }
            else if (wires.IsBlocked(Owner.Name, Peer.Owner.Name))
            {
                // Nobody retransmits for a process that has ended.
                if (Owner.Process.IsDead)
                    LoseAll();
                else
                    wires.After(RetransmitAfter, Arrive);
            }
            else if (Peer.isClosed)
            {
                LoseAll();
                // The peer's machine no longer knows the connection.
                if (Peer.inFlight.Count == 0)
                    Abort();
            }
            else if (!Peer.ReadHandlerSource.Task.IsCompleted)
            {
                wires.After(Peer.Owner.Process.IsPaused ? RetransmitAfter : Latency.Max, Arrive);
            }
            else
            {
                while (inFlight.TryPeek(out var first) && first.At <= wires.Now)
                {
                    wires.Record(this, first.OfApp, isLost: false);
                    Peer.Receive(inFlight.Dequeue().Event);
                }
                if (inFlight.TryPeek(out var next))
                    wires.After(next.At - wires.Now, Arrive);
            }
        }

        private void LoseAll()
        {
            while (inFlight.TryDequeue(out var lost))
                wires.Record(this, lost.OfApp, isLost: true);
        }

        private void Receive(IHandleEvent arrived)
        {
            if (arrived is Disassociated)
                Close(tellsPeer: false);
            ReadHandlerSource.Task.Result.Notify(arrived);
        }
    }
}
