using System.Diagnostics.CodeAnalysis;
using Akka.Actor;
using Akka.Event;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Actors.State;
using Paxos.Actors.Storage;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.Remoting;

namespace Paxos.Actors.SingleDecree;

/// <summary>The roles of a node's decisions. A role is null until the node needs it.</summary>
internal sealed class DecisionRoles
{
    public SupervisedRole? Proposer { get; set; }

    public SupervisedRole? Acceptor { get; set; }

    public SupervisedRole? Learner { get; set; }

    public SupervisedRole? Epochs { get; set; }

    public SupervisedRole? Import { get; set; }
}

/// <summary>
/// Starts the roles of this node's decisions when they may run, and starts a failed role again after a delay.
/// <see cref="DecisionRouter"/> handles the messages for the roles.
/// </summary>
[SuppressMessage("Design", "CA1001", Justification = "PostStop closes the store, when all roles have stopped.")]
internal sealed class RoleSupervisor : UntypedActor, IWithTimers
{
    private const long MaxBatchBytes = 1024 * 1024;

    private readonly ILoggingAdapter log = Context.GetLogger();
    private readonly GroupContext group;
    private readonly DataDirectory directory;
    private readonly ChosenStore store;
    private readonly KnownValues known;
    private readonly DecisionRoles roles = new();
    private readonly VoteGate gate = new();
    private readonly DecisionRouter router;
    private readonly Props? import;

    /// <param name="import">The actor that sends <see cref="Imported"/>. Null: the node has nothing to import.</param>
    public RoleSupervisor(GroupContext group, DataDirectory directory, Props? import)
    {
        (this.group, this.directory, this.import) = (group, directory, import);
        var loadedBytes = Settings.Buffers.DecisionsLoaded;
        var batchBytes = Math.Clamp(loadedBytes / 4, 1, MaxBatchBytes);
        var self = Self;
        store = new ChosenStore(directory.StoreFile, group.Node.Self.Incarnation, Math.Min(loadedBytes / 2, ChosenStore.MaxRecentBytes))
        {
            OnDamage = () => self.Tell(ValuesWait.Instance, ActorRefs.NoSender),
        };
        directory.LostStore = () => store.LostFile;
        known = new KnownValues(store, Self, (Settings.MaxLoaded, batchBytes), 2 * Settings.Buffers.DecisionsOpen);
        router = new DecisionRouter(group, roles, gate, known, Context, onProgress: StartRoles);
    }

    public ITimerScheduler Timers { get; set; } = null!;

    private PaxosSettings Settings => group.Node.Settings;

    private DecisionBoard Board => group.Node.Board.Decisions;

    private KnownValues? Checked => gate.IsStoreChecked ? known : null;

    public static Props Props(GroupContext group, DataDirectory directory, Props? import) =>
        LocalProps.Create(() => new RoleSupervisor(group, directory, import));

    protected override void PreStart()
    {
        if (import is null)
            gate.OnImported();
        else
            Start(roles.Import = new(RoleNames.Import, import, Settings));
        Start(roles.Learner = new(RoleNames.Learner, LearnerActor.Props(group, directory, store, known), Settings));
        StartRoles();
    }

    protected override void PostStop()
    {
        Board.PublishProposer(null);
        if (group.Node.Board.LastCopy is { } copy)
            copy.Keep(store, Checked);
        else
            store.Dispose();
    }

    protected override SupervisorStrategy SupervisorStrategy() => new RoleFailures(known, log);

    protected override void OnReceive(object message)
    {
        try
        {
            Handle(message);
        }
        catch (InvariantException broken)
        {
            log.Error(broken, "An invariant of the decisions is broken.");
            Context.Parent.Tell(new Damaged(
                $"{broken.Message} This is a bug in Paxos. Keep the node's log file, and restart the node.", NeedsRestart: true));
        }
    }

    private void Handle(object message)
    {
        switch (message)
        {
            case Terminated terminated when RoleOf(terminated.ActorRef) is { } role:
                OnStopped(role);
                break;
            case SupervisedRole down:
                Start(down);
                break;
            case Call { IsForProposer: true } when roles.Proposer is null:
                Start(roles.Proposer = new(RoleNames.Proposer, ProposerActor.Props(group), Settings));
                router.Route(message);
                break;
            default:
                router.Route(message);
                break;
        }
    }

    private void StartRoles()
    {
        var isVoter = group.Configuration.IndexOfVoter(group.Node.Self.Id) >= 0;
        Board.PublishRoles(new(Checked, gate.HasOldRecords, AwaitsStore: !group.Configuration.HasStore, isVoter));
        // The settings or the configuration make a node an acceptor. It stays one until it restarts.
        var isAcceptor = Settings.Self.Roles.HasFlag(NodeRoles.Acceptor) || isVoter;
        if (roles.Epochs is null && isAcceptor)
            Start(roles.Epochs = new(RoleNames.Epochs, EpochsActor.Props(group), Settings));
        if (roles is { Acceptor: null, Epochs: not null } && gate.MayStartAcceptor)
            Start(roles.Acceptor = new(RoleNames.Acceptor, AcceptorActor.Props(group, known), Settings));
    }

    private void Start(SupervisedRole role)
    {
        // The acceptor looks up names in the store while it reads its journal, so it waits for the repair.
        if (role == roles.Acceptor && store.Damage is not null)
        {
            Timers.StartSingleTimer(role, role, Settings.BackoffMin);
            return;
        }
        role.Start(Context);
        Board.PublishProposer(roles.Proposer?.Child);
        router.OnStarted(role);
    }

    private void OnStopped(SupervisedRole role)
    {
        var delay = role.OnStopped(Context.System.Scheduler.MonotonicClock);
        Board.PublishProposer(roles.Proposer?.Child);
        router.OnStopped(role);
        log.Warning("The {0} of this node stopped; it starts again in {1:F1} s.", role.Name, delay.TotalSeconds);
        if (Board.Store.Damage is null)
            RoleNotices.OnStopped(group.Node, $"{role.Name} of the decisions", log);
        Timers.StartSingleTimer(role, role, delay);
    }

    private SupervisedRole? RoleOf(IActorRef child) =>
        Array.Find([roles.Proposer, roles.Acceptor, roles.Learner, roles.Epochs, roles.Import], role => child.Equals(role?.Child));
}
