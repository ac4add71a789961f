using Akka.Event;
using Paxos.Actors.Roles;
using Paxos.Actors.Storage;
using Paxos.Actors.Wire;
using Paxos.Protocol;
using Paxos.Protocol.Healing;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Members;

/// <summary>Runs <see cref="Rejoining"/> for a node that is out, and asks for the restart that sets its data aside.</summary>
internal sealed class RejoinWatch(NodeContext node, DataDirectory directory, Formation formation)
{
    private readonly SortedDictionary<NodeId, string> addresses = [];
    private Rejoining? rejoining;
    private bool isAddressInUse;

    /// <summary>The members that must get a heartbeat, because they stop sending to a node that is out and silent.</summary>
    /// <remarks>None while the replacement has this node's address. Akka.Remote would take this process for its restart.</remarks>
    public IEnumerable<KeyValuePair<NodeId, string>> Asked => rejoining is { IsCandidate: true } && !isAddressInUse
        ? addresses.Where(known => known.Key != node.Self.Id && rejoining.Newest.Find(known.Key) is not null)
        : [];

    public void Hear(Member from, Heartbeat heartbeat)
    {
        if (!formation.IsOut || node.Settings is not { AutoJoin: true, Healing: { } policy }
            || heartbeat.Hello is not { IsOpen: true, Newest: { } theirs })
        {
            return;
        }
        rejoining ??= new Rejoining(node.Self, formation.Current!, policy);
        rejoining.Hear(new MemberReport(from, theirs, [.. heartbeat.Addresses.Keys], heartbeat.Removed == node.Self.Incarnation));
        if (!rejoining.Newest.Names(from))
            return;
        foreach (var (peer, address) in heartbeat.Addresses.Append(KeyValuePair.Create(from.Id, heartbeat.Address)))
            addresses[peer] = address;
        isAddressInUse = heartbeat.Addresses.GetValueOrDefault(node.Self.Id) == node.Settings.Self.Address;
    }

    /// <exception cref="IOException">The request cannot be written, or the data cannot be moved.</exception>
    public void OnBeat(ILoggingAdapter log)
    {
        rejoining?.OnBeat(node.Settings.HeartbeatInterval);
        if (rejoining is not { IsDue: true } || node.Board.StartsOver)
            return;
        if (!directory.Aside.IsPossible)
            throw new IOException("Part of the data is in a database, behind a link or on another mount. "
                + "Start the node without its old data.");
        directory.MarkClusterSeen();
        directory.Aside.Request(node.Self.Incarnation);
        var reason = $"The cluster serves without node {node.Self.Id}, and no other process has its id. At its next start, this node moves "
            + $"its data to {directory.Aside.FolderOf(node.Self.Incarnation)}, and joins as an empty node.";
        log.Warning("{0}", reason);
        node.Board.PublishStartsOver();
        node.Board.Quarantined.TrySetResult(reason);
    }
}
