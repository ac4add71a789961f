using Paxos.Actors.Roles;
using Paxos.Actors.Wire;
using Paxos.Protocol;

namespace Paxos.Actors.Members;

/// <summary>Tells the operator what the <see cref="Formation"/> of this node waits for, and what to do.</summary>
internal sealed class FormationReport(NodeContext node, Formation formation, PeerSearch search)
{
    private const int MaxSenders = 256;

    // All nodes that have sent a heartbeat recently, whether this node ignores them or not.
    private readonly List<Sender> senders = [];

    private sealed record Sender(Member Member, string Address, bool IsEmpty, string? WhyUnrelated, long HeardAtMs);

    private IEnumerable<Sender> Everyone => senders.Append(new Sender(node.Self, node.Settings.Self.Address, formation.Genesis is null, null, 0));

    /// <summary>Returns why the founders must wait, even if they all answer and no member does. Null: they need not.</summary>
    public string? WhyNotFound()
    {
        if (Twins().FirstOrDefault(same => node.Settings.Members.ContainsKey(same.Key)) is { } twins)
            return $"Two nodes have the id of founder {twins.Key}. Stop one of them.";
        return search.Last.AreRunning && search.Last.Addresses.FirstOrDefault(address => Everyone.All(sender => sender.Address != address)) is { } mute
            ? $"Discovery finds a running actor system at {Describe(mute)}. It may be a member. If it is not, remove it from discovery."
            : null;
    }

    public void Hear(Member from, Heartbeat heartbeat)
    {
        // Another incarnation at the same address has ended.
        senders.RemoveAll(sender => sender.Member == from || (sender.Member.Id == from.Id && sender.Address == heartbeat.Address));
        if (senders.Count < MaxSenders)
            senders.Add(new Sender(from, heartbeat.Address, heartbeat.Hello.Genesis is null, formation.WhyUnrelated(from, heartbeat.Hello), node.Platform.NowMs));
    }

    public void ForgetSilent() => senders.RemoveAll(sender => node.Platform.NowMs - sender.HeardAtMs >= node.Settings.SilentAfter.TotalMilliseconds);

    /// <summary>Returns true if a quorum of these voters answers with the right data directories.</summary>
    public bool HearsQuorumOf(Configuration configuration) => configuration.HasQuorum(Answers);

    /// <summary>Returns the problems that a node can have in any state.</summary>
    public IEnumerable<string> Notices()
    {
        if (search.Last.Problem is { } problem)
            yield return problem;
        if (formation.IsEvicted)
            yield return "Self-healing has evicted this node while it was away. It keeps its data, and waits until the cluster has room for a learner.";
        if ((formation.Newest ?? formation.Search?.Found) is { } members && LostMajority(members) is { } lost)
            yield return lost;
        foreach (var same in Twins())
            yield return $"The nodes at {string.Join(" and ", same.Select(twin => twin.Address).Order(StringComparer.Ordinal))} have the same id {same.Key}.";
        foreach (var why in senders.Select(sender => sender.WhyUnrelated).OfType<string>().Order(StringComparer.Ordinal))
            yield return why;
    }

    /// <summary>Returns why a node that is forming takes no part yet.</summary>
    public string WhyForming() =>
        formation is { Genesis: null, Search: { } clusters } ? WhySearching(clusters)
        : formation.WaitsToBeAdded ? WaitingToBeAdded()
        : WaitingForOthers();

    private string WhySearching(ClusterSearch clusters)
    {
        if (clusters.Rivals is var (first, second))
        {
            return $"Node {RefusalText.Name(first)} and node {RefusalText.Name(second)} belong to two different clusters named '{node.Settings.Cluster}'. "
                + "This node joins neither. Correct the addresses or the discovery, and restart it.";
        }
        if (clusters.Found is { } found)
            return $"The cluster exists, with the voters {string.Join(", ", found.Voters.Select(voter => voter.Id))}. {HowToJoin(found)}";
        if (clusters.Bound.Count > 0)
        {
            return $"Node {clusters.Bound.First()} began to found the cluster without this data directory. Start all founders, with the same list "
                + "of founders. If none of them was ever ready, stop all nodes, empty their data directories, and start them again.";
        }
        if (formation.WaitsToBeAdded)
            return $"No member of cluster '{node.Settings.Cluster}' answers, and this node does not found one.{Discovered()}";
        return Describe(node.Settings.Members.Keys.Where(founder => Everyone.All(sender => sender.Member.Id != founder))) is { Length: > 0 } missing
            ? $"No member answers, and a new cluster needs every founder. Waiting for {missing}.{Discovered()} If the cluster has existed "
                + "before, start its other nodes with their data directories, and do not empty them."
            : WhyNotFound() ?? "All founders answer. They found the cluster when each of them has looked for an existing one (paxos.found-after).";
    }

    private string HowToJoin(Configuration found)
    {
        var hasPredecessor = found.Find(node.Self.Id) is not null;
        return node.Settings.Healing is null || found.Healing.IsPaused
            ? $"Self-healing is {(found.Healing.IsPaused ? "paused" : "off")}. Waiting for: paxos members {(hasPredecessor ? "replace" : "add")} {node.Self.Id}"
            : hasPredecessor ? "Self-healing lets this node replace the member with its id, when that is silent."
            : "Self-healing adds this node when the cluster has room for a learner.";
    }

    private string Discovered() =>
        search.Last.Addresses.Count == 0 ? "" : $" Discovery finds {string.Join(", ", search.Last.Addresses.Select(Describe).Concat(search.Last.Unreachable))}.";

    private string? LostMajority(Configuration members)
    {
        var wiped = members.Voters.Where(voter => !Answers(voter) && Everyone.Any(sender => sender.IsEmpty && sender.Member.Id == voter.Id)).ToList();
        return node.Board.HasJustStarted || wiped.Count == 0 || members.HasQuorum(voter => !wiped.Contains(voter))
            ? null
            : $"These voters have come back with empty data directories: {string.Join(", ", wiped.Select(voter => voter.Id))}. The others are no "
                + "quorum, so the cluster cannot heal. Put the old directories back. If they are lost, run 'paxos recover' with the directory "
                + "of a remaining member, or restore a backup.";
    }

    private bool Answers(Member member) => Everyone.Any(sender => sender.Member == member);

    private IEnumerable<IGrouping<NodeId, Sender>> Twins() =>
        Everyone.Where(sender => sender.WhyUnrelated is null).GroupBy(sender => sender.Member.Id).Where(same => same.Count() > 1).OrderBy(same => same.Key);

    private string WaitingForOthers() => Describe(formation.WaitingFor) is { Length: > 0 } others ? $"Waiting for {others}." : "Writing the members to the journal.";

    private string WaitingToBeAdded()
    {
        if (formation.Peers.Any(node.Board.IsHeard) || node.Board.HasJustStarted)
            return $"Waiting to be made a member: paxos members add {node.Self.Id}, or replace {node.Self.Id} if a member already has this name.";
        return $"Nobody answers: {Describe(node.Settings.Members.Keys.Where(member => member != node.Self.Id))}. Are these members of cluster '{node.Settings.Cluster}', are they up, and are the addresses right?";
    }

    private string Describe(IEnumerable<NodeId> peers) =>
        string.Join(", ", peers.Select(peer => node.Board.ProblemOf(peer) is { } problem ? $"{peer} at {problem}" : $"{peer}"));

    private string Describe(string address) =>
        Everyone.Any(sender => sender.Address == address) ? address : $"{address} ({node.Transport.ProblemAt(address) ?? "no answer for this cluster"})";
}
