using Paxos.Protocol;
using Paxos.Scenarios.Invariants;

namespace Paxos.Scenarios.Playback;

/// <summary>A message in flight.</summary>
internal sealed record Packet(NodeId From, NodeId To, Message Message)
{
    public string Kind => Message.GetType().Name;

    public override string ToString() => $"{Message} {From}->{To}";
}

/// <summary>The messages in flight, the oldest first.</summary>
internal sealed class Network(RunLimits limits)
{
    private sealed record Flight(Packet Packet, List<Role> Receivers)
    {
        public bool IsDelayed { get; set; }
    }

    private readonly List<Flight> flights = [];
    private int sent;

    public IEnumerable<Packet> InFlight => flights.Select(flight => flight.Packet);

    /// <summary>The messages that only arrive when a step delivers them.</summary>
    public IEnumerable<Packet> Delayed => flights.Where(flight => flight.IsDelayed).Select(flight => flight.Packet);

    /// <param name="receivers">The receiver's roles that take such a message.</param>
    public void Send(Packet packet, IEnumerable<Role> receivers)
    {
        Count(1);
        flights.Add(new Flight(packet, [.. receivers]));
    }

    /// <summary>The copies arrive after all messages that are in flight now.</summary>
    public IReadOnlyList<Packet> Duplicate(Selector selector)
    {
        var originals = Match(selector);
        Count(originals.Count);
        var copies = originals.ConvertAll(flight => new Flight(flight.Packet with { }, [.. flight.Receivers]));
        flights.AddRange(copies);
        return copies.ConvertAll(copy => copy.Packet);
    }

    /// <summary>Returns the messages that were not delayed before.</summary>
    public IReadOnlyList<Packet> Delay(Selector selector)
    {
        var delayed = Match(selector).FindAll(flight => !flight.IsDelayed);
        delayed.ForEach(flight => flight.IsDelayed = true);
        return delayed.ConvertAll(flight => flight.Packet);
    }

    /// <summary>Removes and returns the messages that match. A message for one role stays in flight for the others.</summary>
    public IReadOnlyList<(Packet Packet, IReadOnlyList<Role> Receivers)> Take(Selector selector)
    {
        var taken = new List<(Packet, IReadOnlyList<Role>)>();
        foreach (var flight in Match(selector))
        {
            Role[] receivers = selector.Role is { } role ? [role] : [.. flight.Receivers];
            flight.Receivers.RemoveAll(receivers.Contains);
            if (flight.Receivers.Count == 0)
                flights.Remove(flight);
            taken.Add((flight.Packet, receivers));
        }
        return taken;
    }

    /// <summary>Removes and returns the messages that can arrive now. Delayed messages stay in flight.</summary>
    public IReadOnlyList<(Packet Packet, IReadOnlyList<Role> Receivers)> TakeDue(Predicate<Packet> canArrive)
    {
        var due = flights.FindAll(flight => !flight.IsDelayed && canArrive(flight.Packet));
        flights.RemoveAll(flight => !flight.IsDelayed && canArrive(flight.Packet));
        return due.ConvertAll(flight => (flight.Packet, (IReadOnlyList<Role>)flight.Receivers));
    }

    private void Count(int more)
    {
        sent += more;
        if (sent > limits.Messages)
            throw new RunTooLongException($"the nodes have sent more than {limits.Messages} messages");
        limits.Cancellation.ThrowIfCancellationRequested();
    }

    private List<Flight> Match(Selector selector)
    {
        var matching = flights.Where(flight => Matches(selector, flight));
        return [.. selector.IsOne ? matching.Skip(selector.Skipped).Take(1) : matching];
    }

    private static bool Matches(Selector selector, Flight flight)
    {
        var (packet, receivers) = flight;
        return (selector.Kind is null || selector.Kind == packet.Kind)
            && (selector.From is null || selector.From == packet.From)
            && (selector.To is null || selector.To == packet.To)
            && (selector.Role is not { } role || receivers.Contains(role))
            && (selector.Argument is not { } argument || packet.Message.IsAbout(argument));
    }
}
