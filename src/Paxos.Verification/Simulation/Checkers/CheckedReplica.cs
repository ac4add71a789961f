using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.TestKit.Protocols;

namespace Paxos.TestKit.Simulation;

internal sealed class CheckedReplica : ILogConsumer, ISnapshotSource
{
    private readonly SimulatedNode host;
    private readonly NodeId node;
    private readonly SimulatedGroup group;
    private readonly LogSimulation world;
    private readonly Replica replica;
    private readonly TwoMachines versioned;

    public CheckedReplica(SimulatedNode host, SimulatedGroup group, LogSimulation world)
    {
        this.host = host;
        this.group = group;
        this.world = world;
        node = host.Id;
        versioned = new TwoMachines(node, group, host.Release, () => Rules >= LogRules.Oldest);
        IStateMachine machines = versioned;
        if (group.Leases is { } leases)
            machines = new SideBySide(CheckedLeases.Mark, new CheckedLeases(leases), machines);
        if (group.Number == 0 && world.Service is { } service)
            machines = new SideBySide(ISimulatedService.Mark, service.CreateMachine(host), machines);
        // Every node assumes the settings that the cluster had before its upgrade.
        replica = new Replica(machines, world.Options.Sessions);
    }

    public ulong AppliedSlot => replica.AppliedSlot;

    public ulong Digest => replica.Digest;

    public ulong TimeMs => replica.TimeMs;

    public Ballot Ballot => replica.Ballot;

    public ulong DueMs => replica.DueMs;

    public bool HasUserDeadline => replica.HasUserDeadline;

    public ulong Rules => replica.Rules;

    public ReplicatedSettings Settings => replica.Settings;

    public int Version => replica.Version;

    public InForce? InForce => replica.InForce;

    public IEnumerable<Configuration> Configurations => replica.Configurations.Select(each => each.Configuration);

    public Value Query(Value question) => replica.Query(question);

    public void Apply(ulong slot, Entry entry, Effects effects)
    {
        group.Invariants.Applying(node, slot, entry, replica.AppliedSlot, replica.Digest);
        var before = effects.Count;
        var (rules, settings) = (replica.Rules, replica.Settings);
        if (entry.Kind == EntryKind.Batch)
            group.Machines.Begin(group.Invariants.ProposedMs(slot, entry), rules);
        replica.Apply(slot, entry, effects);
        if (replica.Rules > rules)
            CheckRules(slot);
        if (replica.Rules < world.Configuration.FirstRules && entry.Kind == EntryKind.Batch && Batch.Decode(entry.Value).Commands.Count > 0)
            group.Invariants.Break(LogInvariant.Validity, $"slot {slot} has commands, and the log does not use the rules of the genesis yet");
        CheckVersion();
        // Only now, because a replica that stops has not applied the slot.
        if (slot <= group.Machines.AppliedThrough)
            return;
        group.Machines.AppliedThrough = slot;
        world.Marks.Hit(rules >= LogRules.Oldest && settings != replica.Settings, LogMarks.SettingsChanged);
        if (entry.Kind == EntryKind.Batch)
            group.Machines.Applied(group.Invariants.ProposedMs(slot, entry), effects.Skip(before));
    }

    private void CheckVersion() =>
        group.Versions.Reached(node, AppliedSlot, versioned.Version, replica.InForce?.Configuration ?? world.Configuration);

    // An older version would ignore the entry, and its state would diverge.
    private void CheckRules(ulong slot)
    {
        world.Marks.Hit(LogMarks.RulesUsed);
        if (host.Rules < replica.Rules && group.Invariants.Newest.Names(host.Self))
            group.Invariants.Break(LogInvariant.Prefix, $"{node} is a member and does not support rules {replica.Rules}, which the log uses from {slot} on");
    }

    public ISnapshotView Freeze()
    {
        var snapshot = new MemoryStream();
        replica.Freeze().Write(snapshot);
        var frozen = snapshot.ToArray();
        // A service may write the same state in another order.
        if (group.Number > 0 || world.Service is null)
            group.Machines.Frozen(node.ToString(), AppliedSlot, frozen);
        return new Frozen(frozen);
    }

    public void Restore(Stream snapshot)
    {
        replica.Restore(snapshot);
        group.Invariants.CheckState(node, AppliedSlot, Digest);
        CheckVersion();
    }

    private sealed class Frozen(byte[] bytes) : ISnapshotView
    {
        public void Write(Stream snapshot) => snapshot.Write(bytes);
    }
}
