using Akka.Actor;
using Paxos.Actors.Lookups;
using Paxos.Actors.Roles;

namespace Paxos.Actors.Members;

/// <summary>Keeps the discovered addresses while this node looks for its cluster, and knows when all have had the time to answer.</summary>
internal sealed class PeerSearch(NodeContext node, RecentSenders senders)
{
    // Counted in heartbeats, so that a pause of this process does not end the wait.
    private TimeSpan asked;

    /// <summary>If discovery fails, its last addresses stay. They are the best guess, but no reason to found a cluster.</summary>
    public Discovered Last { get; private set; } = new([]);

    public bool HasAskedEveryone => asked >= node.Settings.FoundAfter && Doubt is null;

    /// <summary>Why the answers so far do not rule out another cluster, however long this node has waited. Null: they do.</summary>
    public string? Doubt
    {
        get
        {
            if (senders.Twins.FirstOrDefault(same => node.Settings.Members.ContainsKey(same.Key)) is { } twins)
                return $"Two nodes have the id of founder {twins.Key}. Stop one of them.";
            return Last.AreRunning && Last.Addresses.FirstOrDefault(address => !senders.HasOneAt(address)) is { } mute
                ? $"Discovery finds a running actor system at {mute}, which does not answer. It may be a member. If it is not, remove it from discovery."
                : null;
        }
    }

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
        if (node.Discovery is null || Last is { Problem: null, Addresses.Count: > 0 })
            asked += node.Settings.HeartbeatInterval;
        return Last.Addresses;
    }

    public void OnDiscovered(Discovered found)
    {
        if (found.Problem is not null || found.Addresses.Except(Last.Addresses).Any())
            asked = TimeSpan.Zero;
        Last = found.Problem is null ? found : found with { Addresses = Last.Addresses };
    }
}
