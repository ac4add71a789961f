using Paxos.Actors.Monitoring;
using Paxos.ZooKeeper.Tree;

namespace Paxos.ZooKeeper.Server;

/// <summary>The members of the cluster, as ZooKeeper's clients see them: servers with numbers from 1.</summary>
/// <param name="read">Returns what this node knows about the cluster.</param>
internal sealed class Ensemble(Func<NodeStatus> read)
{
    private const int MaxNumber = 254;
    private const ulong MaxLag = 1000;

    private static readonly TimeSpan MaxSilence = TimeSpan.FromSeconds(2);

    private GroupStatus Group => read().Groups.First(group => group.Group == ReplicatedTree.Group);

    /// <summary>True while this node hears a quorum and a leader.</summary>
    public bool HasLeader => Group is { QuorumConnected: true, Leader: not null, Reason: null };

    /// <summary>True while this node hears a quorum, which may be electing a leader.</summary>
    public bool HasQuorum => Group.QuorumConnected;

    public bool IsLeader => Group.Leader == read().Node;

    public bool IsObserver => Group.Voters.All(voter => voter.Id != read().Node);

    public int Voters => Group.Voters.Count;

    /// <summary>The followers and observers that the leader hears and that have almost all entries.</summary>
    public (int Followers, int Observers) Synced
    {
        get
        {
            var (status, group) = (read(), Group);
            var synced = status.Peers
                .Where(peer => peer.HeardAgo < MaxSilence && group.Lags.GetValueOrDefault(peer.Id) < MaxLag)
                .Select(peer => peer.Id)
                .ToHashSet();
            return (group.Voters.Count(voter => synced.Contains(voter.Id)), group.Learners.Count(learner => synced.Contains(learner.Id)));
        }
    }

    /// <summary>The number of this server. Servers are numbered in the order of their names.</summary>
    public int Number => 1 + (Math.Max(0, Sorted.FindIndex(member => member.Id == read().Node)) % MaxNumber);

    /// <summary>
    /// The lines of /zookeeper/config. They have no addresses for clients, because some clients would use only those from then on, and may
    /// not reach them.
    /// </summary>
    public string[] Lines()
    {
        var observers = Group.Learners.Select(learner => learner.Id).ToHashSet();
        return [.. Sorted.Select((member, i) =>
            $"server.{i + 1}={member.Address}:{PortOf(member.Address)}:{(observers.Contains(member.Id) ? "observer" : "participant")}")];
    }

    private List<MemberStatus> Sorted =>
        [.. Group.Voters.Concat(Group.Learners).OrderBy(member => member.Id.ToString(), StringComparer.Ordinal)];

    private static string PortOf(string address) => address[(address.LastIndexOf(':') + 1)..];
}
