using Paxos.Actors.Exceptions;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Protocol;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.Backups;

/// <summary>Decides which groups the backup of this node copies, and which it may omit.</summary>
/// <remarks>
/// Invariant: a backup has each group that has begun and that any member hosts, or it fails. It omits only a group that has not begun, or
/// that no member hosts. Such a group would fail every backup until a rollout ends, or for ever.
/// </remarks>
/// <param name="known">The groups that this node has ever hosted.</param>
internal sealed class BackupScope(StatusBoard board, IEnumerable<string> known)
{
    public IReadOnlyList<LogGroup> Open { get; } = [.. board.Logs.Open];

    /// <summary>The groups to read with a quorum. The first one is the group of the members.</summary>
    public IEnumerable<LogGroup> Readable => Open.Where(log => MayHaveQuorum(log.Group.ToString()));

    private Configuration? Members => board.Logs.Membership.State.InForce?.Configuration;

    private IEnumerable<PeerHeartbeat> Others => board.Peers.LastOfAll.Where(peer => Members?.Names(peer.Member) == true);

    /// <summary>Returns the groups of the cluster that are not among the copied ones.</summary>
    public List<string> Omitted(IEnumerable<GroupId> copied) =>
    [
        .. Others.SelectMany(peer => peer.Groups)
            .Concat(known)
            .Concat(board.Logs.All.Select(log => log.Group.ToString()))
            .Except(copied.Select(group => group.ToString()))
            .Order(StringComparer.Ordinal),
    ];

    /// <summary>Call this after a quorum has answered, because only its heartbeats name the groups that this node lacks.</summary>
    /// <param name="roster">From a linearizable read. This node may not have opened a group that has just begun.</param>
    /// <exception cref="NotAppliedException">The backup would lack a group that is in use.</exception>
    public void RequireWhole(IReadOnlyList<string> omitted, GroupRoster roster)
    {
        List<string> lacking = [.. omitted.Where(group => MayHaveQuorum(group) && !WaitsToBegin(group))];
        if (lacking.Count > 0)
        {
            throw new NotAppliedException(
                NotAppliedReason.NotMember,
                $"A backup of node {board.Self} would lack these groups, which other members may serve: {string.Join(", ", lacking)}. "
                + "Ask a member that runs them, start the voters that are down, or start this node with their state machines.");
        }
        List<string> stranded = [.. omitted.Where(group => HasBegun(group) && HasHost(group))];
        if (stranded.Count > 0)
        {
            throw new NotAppliedException(
                NotAppliedReason.NotMember,
                "A backup would lack these groups, which have begun, but which only a minority of the voters hosts: "
                + $"{string.Join(", ", stranded)}. Start a majority with their state machines. To give up their data, start all members "
                + "without them.");
        }

        bool HasHost(string group) => Hosted(group) is not null || Others.Any(peer => peer.Groups.Contains(group));

        bool HasBegun(string group) =>
            roster.Starts.ContainsKey(group) || board.Logs.Begun.Contains(group) || Others.Any(peer => peer.Begun.Contains(group));

        bool WaitsToBegin(string group) => Hosted(group) is { State.WhyClosed: not null } && !roster.Starts.ContainsKey(group);
    }

    private bool MayHaveQuorum(string group)
    {
        if (PaxosSettings.IsRegisterGroup(group) || Members is not { } members)
            return true;
        var own = Hosted(group);
        // A voter that has been down since this node's start counts as a host, unless this node sees that the log is empty.
        var mayHaveBegun = own is null or { Board.HasEntries: true } or { Board.Applied: > 0 } || board.Peers.HasJustStarted;
        return members.HasQuorum(
            voter => voter.Id == board.Self ? own is not null : board.Peers.LastOf(voter)?.Groups.Contains(group) ?? mayHaveBegun);
    }

    private LogGroup? Hosted(string group) => board.Logs.All.FirstOrDefault(log => log.Group.ToString() == group);
}
