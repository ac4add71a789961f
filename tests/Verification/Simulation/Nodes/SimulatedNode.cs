using System.Collections.Immutable;
using Paxos.Protocol;
using Paxos.Protocol.Groups;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.Simulation;

internal sealed class SimulatedNode
{
    private readonly LogSimulation world;
    private readonly Effects heard = new();
    private readonly Queue<Action> held = [];
    private NodeGroups? groups;
    private FailureDetector? detector;
    private long clockUs;
    private int life;
    private long pausedUntilUs;

    /// <param name="joins">True if the node waits until the members add it.</param>
    /// <param name="hasAcceptor">False: the node has no acceptor until it gets a vote.</param>
    public SimulatedNode(Member self, Configuration settings, bool joins, bool hasAcceptor, LogSimulation world)
    {
        Self = self;
        this.world = world;
        Release = new Release(world.Options.Sessions);
        Disk = new SimulatedDisk(this, world);
        Membership = new SimulatedFormation(this, settings, joins, world);
        Logs = [.. world.Groups.Select(group => new SimulatedLog(this, group, hasAcceptor, world))];
    }

    public Member Self { get; }

    public NodeId Id => Self.Id;

    public SimulatedFormation Membership { get; }

    public SimulatedDisk Disk { get; }

    public SimulatedMembers? Members { get; private set; }

    public uint OpenEpochOf(Member member) => member == Self ? Decisions!.OpenEpoch : Membership.OpenEpochOf(member);

    public ImmutableArray<SimulatedLog> Logs { get; }

    public SimulatedLog Log => Logs[0];

    // Null if the process is down or takes no part.
    public SimulatedClient? Front => Log.Front;

    public IEnumerable<SimulatedRole> Roles
    {
        get
        {
            foreach (var log in Logs)
            {
                foreach (var role in log.Roles)
                    yield return role;
            }
            if (Decisions is null)
                yield break;
            foreach (var role in Decisions.Roles)
                yield return role;
        }
    }

    // Null until the node takes part.
    public SimulatedDecisions? Decisions { get; private set; }

    /// <summary>The speed of the node's clock. It is never above 1, because sessions and keys would then expire too early.</summary>
    public double ClockRate { get; private set; } = 1;

    public Release Release { get; private set; }

    public bool IsUp => detector is not null;

    /// <summary>True if the node never runs again.</summary>
    public bool IsGone { get; private set; }

    /// <summary>True if the disk is an old copy. The node has forgotten promises, so it is lost as a member.</summary>
    public bool IsOldCopy { get; private set; }

    public bool IsLost => IsGone || IsOldCopy;

    public bool IsPaused => world.Schedule.NowUs < pausedUntilUs;

    public NodeId Leader => Log.Leader;

    public bool Leads => Leader == Id;

    public CheckedReplica? Replica => Log.Replica;

    public Connectivity Connectivity => world.Options.RoundTripMs is > 0 and var ms
        ? detector!.View with { Distant = detector.View.Heard.Keys.ToImmutableDictionary(peer => peer, _ => ms) }
        : detector!.View;

    /// <summary>The wall clock is wrong on purpose, because no deadline of the log may depend on it.</summary>
    public Now Now => new(
        (ulong)(clockUs + world.Schedule.NowUs * ClockRate) / 1000,
        (ulong)(1_000_000_000_000 + world.Random.NextInt64(-500_000_000, 500_000_000)));

    /// <summary>Runs an action at this time, or after the current pause.</summary>
    public void At(long us, Action what) => world.Schedule.At(us, () =>
    {
        if (IsPaused || held.Count > 0)
            held.Enqueue(what);
        else
            what();
    });

    public void Pause(long us)
    {
        pausedUntilUs = Math.Max(pausedUntilUs, world.Schedule.NowUs + us);
        world.Schedule.At(pausedUntilUs, RunHeld);
    }

    public void Resume()
    {
        pausedUntilUs = 0;
        RunHeld();
    }

    public void Start()
    {
        if (IsUp || IsGone)
            return;
        life++;
        Gate = new();
        clockUs = world.Random.Next(1_000_000_000);
        ClockRate = 1 - world.Random.NextDouble() * world.Options.ClockDrift;
        Release = Release.Draw(world);
        foreach (var group in world.Groups)
            group.Versions.Offered(Id, Release.NewestVersion);
        var machines = world.Groups.Select(group => new MachineVersion(group.Id, Release.NewestVersion));
        detector = new FailureDetector(Id, world.NextId(), patience: 3, LogRules.Newest, [.. machines]);
        Membership.Start();
        BeginRound(life);
    }

    public void Start(SimulatedRole role)
    {
        if (role.IsUp || Front is null)
            return;
        if (Decisions!.Owns(role))
            Decisions.Start(role);
        else if (role.Log!.Roles.Contains(role))
            role.Log.Start(role);
    }

    public bool HasDamage => Logs.Any(log => log.HasDamage);

    public void Crash(SimulatedRole role, int mayKeep = int.MaxValue)
    {
        role.Crash(mayKeep);
        role.Log?.Crashed(role);
        Decisions?.Crashed(role);
    }

    public void Crash()
    {
        foreach (var role in Roles)
            Crash(role);
        Membership.Crash();
        world.Administrator.Forgotten(this);
        (detector, groups, Members) = (null, null, null);
        foreach (var log in Logs)
            log.Crash();
        life++;
        Gate = new();
        Resume();
        if (world.Options.EndsAreSeen)
            ShowEnd();
    }

    // The other nodes hear at different times that this process has ended, perhaps after its restart. Some reports name a wrong node.
    private void ShowEnd()
    {
        foreach (var other in world.Nodes)
        {
            var ended = world.Random.Next(16) == 0 ? world.Nodes[world.Random.Next(world.Nodes.Count)] : this;
            other.At(world.Schedule.NowUs + world.Random.Next(50_000), () => other.SeeEnd(ended));
        }
    }

    private void SeeEnd(SimulatedNode ended) => Hear(_ =>
    {
        if (detector?.OnEnded(ended.Id) != true)
            return false;
        world.Marks.Hit(ended.IsUp ? Storm.EndSeenWrongly : Storm.EndSeen);
        return true;
    });

    public void DamageSnapshot()
    {
        if (Log.DamageSnapshot())
            world.Trace($"fault: the newest snapshot of {Id} is damaged");
    }

    public DiskCopy CopyDisk()
    {
        var written = Disk.Written;
        var putBack = Membership.Copy();
        foreach (var log in Logs)
            putBack += log.Copy();
        if (Decisions is not null)
            putBack += Decisions.Acceptors.Journal.Copy() + Decisions.Proposers.Journal.Copy() + Decisions.Store.Copy();
        return new DiskCopy(written, () =>
        {
            Decisions?.Acceptors.Journal.Clear();
            Decisions?.Proposers.Journal.Clear();
            Decisions?.Store.Clear();
            putBack();
            Disk.Written = written;
        });
    }

    public void StartFrom(DiskCopy copy)
    {
        Crash();
        copy.PutBack();
        IsOldCopy = true;
        Start();
    }

    public void Retire()
    {
        IsGone = true;
        Crash();
    }

    /// <summary>Returns the member that this role means by a name. The leading role and the decisions know their own members.</summary>
    public Member? Find(NodeId node, SimulatedRole? role)
    {
        if (role is not null && Decisions?.Owns(role) == true)
            return Decisions.Find(node);
        var log = role?.Log ?? Log;
        return role == log.Leading && log.Find is { } find ? find(node) : Membership.Find(node, log.Replica?.InForce?.Configuration);
    }

    public void Refuse(string reason)
    {
        world.Trace($"{Id} refuses: {reason}");
        if (!IsOldCopy && (world.Invariants.Newest.Names(Self) || !reason.Contains("was removed", StringComparison.Ordinal)))
            world.Invariants.Break(LogInvariant.RefusesRightly, $"{Id} has its own disk and was not removed, and refuses: {reason}");
        if (!IsOldCopy && world.Groups.FirstOrDefault(group => group.Invariants.Newest.Voters.Contains(Self)) is { } needs)
            world.Invariants.Break(LogInvariant.RefusesRightly, $"{Id} refuses, and {needs.Id} still counts its vote: {reason}");
        world.Marks.Hit(IsOldCopy ? LogMarks.OldCopyRefused : LogMarks.Retired);
        Retire();
    }

    public void Again(Action what)
    {
        var began = life;
        At(world.Schedule.NowUs + world.Random.Next(1_000, 200_000), () =>
        {
            if (life == began)
                what();
        });
    }

    /// <summary>Changes at each start and crash, so that a new process gets no old messages.</summary>
    public int Life => life;

    /// <summary>Admits the votes on decisions. Each process of the node has its own.</summary>
    public Protocol.SingleDecree.VoteGate Gate { get; private set; } = new();

    public bool Listens(Member sender, Message message)
    {
        var isAdmitted = IsUp && Membership.Listens(sender);
        return IsOfDecisions(message) ? Decisions?.Listens(sender, message, isAdmitted) == true : isAdmitted;
    }

    public void Deliver(NodeId from, Message message, SimulatedGroup group)
    {
        if (Front is null)
            return;
        if (IsOfDecisions(message))
            Decisions!.On(from, message);
        else if (message is Ping or Pong)
            Hear(yields => detector!.On(from, message, yields));
        else if (group.Number == 0 && message is Refused refused && (world.Administrator.Takes(refused) || Members?.OnRefused(refused) == true))
            return;
        else
            Logs[group.Number].Deliver(from, message);
    }

    public void OnApplied(SimulatedLog log, Configuration applied, IReadOnlyList<Configuration> inLog)
    {
        Act(effects => groups!.OnApplied(log.Group.Id, applied, inLog, effects));
        if (log != Log)
            return;
        Members?.OnApplied(applied);
        if (Replica is not null)
            Decisions?.Move(Replica.Configurations);
    }

    private void Act(Action<Effects> act)
    {
        var (effects, began) = (new Effects(), life);
        act(effects);
        // A node that learns of its removal exits in the middle.
        foreach (var effect in effects.TakeWhile(_ => life == began))
        {
            if (effect is GroupStart start)
                LogOf(start.Group).Open(start);
            else if (effect is FollowMembers follow)
                LogOf(follow.Group).Life!.Follow(follow.Configurations);
            else if (effect is VoteNeeded needed)
                LogOf(needed.Group).Life!.BecomeVoter();
            else if (effect is InForceChanged)
                Membership.Adopt();
        }
    }

    private SimulatedLog LogOf(GroupId group) => Logs.First(log => log.Group.Id == group);

    public IReadOnlyList<Configuration> InForce => groups?.InForce ?? [];

    public SimulatedRole? ReceiverOf(NodeId from, Message message, SimulatedGroup group) =>
        IsOfDecisions(message) ? Decisions?.ReceiverOf(message) : Logs[group.Number].ReceiverOf(from, message);

    private static bool IsOfDecisions(Message message) => message is OfInstance or Protocol.SingleDecree.EpochMessage;

    private void RunHeld()
    {
        while (!IsPaused && held.TryDequeue(out var what))
            what();
    }

    /// <summary>Lets the node take part as far as its membership allows. Later calls update its peers and its groups.</summary>
    public void TakePart()
    {
        if (Membership.First is null || (Front is null && !Membership.IsOpen))
            return;
        detector!.SetPeers(Membership.Peers);
        // Every simulated group exists from the start, so none needs the roster.
        groups ??= new NodeGroups(Self, Membership.First, [.. world.Groups.Select(group => group.Id)], isInRoster: _ => false);
        var isOpen = Front is not null;
        Act(effects => groups.OnMembership(Membership.Current!, Membership.Newest!, effects));
        if (isOpen)
            return;
        Act(effects => groups.OnRoster(GroupRoster.Empty, [], effects));
        Members = new SimulatedMembers(this, world);
        Decisions ??= new SimulatedDecisions(this, Membership.First, world);
        Decisions.Begin();
        foreach (var role in Roles)
            Start(role);
    }

    private void BeginRound(int began)
    {
        if (life != began)
            return;
        Membership.OnRound();
        if (Front is not null)
            Hear(detector!.OnRound);
        Members?.OnRound();
        if (Front is not null)
        {
            Decisions!.OnRound();
            detector!.LacksDecisions = Decisions.Store.Lags;
        }
        var everyUs = (long)world.Options.HeartbeatEvery.TotalMicroseconds;
        At(world.Schedule.NowUs + everyUs + world.Random.NextInt64(everyUs / 10), () => BeginRound(began));
    }

    private void Hear(Func<Effects, bool> act)
    {
        heard.Clear();
        var changed = act(heard);
        foreach (var effect in heard)
        {
            if (effect is Effect.Send send)
                world.Send(this, send.To, send.Message);
        }
        if (!changed)
            return;
        foreach (var log in Logs)
            log.Hear(Connectivity);
    }
}
