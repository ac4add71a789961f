using Akka.Actor;
using Paxos.Actors.Lookups;
using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Members;

/// <summary>Polls discovery while this node looks for its cluster, and tells the <see cref="FoundingGuard"/> what happens.</summary>
internal sealed class PeerSearch(NodeContext node, RecentSenders senders)
{
    private readonly FoundingGuard guard = new(node.Settings.Members.Keys, node.Settings.FoundAfter, discovers: node.Discovery is not null);

    /// <summary>If discovery fails, its last addresses stay. They are the best guess, but no reason to found a cluster.</summary>
    public Discovered Last { get; private set; } = new([]);

    public bool HasAskedEveryone => guard.HasAskedEveryone(Twins, senders.HasOneAt);

    /// <inheritdoc cref="FoundingGuard.Doubt"/>
    public string? Doubt => guard.Doubt(Twins, senders.HasOneAt);

    private IEnumerable<NodeId> Twins => senders.Twins.Select(same => same.Key);

    /// <summary>Called with each round of heartbeats. Returns the addresses to send one to.</summary>
    /// <param name="receiver">Gets the <see cref="Discovered"/> of each lookup.</param>
    public IReadOnlyList<string> OnBeat(bool isNeeded, IActorRef receiver)
    {
        if (!isNeeded)
        {
            Last = Last with { Problem = null };
            return [];
        }
        node.Discovery?.Poll(receiver);
        guard.OnAsked(node.Settings.HeartbeatInterval);
        return Last.Addresses;
    }

    /// <summary>Tells the formation whether the search permits a new cluster.</summary>
    public void Inform(Formation formation) => formation.HasAskedEveryone = formation.Genesis is null && HasAskedEveryone;

    public void OnDiscovered(Discovered found)
    {
        if (found.Problem is null)
            guard.OnDiscovered(found.Addresses, found.AreRunning);
        else
            guard.OnDiscoveryFailed();
        Last = found.Problem is null ? found : found with { Addresses = Last.Addresses };
    }
}
