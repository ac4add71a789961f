using System.Collections.Concurrent;
using Paxos.Actors.Settings;
using Paxos.Protocol;

namespace Paxos.Actors.State;

/// <summary>The nodes that should lead. Any thread may use it. A stale answer only delays or causes a transfer, which is safe.</summary>
internal sealed class PreferredLeaders(PaxosSettings settings)
{
    private const string Setting = "paxos.election.preferred-leaders";

    // Whether each peer prefers itself, as its last heartbeat said.
    private readonly ConcurrentDictionary<NodeId, bool> claims = new();

    public IReadOnlyList<NodeId> Named => settings.Log.PreferredLeaders;

    public bool Includes(NodeId node) => Named.Contains(node) && (node == settings.Node || claims.GetValueOrDefault(node));

    public void Hear(NodeId peer, bool isPreferred) => claims[peer] = isPreferred;

    /// <summary>Returns why the setting has no effect for some of its nodes.</summary>
    public IEnumerable<string> Notices(Configuration? members)
    {
        if (members is not null && Named.Count > 0 && Named.All(node => members.IndexOfVoter(node) < 0))
            yield return $"{Setting} has no effect, because it names no voter: {string.Join(", ", Named)}.";
        else if (members is not null && Named.Where(node => members.FindOrEvicted(node) is null).ToList() is [_, ..] unknown)
            yield return $"{Setting} names nodes that are not members: {string.Join(", ", unknown)}. Check their spelling.";
        foreach (var node in Named.Where(node => members?.IndexOfVoter(node) >= 0 && claims.TryGetValue(node, out var claim) && !claim))
            yield return $"Node {node} is not preferred, because its own {Setting} does not name it. Use the same list on all nodes.";
    }
}
