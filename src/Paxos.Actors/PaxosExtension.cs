using Akka.Actor;
using Akka.Configuration;
using Akka.Event;
using Paxos.Actors.Backups;
using Paxos.Actors.ClientWire;
using Paxos.Actors.Decisions;
using Paxos.Actors.Exceptions;
using Paxos.Actors.Leases;
using Paxos.Actors.Log;
using Paxos.Actors.Members;
using Paxos.Actors.Migrations;
using Paxos.Actors.Monitoring;
using Paxos.Actors.Node;
using Paxos.Actors.Platforms;
using Paxos.Actors.Reception;
using Paxos.Actors.Registers;
using Paxos.Actors.Reports;
using Paxos.Actors.Roles;
using Paxos.Actors.Settings;
using Paxos.Actors.SingleDecree;
using Paxos.Actors.State;
using Paxos.Actors.StateMachines;
using Paxos.Actors.Storage;
using Paxos.Actors.Transport;
using Paxos.Actors.Users;
using Paxos.Protocol;
using Paxos.Remoting;
using Paxos.Remoting.Security;
using Paxos.Remoting.Sockets;

namespace Paxos.Actors;

/// <summary>
/// Makes an actor system a member of a Paxos cluster. Its settings are the HOCON section <c>paxos</c> (see reference.conf). The first use
/// opens the data directory and starts the node's actors.
/// </summary>
public sealed class PaxosExtension : IPaxos, ILeaseSource, IExtension
{
    /// <summary>The maximum size of a decided value, in bytes.</summary>
    public const int MaxDecisionBytes = Decision.MaxValueBytes;

    /// <summary>
    /// The name of the meter and of the activity source (System.Diagnostics). docs/reference/metrics.md lists the metrics and the spans.
    /// </summary>
    public const string MeterName = PaxosMeter.Name;

    internal const string EndpointName = AkkaTransport.EndpointName;

    private readonly NodeContext node;
    private readonly DataDirectory directory;
    private readonly RecordedShapes shapes;
    private readonly PaxosSetup setup;
    private readonly bool? usesTls;
    private readonly IActorRef endpoint;
    private readonly DecisionCalls decisions;
    private readonly DecisionLists lists;
    private readonly Dictionary<string, HostedMachine> machines;
    private readonly IMachineCalls? leases;
    private readonly List<Task<IAsyncDisposable>> listeners;

    internal PaxosExtension(ExtendedActorSystem system)
    {
        System = system;
        Logger = Logging.GetLogger(system, typeof(PaxosExtension));
        Ports = PortCounts.Of(system);
        SettingWarnings.Log(system, PaxosSetup.CheckSettings(system));
        ListenGuard.ThrowIfRefused(system);
        DefaultsOnce.Inject(system, DefaultConfig());
        Settings = NodeSetup.ReadSettings(system);
        SettingWarnings.Log(system, Settings.Warnings);
        setup = system.Settings.Setup.Get<PaxosSetup>().GetOrElse(PaxosSetup.Empty);
        if (setup.Transport is null)
            RemotingCheck.Check(system, Settings);
        var hasTls = new TransportReader(system.Settings.Config).Flag("akka.remote.dot-netty.tcp.enable-ssl");
        usesTls = Tls.Of(system) is { AcceptsBoth: true } ? null : hasTls;
        var spares = setup.Machines.ToDictionary(machine => machine.Name, machine => machine.CreateSpare());
        shapes = new RecordedShapes(Settings, setup.Machines, Logger);
        (directory, node) = NodeSetup.Open(system, Settings, setup, Ports, shapes);
        IsNew = !directory.IsFormed;
        var sessionKeys = setup.Users is null ? null : new SessionKeyCheck(setup.Users, node.Platform.Time);
        var registers = RegisterGroups.Create(Settings, sessionKeys is null ? null : sessionKeys.OnSessionKey);
        var store = RegisterGroups.Open(registers, Settings, node.Board, Logger);
        Registers = store;
        LeaseSources.Add(Registers, this);
        // Every user may read the status, also one without the permission for a key.
        node.Board.Reported.Notices.Derive(NoticeTopic.Values, () =>
            store.ValueWarnings!.Unreadable.Notice(namesKeys: setup.Users is null) is { } text ? [new Notice(text) { Level = null }] : []);
        machines = setup.Machines.ToDictionary(
            each => each.Name, each => each.Host(spares[each.Name], Settings, node.Time, store.ValueWarnings!, shapes));
        var hosted = new Dictionary<string, HostedMachine>(machines);
        if (Settings.KeepsLeases)
            hosted.Add(LeaseGroup.Name, LeaseGroup.Host(Settings));
        setup.Users?.Open(StateMachine<UserChange, bool>(UserDirectory.Group));
        leases = hosted.GetValueOrDefault(LeaseGroup.Name)?.Client as IMachineCalls;
        var groups = new LogGroups([.. registers, .. hosted.Values.Select(machine => machine.Group)]);
        node.Board.PublishGroups(groups);
        endpoint = system.ActorOf(EndpointActor.Props(node, directory, groups, ImportActor.PropsIfNeeded), EndpointName);
        decisions = new DecisionCalls(node, endpoint);
        lists = new DecisionLists(node, endpoint, ReadDecisionAsync);
        Members = new MemberCalls(system, endpoint, Settings, node.Board);
        system.ActorOf(
            ReceptionistActor.Props(
                node,
                registers,
                hosted,
                new ReplicatedRegisters(store.Calls),
                new DecisionReception(node, endpoint, decisions, lists, Logger),
                setup.Users is null ? null : new CallerCheck(setup.Users, node.Board, Tls.Of(system) is { HasRules: true, AcceptsBoth: false })),
            CallContract.Receptionist);
        if (Settings.IsSingleNode && system.Settings.HasCluster)
            JoinItself(system);
        _ = setup.Users?.KeepKnownAsync(node.Board.Ended);
        _ = sessionKeys?.RunAsync(new ReplicatedRegisters(store.Calls), node.Board.Ended);
        listeners = setup.Listeners.IsEmpty ? [] : new NodeListeners(this).Start(setup);
        new NodeShutdown(node, endpoint, CoordinatedShutdown.Get(system), Logger).AddTasks();
        OrderlyStop.Of(system).AwaitRelease(groups.All.Select(group => group.Holdings));
        if (Settings.Quarantine.Exits)
            _ = QuarantineExit.RunAsync(system, WhenQuarantined);
    }

    /// <summary>Returns every setting with its default.</summary>
    public static Config DefaultConfig() =>
        PaxosSettings.Defaults();

    /// <summary>
    /// Returns recommended settings of Akka.Remote and the scheduler, as a fallback for the app's own. Without them, Paxos is slower, and
    /// other systems must spell this system's address exactly as this system does.
    /// </summary>
    public static Config RemotingConfig() =>
        ConfigurationFactory.FromResource<PaxosExtension>("Paxos.Actors.remoting.conf");

    /// <exception cref="PaxosConfigurationException">
    /// A setting is wrong, or the data directory cannot be used. The message says what to do.
    /// </exception>
    public static PaxosExtension For(ActorSystem system) => system.WithExtension<PaxosExtension, PaxosExtensionProvider>();

    public PaxosSettings Settings { get; }

    internal ActorSystem System { get; }

    /// <summary>True if the data directory had no journal at the start.</summary>
    internal bool IsNew { get; }

    /// <summary>True once another actor system may open the data directory.</summary>
    internal bool HasClosedDirectory => directory.IsClosed;

    internal ILoggingAdapter Logger { get; }

    /// <summary>The finished calls of this node.</summary>
    internal CallTimes Calls => node.Board.Reported.Calls;

    internal DecisionBoard DecisionBoard => node.Board.Decisions;

    internal DamageBoard Damage => node.Board.Reported.Damage;

    internal NodeJournal Journal => node.Journal;

    internal LogGroups Logs => node.Board.Logs;

    /// <summary>The machines in the <see cref="PaxosSetup"/>.</summary>
    internal IReadOnlyCollection<HostedMachine> Machines => machines.Values;

    internal GroupsMemory Memory => node.Board.Memory;

    /// <summary>What the limits of the ports have refused.</summary>
    internal PortCounts Ports { get; }

    /// <summary>Answers each <see cref="Decision.Request"/> with a <see cref="Decision.Response"/>.</summary>
    public IActorRef Decisions => endpoint;

    /// <summary>The replicated registers, with values as bytes.</summary>
    public IRegisterStore Registers { get; }

    /// <summary>Changes the members of the cluster, and their leader.</summary>
    public IMembers Members { get; }

    /// <summary>Returns a replicated register with values of one type.</summary>
    /// <param name="key">1 to 512 bytes as UTF-8, see <see cref="InstanceName"/>.</param>
    /// <param name="codec">Null: UTF-8 for strings, bytes as they are, and JSON for all other types.</param>
    /// <exception cref="ArgumentException">The key is invalid.</exception>
    public IRegister<T> Register<T>(string key, ICodec<T>? codec = null) => Registers.Register(key, codec);

    /// <summary>Returns a replicated state machine by its name in the <see cref="PaxosSetup"/>.</summary>
    /// <exception cref="ArgumentException">The machine is unknown, or has other types.</exception>
    public IReplicatedMachine<TCommand, TResult> StateMachine<TCommand, TResult>(string name)
    {
        if (!machines.TryGetValue(name, out var known))
        {
            var names = machines.Count == 0 ? "none" : string.Join(", ", machines.Keys);
            throw new ArgumentException(
                $"No machine '{name}' is among the state machines in this actor system's PaxosSetup ({names}).", nameof(name));
        }
        return known.Client as IReplicatedMachine<TCommand, TResult>
            ?? throw setup.Machines.First(machine => machine.Name == name).WrongTypes<TCommand, TResult>();
    }

    /// <summary>
    /// Lets each member that is up serve its replay of a state machine, although the results differ from those that it has acknowledged
    /// before. It works while no replica serves. See "A replay that differs" in docs/operations/troubleshooting.md.
    /// </summary>
    /// <returns>The ids of the members whose replicas were withheld.</returns>
    /// <exception cref="ArgumentException">This node has no such machine.</exception>
    /// <exception cref="NotAppliedException">This node takes no part.</exception>
    /// <exception cref="OutcomeUnknownException">A member has not confirmed the order. You can repeat the call.</exception>
    public Task<IReadOnlyList<string>> AcceptResultsAsync(string machine, CancellationToken ct = default) =>
        new ResultAcceptance(node, endpoint).RunAsync(machine, ct);

    IMachineCalls? ILeaseSource.Leases => leases;

    TimeProvider ILeaseSource.Clock => node.Time;

    IStateMachineClient<TCommand, TResult> IPaxos.StateMachine<TCommand, TResult>(string name) => StateMachine<TCommand, TResult>(name);

    /// <summary>The current status of this node. Reading it never waits.</summary>
    public NodeStatus Status => node.Status.Read() with { UsesTls = usesTls };

    /// <summary>True if this node's acceptors of decisions answer, or if it has no vote. Specs wait for this after a start.</summary>
    internal bool AnswersProposers => node.Board.Decisions.OpenEpoch > 0 || !Status.Groups[0].Voters.Any(voter => voter.Id == node.Self.Id);

    /// <summary>
    /// Completes, with the reason, if the other members accept no more messages from this actor system, for example because Akka.Cluster
    /// has removed it, or because the node was replaced and is to join again. Start a new actor system with the same data directory.
    /// </summary>
    /// <remarks>
    /// It also completes if quarantines in either direction have left this node without a quorum for 30 s. With
    /// <c>paxos.quarantine.exit = on</c>, the actor system then shuts down.
    /// </remarks>
    public Task<string> WhenQuarantined => node.Board.Quarantined.Task;

    /// <inheritdoc cref="StatusReport.WhyRestartIsNeeded"/>
    internal string? WhyRestartIsNeeded => node.Status.WhyRestartIsNeeded;

    /// <inheritdoc cref="StatusBoard.StartsOver"/>
    internal bool StartsOver => node.Board.StartsOver;

    /// <summary>
    /// Completes when this node serves calls (<see cref="NodeStatus.IsReady"/>), but does not wait for room on a voter's disk. The node
    /// logs at INFO what it waits for, also without this call.
    /// </summary>
    /// <exception cref="OperationCanceledException">The wait was canceled. The message says what is missing.</exception>
    /// <exception cref="NotAppliedException">The node was refused or has failed, so it will never be ready.</exception>
    public Task ReadyAsync(CancellationToken ct = default) => WaitUntilReadyAsync(() => Serving.Missing, ct);

    /// <summary>Waits like <see cref="ReadyAsync"/>, but see <see cref="NodeStatus.WithoutPendingGroups"/>.</summary>
    internal Task ReadyWithoutPendingGroupsAsync(CancellationToken ct) =>
        WaitUntilReadyAsync(() => Serving.WithoutPendingGroups().Missing, ct);

    /// <summary>Returns why an orchestrator must wait for this node, whose app makes its calls as a client, or null.</summary>
    internal string? WhyAwaited() => node.Board.Reported.StandsBy ? null : Status.WithoutPendingGroups().Missing;

    /// <summary>Waits like <see cref="ReadyWithoutPendingGroupsAsync"/>, unless the node stands by.</summary>
    internal Task ReadyOrStandingByAsync(CancellationToken ct) =>
        WaitUntilReadyAsync(() => node.Board.Reported.StandsBy ? null : Serving.WithoutPendingGroups().Missing, ct);

    /// <inheritdoc cref="VoteReport.WhyRoomIsNeeded"/>
    internal string? WhyRoomIsNeeded => node.Status.Votes.WhyRoomIsNeeded();

    // A start that waited for room would be restarted for ever, and would take a working vote away.
    private NodeStatus Serving => node.Status.Read(needsRoom: false);

    private async Task WaitUntilReadyAsync(Func<string?> whatIsMissing, CancellationToken ct)
    {
        using var timer = new PeriodicTimer(TimeSpan.FromMilliseconds(50), Settings.Time);
        while (whatIsMissing() is { } missing)
        {
            if (node.Board is { State: NodeState.Refused or NodeState.Failed, Refusal: var (reason, message) })
                throw new NotAppliedException(reason, message);
            try
            {
                await timer.WaitForNextTickAsync(ct).ConfigureAwait(false);
            }
            catch (OperationCanceledException e)
            {
                throw new OperationCanceledException($"The node is not ready. {missing}", e, ct);
            }
        }
        // A listener that is still starting is not awaited, because it may wait for the node itself.
        if (listeners.Find(listener => listener.IsFaulted) is { } failed)
            await failed.ConfigureAwait(false);
    }

    /// <summary>
    /// Copies all registers, decisions and state machines of the cluster to a stream, while the cluster goes on. The copy of each state
    /// machine has everything that was acknowledged before the call. <see cref="PaxosBackup"/> starts a new cluster from it.
    /// </summary>
    /// <param name="destination">Written to synchronously. It gets nothing if there is no quorum, or if this node lacks a group.</param>
    /// <exception cref="NotAppliedException">The node cannot reach a quorum, or lacks a group that other members serve.</exception>
    public async Task BackupAsync(Stream destination, CancellationToken ct = default)
    {
        var writer = new BackupWriter(Settings, new BackupScope(node.Board, directory.KnownGroups()), shapes);
        if (await writer.WriteAsync(lists.All(ct), destination, ct).ConfigureAwait(false) is { Count: > 0 } omitted)
            Logger.Warning("The backup lacks these groups, because they are pending or no longer hosted: {0}.", string.Join(", ", omitted));
    }

    /// <summary>
    /// Writes a backup of what this node has in memory and in its open files, after its files were deleted or replaced. It needs no quorum,
    /// so it is marked as <see cref="BackupSummary.IsPossiblyIncomplete"/>. Call it before the process ends.
    /// </summary>
    /// <param name="destination">Written to synchronously.</param>
    /// <exception cref="NotAppliedException">The node has not stopped for that reason.</exception>
    public async Task BackupLastCopyAsync(Stream destination, CancellationToken ct = default)
    {
        var last = node.Board.LastCopy
            ?? throw new NotAppliedException(
                NotAppliedReason.NotMember, "This node has not lost its files, so it makes only ordinary backups.");
        var writer = new BackupWriter(Settings, new BackupScope(node.Board, known: []), shapes);
        await writer.WriteAsync(last, destination, ct).ConfigureAwait(false);
    }

    /// <summary>Completes when all listeners have started, and throws the exception of one that cannot start.</summary>
    internal Task ListeningAsync() => Task.WhenAll(listeners);

    // The seed nodes of Akka.Cluster do not have the free port of a single node.
    private static void JoinItself(ExtendedActorSystem system) => Akka.Cluster.Cluster.Get(system).Join(system.Provider.DefaultAddress);

    /// <inheritdoc/>
    public async Task<string> DecideAsync(string name, string value, CancellationToken ct = default) =>
        await decisions.AskAsync(new Decision.Decide(name, value), ct).ConfigureAwait(false) is Decision.Decided decided
            ? decided.Value
            : throw new OutcomeUnknownException("The node sent an unexpected answer. The operation may have happened.");

    /// <inheritdoc/>
    public async Task<string?> ReadDecisionAsync(string name, CancellationToken ct = default) =>
        await decisions.AskAsync(new Decision.Read(name), ct).ConfigureAwait(false) is Decision.Decided decided ? decided.Value : null;

    /// <inheritdoc/>
    public Task<DecisionPage> ListDecisionsAsync(string prefix = "", string? after = null, int limit = 100, CancellationToken ct = default) =>
        lists.ListAsync(new NameRange(prefix, after ?? "", limit), ct);

    /// <inheritdoc/>
    public Task<string> WaitForDecisionAsync(string name, CancellationToken ct = default) => decisions.WaitAsync(name, ct);

    /// <inheritdoc/>
    public Task<Decision.Retirement> RetireDecisionsAsync(
        string prefix, string? below, bool force = false, bool dryRun = false, CancellationToken ct = default) =>
        decisions.RetireAsync(new Decision.Retire(prefix, below) { Force = force, DryRun = dryRun }, ct);
}

public sealed class PaxosExtensionProvider : ExtensionIdProvider<PaxosExtension>
{
    public override PaxosExtension CreateExtension(ExtendedActorSystem system) =>
        Platform.Of(system).Time.Detached(() => new PaxosExtension(system));
}
