using Akka.Actor;
using Akka.Remote.Transport;
using Google.Protobuf;
using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.AkkaCluster;

/// <summary>The connections between simulated processes. As in TCP, a cut delays their bytes, and loses none.</summary>
internal sealed class Wires(VirtualLoop loop, VirtualNetwork network)
{
    private static readonly (TimeSpan Min, TimeSpan Max) Latency = (TimeSpan.FromMicroseconds(100), TimeSpan.FromMilliseconds(1));
    private static readonly TimeSpan RetransmitAfter = TimeSpan.FromMilliseconds(200);
    private static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    private readonly SeededRandom random = loop.Random.Fork();
    private readonly Dictionary<string, VirtualTransport> listening = [];
    private readonly List<End> open = [];

    // The machines that have lost their power, and so refuse nothing.
    private readonly HashSet<string> silent = [];

    private TimeSpan Now => loop.Now;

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

    private void After(TimeSpan delay, Action action) => loop.Post(delay, new Step(loop.Outside, action));

    private TimeSpan DrawArrival(string from, string to) =>
        loop.Now + random.Between(Latency.Min, Latency.Max) + network.Faults.DelayOf(from, to);

    private sealed class End(Wires wires, VirtualTransport transport, Address remote) : AssociationHandle(transport.Address, remote)
    {
        private readonly Queue<(TimeSpan At, IHandleEvent Event)> inFlight = new();
        private bool isClosed;

        public VirtualSystem Owner => transport.Owner;

        public End Peer { get; set; } = null!;

        public override bool Write(ByteString payload)
        {
            if (!isClosed)
                Send(new InboundPayload(payload));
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

        private void Send(IHandleEvent next)
        {
            inFlight.Enqueue((wires.DrawArrival(Owner.Name, Peer.Owner.Name), next));
            if (inFlight.Count == 1)
                wires.After(inFlight.Peek().At - wires.Now, Arrive);
        }

        private void Arrive()
        {
            if (wires.IsBlocked(Owner.Name, Peer.Owner.Name))
            {
                // Nobody retransmits for a process that has ended.
                if (Owner.Process.IsDead)
                    inFlight.Clear();
                else
                    wires.After(RetransmitAfter, Arrive);
            }
            else if (Peer.isClosed)
            {
                inFlight.Clear();
                Reset();
            }
            else if (!Peer.ReadHandlerSource.Task.IsCompleted)
            {
                wires.After(Peer.Owner.Process.IsPaused ? RetransmitAfter : Latency.Max, Arrive);
            }
            else
            {
                while (inFlight.TryPeek(out var first) && first.At <= wires.Now)
                    Peer.Receive(inFlight.Dequeue().Event);
                if (inFlight.TryPeek(out var next))
                    wires.After(next.At - wires.Now, Arrive);
            }
        }

        // The peer's machine no longer knows the connection.
        private void Reset()
        {
            if (!isClosed && Peer.inFlight.Count == 0 && ReadHandlerSource.Task.IsCompleted)
                Receive(new Disassociated(DisassociateInfo.Unknown));
        }

        private void Receive(IHandleEvent arrived)
        {
            if (arrived is Disassociated)
                Close(tellsPeer: false);
            ReadHandlerSource.Task.Result.Notify(arrived);
        }
    }
}
