using Akka.Actor;
using Paxos.Actors.Reports;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.Groups;
using Paxos.Protocol.Log;
using Paxos.Protocol.MultiPaxos;
using Paxos.Protocol.Raft;

namespace Paxos.Actors.Log;

/// <summary>What the actors of one log on one node share.</summary>
/// <param name="isPreferred">True if this group goes first when many groups of the node need an election.</param>
internal sealed class LogContext(GroupContext group, GroupStart start, LogGroup log, SnapshotFiles snapshots, bool isPreferred)
{
    private volatile GroupStart start = start;
    private volatile bool votes;
    private volatile bool servesSnapshot;

    public GroupContext Group { get; } = group;

    public GroupStart Start { get => start; set => start = value; }

    public Configuration First => start.First;

    public LogSection Settings => Group.Node.Settings.Log;

    public bool IsPreferred => isPreferred;

    public SnapshotFiles Snapshots { get; } = snapshots;

    /// <summary>Null: the machine is built in.</summary>
    public DigestRecord? Record { get; } = log.AppMachine is { } machine ? new DigestRecord(snapshots.Digest, log.Board, machine) : null;

    public LogBoard Board => log.Board;

    public LogMemory.Part Memory { get; } = group.Node.Board.Memory.LogOf(log.Group);

    public EntryIntake Intake => field ??= new EntryIntake(this);

    public LogRouter Router { get; } = new();

    public StageTimes Times { get; } = new(group.Node.Meter, log.Group);

    public ILogProtocol Protocol { get; } = IsRaft(group) ? new RaftProtocol() : new MultiPaxosProtocol();

    /// <inheritdoc cref="GroupLife.Votes"/>
    public bool Votes { get => votes; set => votes = value; }

    public bool MayStand => start.MayCampaign(Board.HasEntries, Group.Configuration);

    /// <summary>True while the log is kept for a node that gets a snapshot from this one.</summary>
    public bool ServesSnapshot { get => servesSnapshot; set => servesSnapshot = value; }

    public LogOptions Options => IsOfMembership
        ? OwnOptions
        : OwnOptions with { Promotes = false, FirstEpoch = start.FirstEpoch };

    private LogOptions OwnOptions => Settings.Options with
    {
        Group = log.Group,
        Settings = log.Settings,
        PreambleRules = Group.Node.Board.OldestRules,
        BurstPages = Group.Node.BurstPages,
        HasShortReads = true,
        CanWait = IsBuiltIn ? Audience.CanWait : null,
    };

    public ReplicaAudience Audience => log.Audience;

    private bool IsBuiltIn => log.Group.ToString() is var name && (PaxosSettings.IsRegisterGroup(name) || name == ServiceGroups.Leases);

    /// <summary>True for the group whose log has the changes of the members.</summary>
    public bool IsOfMembership => log == Group.Node.Board.Logs.Membership;

    /// <inheritdoc cref="LogGroup.Settings"/>
    public ReplicatedSettings OwnSettings => log.Settings;

    /// <inheritdoc cref="AssumedSettingsFile"/>
    public required ReplicatedSettings AssumedSettings { private get; init; }

    /// <summary>True if this node has stored <see cref="AssumedSettings"/>, because the log may have entries that need them.</summary>
    public bool HasAssumedSettings { get; init; }

    public int NewestVersion => log.NewestVersion;

    /// <inheritdoc cref="LogGroup.OnVersion"/>
    public Action<int>? OnVersion => log.OnVersion;

    /// <summary>The limits that this node, as the leader, writes into the next batch.</summary>
    public BatchLimits BatchLimits
    {
        get
        {
            var board = Group.Node.Board;
            var smallest = new MemoryBudget(board.Peers.MemoryOfVoters.Bytes);
            var resultBytes = board.Memory.OfBatches(log.Group, smallest).ResultBytes;
            var stateBytes = Group.Node.Platform.Observer is { IsQuotaFull: true } ? 1 : board.Quota.LimitOf(Board.StateBytes);
            var keys = board.Memory.OfKeys(log.Group, smallest);
            return new BatchLimits(stateBytes, keys.Bytes, resultBytes, keys.Capacity);
        }
    }

    public HistoryLimits HistoryLimits =>
        new(Settings.WatchHistoryEvents, Settings.WatchHistoryBytes, Group.Node.Board.Memory.HistoryBytes);

    public Replica NewReplica()
    {
        var machine = log.NewMachine();
        return new(machine, AssumedSettings, HistoryLimits)
        {
            SkipsUndecodableThrough = Settings.SkipsUndecodableThrough.GetValueOrDefault(log.Group),
            Observer = Group.Node.Platform.ObserveReplica?.Invoke(Group.Node.Self.Id, log.Group, machine),
        };
    }

    /// <summary>Creates the core of a role, in the same way as the simulator and the model checker.</summary>
    public IJournaledRole Create(Role role) => Protocol.Create(role, Group.Node.Self.Id, First, Options);

    public string PersistenceIdOf(Role role) => Group.PersistenceId(RoleNames.OfLog(role));

    /// <summary>Sends a message of a journaled role to a node, which may be this one.</summary>
    public void Send(NodeId to, Message message, IActorRef supervisor, string? traceParent = null)
    {
        if (to == Group.Node.Self.Id)
            Router.Deliver(this, new Delivery(to, "", message) { TraceParent = traceParent }, supervisor);
        else
            Group.Send(to, "", message, traceParent);
    }

    /// <summary>Describes a ballot in the words of the protocol, for log lines.</summary>
    public string Describe(Ballot ballot) => IsRaft(Group) ? $"term {ballot.Round}" : $"ballot {ballot}";

    private static bool IsRaft(GroupContext group) => group.Node.Settings.ProtocolOf(group.Group) == ProtocolNames.Raft;
}
