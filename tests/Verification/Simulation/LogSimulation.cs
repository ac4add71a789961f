using System.Collections.Immutable;
using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;
using Paxos.Scenarios.Invariants;
using Paxos.Scenarios.Virtual;

namespace Paxos.Verification.Simulation;

/// <summary>
/// Simulates a cluster on one thread in virtual time. The roles are the real ones. A seed determines all faults of network, disks and
/// processes. The invariants are checked after every step.
/// </summary>
internal sealed class LogSimulation
{
    private readonly SimulatedNetwork network;
    private readonly List<string> trace = [];
    private readonly Dictionary<(SimulatedRole From, SimulatedRole? To), long> localUs = [];
    private readonly int seed;

    // Higher than all ids that a client creates itself.
    private ulong id = 1UL << 32;

    private LogSimulation(int seed, SimulationOptions options, Func<LogSimulation, ISimulatedService>? createService)
    {
        this.seed = seed;
        Options = options;
        var tested = TestedProtocol.Find(options.Protocol)
            ?? throw new ArgumentException($"'{options.Protocol}' is not a protocol. Use one of these: {TestedProtocol.Names}", nameof(options));
        Tested = tested;
        Protocol = tested.Bounded;
        Faults = options.Faults ?? StormPlan.Draw(options, seed);
        Random = new Random(seed);
        network = new SimulatedNetwork(options, Random);
        Configuration = options.Genesis;
        Groups = [.. Enumerable.Range(0, options.Groups).Select(number => new SimulatedGroup(number, Configuration, Schedule, options, tested, Marks))];
        Decisions = new DecisionChecker(Invariants, Configuration, Marks);
        History = new RegisterHistory(Invariants, Schedule);
        KeySets = new KeySetHistory(timeoutMs: 400, isExact: true, rare => Marks.Hit(rare));
        Administrator = new Administrator(this);
        if (tested.UsesProposedMembers)
            Changes.Proposed = Administrator.Proposed;
        LongFaults = new LongFaults(this);
        Service = createService?.Invoke(this);
        Nodes =
        [
            .. Administrator.Members(Configuration)
                .Select(node => new SimulatedNode(node, Configuration, joins: false, Configuration.Voters.Contains(node), this)),
        ];
    }

    /// <summary>The rare events that a campaign should contain. <see cref="SimulationResult.Sometimes"/> counts them.</summary>
    public static IReadOnlyList<string> RareThings { get; } = RareThingsOf(TestedProtocol.Default);

    internal static IReadOnlyList<string> RareThingsOf(TestedProtocol tested) =>
    [
        .. LogMarks.All.Where(mark => tested.HasLateEntries || mark != LogMarks.TooLate),
        .. tested.RareEvents, .. DecisionMarks.All, .. Storm.KindsFor(tested.Protocol), .. LeaseMarks.All, .. StoreMarks.All,
        .. OldDataMarks.All,
    ];

    internal SimulationOptions Options { get; }

    internal TestedProtocol Tested { get; }

    internal ILogProtocol Protocol { get; }

    internal IReadOnlyList<PlannedFault> Faults { get; }

    internal Random Random { get; }

    internal Schedule Schedule { get; } = new();

    internal Configuration Configuration { get; }

    internal ImmutableArray<SimulatedGroup> Groups { get; }

    internal LogInvariants Invariants => Groups[0].Invariants;

    internal ChangeChecker Changes => Groups[0].Changes;

    internal Marks Marks { get; } = new();

    internal DecisionChecker Decisions { get; }

    internal BankChecker Bank => Groups[0].Bank;

    // Null: the cluster is founded in this run.
    internal OldLog? OldLog { get; private set; }

    // Null: the cluster has had a store since its founding.
    internal OldDecisions? OldDecisions { get; private set; }

    internal RegisterHistory History { get; }

    internal KeySetHistory KeySets { get; }

    internal Administrator Administrator { get; }

    internal LongFaults LongFaults { get; }

    // All nodes, including those that never run again.
    internal List<SimulatedNode> Nodes { get; }

    internal List<SimulatedOwner> Owners { get; } = [];

    // Null: the cluster has no other clients than those of the simulator.
    internal ISimulatedService? Service { get; }

    // True after the last fault.
    internal bool IsCalm { get; private set; }

    internal SimulatedNetwork Network => network;

    /// <summary>Runs a storm of faults, and then a calm time in which the cluster must recover.</summary>
    public static SimulationResult Run(int seed, SimulationOptions? options = null) =>
        Run(seed, options ?? SimulationOptions.Draw(seed), createService: null);

    internal static SimulationResult Run(int seed, SimulationOptions options, Func<LogSimulation, ISimulatedService>? createService)
    {
        var simulation = new LogSimulation(seed, options, createService);
        simulation.Run();
        return new SimulationResult(
            seed,
            simulation.Broken,
            simulation.Marks.Counts,
            simulation.Invariants.ChosenThrough,
            simulation.Schedule.Steps,
            [.. simulation.Faults.Where(fault => fault.AtUs <= simulation.Schedule.NowUs)],
            simulation.trace);
    }

    internal ulong NextId() => ++id;

    private BrokenLogInvariant? Broken
    {
        get
        {
            foreach (var group in Groups.AsSpan())
            {
                if (group.Invariants.Broken is { } broken)
                    return group.Number == 0 ? broken : broken with { What = $"{group.Id}: {broken.What}" };
            }
            return null;
        }
    }

    internal void Trace(FormattableString line)
    {
        if (Options.IsTraced)
            trace.Add(FormattableString.Invariant($"{Schedule.NowUs / 1000.0,10:0.000} {FormattableString.Invariant(line)}"));
    }

    internal void Durable(SimulatedRole role, Event @event)
    {
        if (@event is Paxos.Protocol.SingleDecree.InstanceChanged changed)
            Decisions.Durable(role.Member.Id, changed.Name, changed.Change);
        else
            role.Group.Invariants.Durable(role.Member, @event);
    }

    internal void Send(SimulatedRole from, NodeId to, Message message)
    {
        if (from.Node.IsOldCopy)
        {
            // Messages from a node with an old copy of its disk are not checked. If they do harm, the invariants of other nodes break.
        }
        else if (message is OfInstance sent)
        {
            Decisions.Sent(from.Node.Id, sent);
            if (sent.Message is Paxos.Protocol.SingleDecree.Promise promise && from == from.Node.Decisions!.Store.Acceptor)
                from.Node.Decisions.Store.CheckDurable(sent.Name, promise);
        }
        else
        {
            Marks.Hit(from.Group.Number == 0 && message is Entries && to != from.Place.Node, LogMarks.Fetched);
            Marks.Hit(message is Entries { Burst.IsFirst: true }, MultiPaxosWitness.Burst);
            from.Group.Invariants.Sent(from.Place, from.Member, from.Life, to, message);
        }
        var node = from.Node;
        if (to == node.Id)
        {
            // Inside a node, messages are never lost and stay in order.
            var at = Schedule.NowUs + (Random.Next(20) == 0 ? Random.Next(3_000) : Random.Next(20));
            var taker = (from, node.ReceiverOf(to, message, from.Group));
            at = localUs[taker] = Math.Max(at, localUs.GetValueOrDefault(taker));
            node.At(at, () => node.Deliver(to, message, from.Group));
        }
        else if (node.Find(to, from) is { } target)
        {
            Send(node, target, message, from.Group);
        }
    }

    /// <param name="group">Null: the first group.</param>
    internal void Send(SimulatedNode from, NodeId to, Message message, SimulatedGroup? group = null)
    {
        var its = group ?? Groups[0];
        if (from.Id == to)
            from.At(Schedule.NowUs + Random.Next(20), () => from.Deliver(to, message, its));
        else if (from.Find(to, role: null) is { } target)
            Send(from, target, message, its);
    }

    /// <summary>Sends a Hello, whatever the receiver's incarnation. Only its current process can receive the message.</summary>
    internal void Say(SimulatedNode from, NodeId to, Hello hello)
    {
        if (Find(to) is not { IsUp: true } node || node == from)
            return;
        var (life, openEpoch) = (node.Life, from.Membership.OpenEpochFor(to, from.Decisions?.OpenEpoch ?? 0));
        foreach (var delay in network.Arrivals(from.Id, to, mayBeDoubled: true))
        {
            node.At(Schedule.NowUs + delay, () =>
            {
                if (node.Life == life && !network.IsCut(from.Id, to))
                    node.Membership.On(from.Self, hello, openEpoch);
            });
        }
    }

    internal SimulatedNode? Find(NodeId id) => Nodes.FindLast(node => node.Id == id);

    private void Send(SimulatedNode from, Member to, Message message, SimulatedGroup group)
    {
        if (Find(to.Id) is not { } node)
            return;
        // A sender uses a new id for each retry of a request, so requests are never duplicated.
        var mayBeDoubled = message is not (Submit or ConfirmRead or Reconfigure or Refused);
        foreach (var delay in network.Arrivals(from.Id, node.Id, mayBeDoubled))
            node.At(Schedule.NowUs + delay, () => Arrive(from, to, node, message, group));
    }

    // A cut link also loses the messages on their way.
    private void Arrive(SimulatedNode from, Member to, SimulatedNode node, Message message, SimulatedGroup group)
    {
        if (!network.IsCut(from.Id, node.Id) && node.Self == to && node.Listens(from.Self, message) && node.Logs[group.Number].Counts(from.Self, message))
            node.Deliver(from.Id, message, group);
    }

    private void Inherit(OldDataOptions old)
    {
        Nodes.ForEach(node => node.Membership.Inherit());
        OldLog = new OldLog(old, this);
        OldLog.Write();
        OldDecisions = Configuration.HasStore ? null : new OldDecisions(this);
        OldDecisions?.Write();
    }

    private void Run()
    {
        if (Options.OldData is { } old)
            Inherit(old);
        foreach (var node in Nodes)
            node.Start();
        var storm = new Storm(this);
        storm.Begin();
        for (var number = 0; number < Options.Callers; number++)
            new SimulatedApp(number, this).Begin();
        for (var number = 0; number < Options.Deciders; number++)
            new Decider(number, this).Begin();
        for (var number = 0; number < Options.KeySetCallers; number++)
            new KeySetCaller(this).Begin();
        if (Options.KeySetCallers > 0)
            new SessionOwner(this).Begin();
        foreach (var group in Groups.Skip(1))
            new SideWriter(group, this).Begin();
        for (var number = 1; number <= Options.LeaseOwners; number++)
            Owners.Add(new SimulatedOwner(number, Groups[0].Leases!, this));
        Owners.ForEach(owner => owner.Begin());
        if (Options.LeaseOwners > 0)
            new LeaseAdmin(Groups[0].Leases!, this).Begin();
        Service?.Begin();
        var endUs = (long)Options.Storm.TotalMicroseconds;
        if (!RunUntil(endUs, () => false))
            return;
        storm.End();
        IsCalm = true;
        Trace($"calm");
        new Calm(this).Run();
    }

    internal bool RunUntil(long us, Func<bool> isDone)
    {
        while (!isDone() && Step(us))
        {
            if (Broken is null)
                continue;
            Trace($"{Broken}");
            return false;
        }
        return true;
    }

    private bool Step(long us)
    {
        try
        {
            return Schedule.Step(us);
        }
        catch (InvariantException e)
        {
            Invariants.Break(Enum.Parse<LogInvariant>(e.Invariant), e.Message);
            return true;
        }
    }

    public override string ToString() => $"seed {seed} at {Schedule.NowUs / 1000} ms";
}
