using Akka.Event;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Roles;
using Paxos.Protocol;
using Paxos.Protocol.Healing;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Members;

/// <summary>Tells the operator what the <see cref="Formation"/> of this node waits for, and what to do.</summary>
internal sealed class FormationReport(
    NodeContext node,
    Formation formation,
    PeerSearch search,
    RecentSenders senders,
    OwnAddressCheck ownAddress,
    Incumbents incumbents,
    FoundingOrders orders)
{
    // Most problems of a start end by themselves within this many heartbeats.
    private const int BeatsUntilLogged = 10;

    private bool hasStoodBy;

    public string AddressTaken =>
        $"Another process answers at {node.Settings.Self.Address}, the address of node {node.Self.Id}. "
        + "Give each node its own id and address.";

    /// <summary>Called with each round of heartbeats. Updates the notices in the status, and logs each one that lasts.</summary>
    public void Publish(ILoggingAdapter log)
    {
        node.Board.Reported.Notices.Replace(NoticeTopic.Peers, [.. Problems().Select(Lasting)], log);
        PublishStandby();

        static Notice Lasting(string line) => new(line) { RaisesUntilLogged = BeatsUntilLogged };
    }

    /// <summary>Also call this before a refusal is published. Nobody waits for a node that was removed or replaced.</summary>
    public void PublishStandby()
    {
        var standsBy = formation.IsOut || ((formation.Newest ?? formation.Search?.Existing) is { } members
            && VoteReadiness.StandsBy(node.Self.Id, members, node.Settings.Healing, hasStoodBy, senders.Contains));
        (node.Board.Reported.StandsBy, hasStoodBy) = (standsBy, hasStoodBy || standsBy);
    }

    private IEnumerable<string> Problems()
    {
        if (search.Last.Problem is { } problem)
            yield return problem;
        if (ownAddress.IsTaken && formation.State == FormationState.Open)
            yield return AddressTaken;
        if (formation.IsEvicted)
            yield return "Self-healing has evicted this node while it was away. It keeps its data, and waits until the cluster has room for a learner.";
        if ((formation.Newest ?? formation.Search?.Existing) is { } members && LostMajority(members) is { } lost)
            yield return lost;
        foreach (var same in senders.Twins)
            yield return $"The nodes at {string.Join(" and ", same.Select(twin => twin.Address).Order(StringComparer.Ordinal))} have the same id {same.Key}.";
        foreach (var rival in incumbents.Notices)
            yield return rival;
        foreach (var why in senders.All.Select(sender => sender.WhyUnrelated).OfType<string>().Order(StringComparer.Ordinal))
            yield return why;
    }

    /// <summary>Returns why a node that is forming takes no part yet.</summary>
    public string WhyForming() => orders.IsOrderMissing && formation is { Genesis: null, WaitsToBeAdded: false }
        ? $"{WhyNotFounded()} The data directory {Path.GetFullPath(node.Settings.DataDirectory)} is empty, and nobody has "
            + "ordered a new cluster. If the cluster has existed before, start its nodes with their old data directories. If it is new, "
            + "run 'paxos init' once, or give one start of one founder the order: --init for 'paxos node', and for an app the option "
            + "Init, such as with the argument --Paxos:Init=true. An app with WaitUntilReady can take only that order."
        : WhyNotFounded();

    /// <summary>Returns what a node that is forming waits for, apart from an order.</summary>
    public string WhyNotFounded() =>
        formation is { Genesis: null, Search: { } clusters } ? WhySearching(clusters)
        : formation.WaitsToBeAdded ? WaitingToBeAdded()
        : formation is { Genesis: null, HasStandingOrder: false, HasHeardAllFounders: true } ? WaitingForFounders()
        : WaitingForOthers();

    private string WhySearching(ClusterSearch clusters)
    {
        if (clusters.Rivals is var (first, second))
        {
            return $"Node {RefusalText.Name(first)} and node {RefusalText.Name(second)} belong to two different clusters named '{node.Settings.Cluster}'. "
                + "This node joins neither. Correct the addresses or the discovery, and restart it.";
        }
        if (clusters.Existing is { } found)
            return $"The cluster exists, with the voters {string.Join(", ", found.Voters.Select(voter => voter.Id))}. {HowToJoin(found)}";
        if (formation.WaitsToBeAdded)
            return $"No member of cluster '{node.Settings.Cluster}' answers. This node can only join, because {WhyNoFounder()}.{Discovered()}";
        if (clusters.WithOtherGenesis.Count > 0)
        {
            return $"Node {clusters.WithOtherGenesis.First()} began to found the cluster without this data directory. Start all founders, with the same list "
                + "of founders. If none of them was ever ready, stop all nodes, move their data directories aside, start them again, "
                + "and run 'paxos init'.";
        }
        return SilentFounders() is { Length: > 0 } missing
            ? $"No member answers, and a new cluster needs every founder. Waiting for {missing}.{Discovered()} If the cluster has existed "
                + "before, start its other nodes with their data directories, and do not empty them."
            : AllAnswer();
    }

    private string WaitingForFounders() => SilentFounders() is { Length: > 0 } missing ? $"Waiting for {missing}." : AllAnswer();

    private string SilentFounders() =>
        Describe(node.Settings.Members.Keys.Where(founder => senders.All.All(sender => sender.Member.Id != founder)));

    private string AllAnswer() => search.Doubt ?? (orders.IsOrderMissing && formation.HasAskedEveryone
        ? "All founders answer."
        : "All founders answer. Each of them first looks for an existing cluster (paxos.found-after).");

    public string WhyNoFounder() =>
        !node.Settings.Members.ContainsKey(node.Self.Id) ? $"its id {node.Self.Id} is not among the founders {string.Join(", ", node.Settings.Members.Keys)}"
        : node.Settings.Join ? "paxos.join is on"
        : "it has seen that cluster before";

    private string HowToJoin(Configuration existing)
    {
        var hasPredecessor = existing.Find(node.Self.Id) is not null;
        var command = $"paxos members {(hasPredecessor ? "replace" : "add")} {node.Self.Id}";
        return !existing.HasQuorum(senders.Contains) ? "No quorum of them answers, and this node cannot join without one."
            : node.Settings.Healing is null ? $"Self-healing is off. Waiting for '{command}'."
            : existing.Healing.IsPaused ? $"Self-healing is paused. Waiting for 'paxos healing resume' or '{command}'."
            : hasPredecessor ? $"It has a member {node.Self.Id} already. This node replaces that member only if it is silent."
            : "Self-healing adds this node when the cluster has room for a learner.";
    }

    private string Discovered() =>
        search.Last.Addresses.Count == 0 ? "" : $" Discovery finds {string.Join(", ", search.Last.Addresses.Select(Describe).Concat(search.Last.Unreachable))}.";

    private string? LostMajority(Configuration members)
    {
        var wiped = members.Voters.Where(voter => !senders.Contains(voter) && senders.All.Any(sender => sender.IsEmpty && sender.Member.Id == voter.Id)).ToList();
        var survivors = members.Voters.Except(wiped).Select(voter => $"voter {voter.Id}").DefaultIfEmpty("a learner");
        return node.Board.Peers.HasJustStarted || wiped.Count == 0 || members.HasQuorum(voter => !wiped.Contains(voter))
            ? null
            : $"These voters have come back with empty data directories: {string.Join(", ", wiped.Select(voter => voter.Id))}. The others are no "
                + "quorum, so the cluster cannot heal. Put the old directories back. If they are lost, run 'paxos recover' with the directory "
                + $"of {string.Join(" or ", survivors)}. You can also restore a backup, but that loses all writes and decisions since "
                + "the backup.";
    }

    private string WaitingForOthers() => Describe(formation.WaitingFor) is { Length: > 0 } others ? $"Waiting for {others}." : "Writing the members to the journal.";

    private string WaitingToBeAdded()
    {
        if (formation.Peers.Any(node.Board.Peers.HasRecentHeartbeat) || node.Board.Peers.HasJustStarted)
            return $"Waiting to be made a member: paxos members add {node.Self.Id}, or replace {node.Self.Id} if a member already has this name.";
        return $"Nobody answers: {Describe(node.Settings.Members.Keys.Where(member => member != node.Self.Id))}. Are these members of cluster '{node.Settings.Cluster}', are they up, and are the addresses right?";
    }

    private string Describe(IEnumerable<NodeId> peers) =>
        string.Join(", ", peers.Select(peer =>
                node.Board.Reported.ProblemOf(peer, node.Board.Peers) is { } problem ? $"{peer} at {problem}" : $"{peer}"));

    private string Describe(string address) =>
        senders.HasOneAt(address) ? address : $"{address} ({node.Transport.ProblemAt(address) ?? "no answer for this cluster"})";
}
