using Paxos.Actors.Roles;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Protocol;

namespace Paxos.Actors.Members;

/// <summary>
/// Finds an address at which this node reaches each other node. The heartbeats of a node say at which of its addresses it was reached.
/// Without such an answer, this node tries another address.
/// </summary>
/// <remarks>Only one address is tried at a time, because Akka.Remote reads only the newest connection from a system.</remarks>
internal sealed class PeerAddresses(NodeContext node, AddressFile file)
{
    // With the default settings, a node counts as silent after as many heartbeats.
    private const int MaxUnanswered = 4;

    // The address that each node gives itself.
    private readonly Dictionary<NodeId, string> last = file.Read();
    private readonly Dictionary<NodeId, string> atStart = file.Read();

    private readonly Dictionary<NodeId, (string Address, int Unanswered)> places = [];

    // The address of this node that each node has used last.
    private readonly Dictionary<NodeId, string> reachedAt = [];

    public string AddressOf(NodeId peer) => places.GetValueOrDefault(peer).Address ?? "";

    /// <summary>Returns the address that the peer has given itself last, also before a restart of this node, or null.</summary>
    public string? LastAddressOf(NodeId peer) => last.GetValueOrDefault(peer);

    /// <summary>Returns true if the peer had another address when this node started. Such a process may be a copy of the peer.</summary>
    public bool HasMoved(NodeId peer, string address) => atStart.GetValueOrDefault(peer, address) != address;

    public string ReachedBy(NodeId peer) => node.Board.Peers.HasRecentHeartbeat(peer) ? reachedAt.GetValueOrDefault(peer, "") : "";

    public void Hear(NodeId from, Heartbeat heartbeat)
    {
        reachedAt[from] = heartbeat.SentTo;
        var hasMoved = last.TryGetValue(from, out var before) && before != heartbeat.Address;
        last[from] = heartbeat.Address;
        // Prefers the address at which this node has reached the sender.
        var best = hasMoved || heartbeat.ReachedAt is "" ? heartbeat.Address : heartbeat.ReachedAt;
        var (address, unanswered) = places.GetValueOrDefault(from);
        if (best != address && address is not null && !hasMoved && unanswered < 2)
            return;
        // A sender that has no address for this node cannot say where it was reached.
        var isAnswer = best != address || heartbeat.ReachedAt == address || heartbeat.SentTo is "";
        places[from] = (best, isAnswer ? 0 : unanswered);
        node.Transport.Reach(from, best, isItsWord: true);
    }

    public void HearOf(IReadOnlyDictionary<NodeId, string> others)
    {
        foreach (var (other, address) in others)
        {
            if (other == node.Self.Id || node.Board.Peers.HasRecentHeartbeat(other) || last.GetValueOrDefault(other) == address)
                continue;
            last[other] = address;
            Use(other, address);
        }
    }

    public void Search(IEnumerable<NodeId> peers, Configuration? current)
    {
        foreach (var peer in peers)
        {
            var (address, unanswered) = places.GetValueOrDefault(peer);
            var known = AddressesOf(peer, current);
            if (address is not null && unanswered < MaxUnanswered)
                places[peer] = (address, unanswered + 1);
            else if (known.Count > 0)
                Use(peer, known[(known.IndexOf(address!) + 1) % known.Count]);
            if (address is not null && !node.Board.Peers.HasRecentHeartbeat(peer))
            {
                node.Board.Reported.Problems[peer] =
                    string.Join(" and at ", known.Select(where => $"{where}: {node.Transport.ProblemAt(where) ?? "no answer"}"));
            }
        }
    }

    /// <summary>Writes the addresses durably, because no other file may have the new address of a node that moved.</summary>
    public void Save() => file.Write(last);

    private void Use(NodeId peer, string address)
    {
        places[peer] = (address, 0);
        node.Transport.Reach(peer, address, isItsWord: false);
    }

    private List<string> AddressesOf(NodeId peer, Configuration? current)
    {
        string?[] addresses =
        [
            last.GetValueOrDefault(peer),
            node.Settings.Members.GetValueOrDefault(peer)?.Address,
            current?.Addresses.GetValueOrDefault(peer),
            // A new node that is to replace this peer.
            node.Board.Peers.Stranger(peer)?.Address,
        ];
        return [.. addresses.OfType<string>().Where(address => address is not "").Distinct()];
    }
}
