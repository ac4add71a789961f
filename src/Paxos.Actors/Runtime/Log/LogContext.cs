using Paxos.Actors.Monitoring;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.MultiPaxos;
using Paxos.Protocol.Raft;

namespace Paxos.Actors.Log;

/// <summary>What the actors of one log on one node share.</summary>
/// <param name="first">The configuration of the first slot, or the one that added this node.</param>
/// <param name="isPreferred">True if this group goes first when many groups of the node need an election.</param>
internal sealed class LogContext(GroupContext group, Configuration first, LogGroup log, SnapshotFiles snapshots, bool isPreferred)
{
    private volatile bool votes = group.Node.Settings.Self.Roles.HasFlag(NodeRoles.Acceptor)
        || first.IndexOfVoter(group.Node.Self.Id) >= 0
        || group.Configuration.IndexOfVoter(group.Node.Self.Id) >= 0;

    private volatile bool isStartKnown = true;
    private volatile bool servesSnapshot;

    public GroupContext Group { get; } = group;

    public Configuration First { get; } = first;

    public LogSection Settings => Group.Node.Settings.Log;

    public bool IsPreferred => isPreferred;

    public SnapshotFiles Snapshots { get; } = snapshots;

    public LogBoard Board => log.Board;

    public StageTimes Times { get; } = new(group.Node.Meter, log.Group);

    public ILogProtocol Protocol { get; } = IsRaft(group) ? new RaftProtocol() : new MultiPaxosProtocol();

    /// <summary>True if this node has a vote in the group, or may get one.</summary>
    public bool Votes { get => votes; set => votes = value; }

    /// <inheritdoc cref="LogOptions.FirstEpoch"/>
    public uint FirstEpoch { get; init; } = Configuration.FirstEpoch;

    /// <summary>False while <see cref="First"/> is only a guess, because the <see cref="GroupRoster"/> does not name the group yet.</summary>
    public bool IsStartKnown { get => isStartKnown; set => isStartKnown = value; }

    /// <summary>False if this node would begin the group with a smaller quorum than the cluster has by now.</summary>
    public bool MayStand => IsStartKnown || Board.HasEntries || First.Rule.Phase2 >= Group.Configuration.Rule.Phase2;

    /// <summary>True while the log is kept for a node that gets a snapshot from this one.</summary>
    public bool ServesSnapshot { get => servesSnapshot; set => servesSnapshot = value; }

    public LogOptions Options => log == Group.Node.Board.Logs.Membership
        ? Settings.Options
        : Settings.Options with { Promotes = false, FirstEpoch = FirstEpoch };

    public IStateMachine NewMachine() => log.NewMachine();

    /// <summary>Describes a ballot in the words of the protocol, for log lines.</summary>
    public string Describe(Ballot ballot) => IsRaft(Group) ? $"term {ballot.Round}" : $"ballot {ballot}";

    private static bool IsRaft(GroupContext group) => group.Node.Settings.ProtocolOf(group.Group) == ProtocolNames.Raft;
}
