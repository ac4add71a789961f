using Akka.Actor;
using Paxos.Actors.Lookups;
using Paxos.Actors.Roles;
using Paxos.Actors.Wire;
using Paxos.Protocol;

namespace Paxos.Actors.Members;

/// <summary>Chooses the discovered addresses that get a heartbeat, and knows when all nodes have had the time to answer.</summary>
/// <remarks>
/// Only a node without a quorum searches, and it skips the addresses of nodes that answer. A heartbeat to another spelling of an address
/// opens a second connection, and Akka.Remote then stops reading the first one.
/// </remarks>
internal sealed class PeerSearch(NodeContext node)
{
    // The node that has last answered at each discovered address, with the address that it gives itself.
    private readonly Dictionary<string, (NodeId Id, string Address)> owners = [];
    private IReadOnlyList<string> addresses = [];

    // Counted in heartbeats, so that a pause of this process does not end the wait.
    private TimeSpan asked;
    private bool isSearching;

    /// <summary>Why the last lookup gave no addresses, or null.</summary>
    public string? Problem { get; private set; }

    public IReadOnlyList<string> Addresses => addresses;

    public bool HasAskedEveryone => asked >= node.Settings.FoundAfter;

    /// <summary>Returns the addresses at which no node is known to answer.</summary>
    public IEnumerable<string> Unanswered => addresses.Where(address =>
        address != node.Settings.Self.Address && !(owners.TryGetValue(address, out var owner) && (owner.Id == node.Self.Id || node.Board.Answers(owner.Id))));

    /// <summary>Called with each round of heartbeats. Returns the addresses to send one to.</summary>
    public IEnumerable<string> OnBeat(bool isNeeded, IActorRef receiver)
    {
        isSearching = isNeeded;
        if (!isNeeded)
        {
            Problem = null;
            return [];
        }
        node.Discovery?.Poll(receiver);
        if (node.Discovery is null || (Problem is null && addresses.Count > 0))
            asked += node.Settings.HeartbeatInterval;
        return Unanswered;
    }

    // If discovery fails, its last result is still the best guess, but no reason to found a cluster.
    public void OnDiscovered(Discovered found)
    {
        Problem = isSearching ? found.Problem : null;
        if (found.Problem is not null || found.Addresses.Except(addresses).Any())
            asked = TimeSpan.Zero;
        if (found.Problem is not null)
            return;
        addresses = found.Addresses;
        foreach (var gone in owners.Keys.Except(addresses).ToList())
            owners.Remove(gone);
    }

    public void OnOwnHeartbeat(Heartbeat heartbeat) => Note(heartbeat.SentTo, (node.Self.Id, heartbeat.Address));

    public void OnAnswer(NodeId from, Heartbeat heartbeat)
    {
        // Another node may have the address from which this one has moved away.
        foreach (var left in owners.Where(known => known.Value.Id == from && known.Value.Address != heartbeat.Address).ToList())
            owners.Remove(left.Key);
        Note(heartbeat.Address, (from, heartbeat.Address));
        Note(heartbeat.ReachedAt, (from, heartbeat.Address));
    }

    private void Note(string address, (NodeId, string) owner)
    {
        if (addresses.Contains(address))
            owners[address] = owner;
    }
}
