using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.Simulation;

internal sealed class CheckedReplica : ILogConsumer, ISnapshotSource
{
    private readonly NodeId node;
    private readonly SimulatedGroup group;
    private readonly LogSimulation world;
    private readonly Replica replica;
    private readonly TwoMachines versioned;

    public CheckedReplica(SimulatedNode host, SimulatedGroup group, LogSimulation world)
    {
        this.group = group;
        this.world = world;
        node = host.Id;
        versioned = new TwoMachines(node, group, host.Release);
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

    private OldLog? OldLog => group.Number == 0 ? world.OldLog : null;

    public Value Query(Value question) => replica.Query(question);

    public void Apply(ulong slot, Entry entry, Effects effects)
    {
        group.Invariants.Applying(node, slot, entry, replica.AppliedSlot, replica.Digest);
        var before = effects.Count;
        var (rules, settings) = (replica.Rules, replica.Settings);
        if (entry.Kind == EntryKind.Batch)
            group.Machines.Begin(group.Invariants.ProposedMs(slot, entry));
        replica.Apply(slot, entry, effects);
        CheckRules(slot, entry);
        CheckVersion();
        // Only now, because a replica that stops has not applied the slot.
        if (slot <= group.Machines.AppliedThrough)
            return;
        group.Machines.AppliedThrough = slot;
        OldLog?.Applied(slot, entry);
        world.Marks.Hit(replica.Rules > rules, LogMarks.RulesUsed);
        world.Marks.Hit(rules == replica.Rules && settings != replica.Settings, LogMarks.SettingsChanged);
        if (entry.Kind == EntryKind.Batch)
            group.Machines.Applied(group.Invariants.ProposedMs(slot, entry), effects.Skip(before));
    }

    private void CheckVersion() =>
        group.Versions.Reached(node, AppliedSlot, versioned.Version, replica.InForce?.Configuration ?? world.Configuration);

    private void CheckRules(ulong slot, Entry entry)
    {
        if (Rules >= LogRules.Oldest || entry.Kind != EntryKind.Batch || OldLog?.Has(slot, entry) == true)
            return;
        if (Batch.Decode(entry.Value).Commands.Count > 0)
            group.Invariants.Break(LogInvariant.Validity, $"slot {slot} has new commands, and the log still uses rules {Rules}");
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
