using Paxos.Protocol;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.Simulation;

/// <summary>
/// Checks the versions of a group's state machine: each comes into force only after all members have offered it, and all replicas use the
/// same one after each slot.
/// </summary>
internal sealed class VersionChecker(LogInvariants invariants, Marks marks)
{
    private readonly Dictionary<NodeId, int> highestOffered = [];

    // The first slot of each version, from version 1 on.
    private readonly List<ulong> firstSlots = [];
    private ulong checkedThrough;

    public int InForce => firstSlots.Count;

    public void Offered(NodeId node, int version) => highestOffered[node] = Math.Max(version, highestOffered.GetValueOrDefault(node));

    /// <summary>A state machine has this version after an entry or a snapshot.</summary>
    public void Reached(NodeId node, ulong slot, int version, Configuration members)
    {
        while (slot > checkedThrough && version > InForce)
        {
            firstSlots.Add(slot);
            marks.Hit(LogMarks.VersionUsed);
            foreach (var member in members.Everyone.Where(member => highestOffered.GetValueOrDefault(member) < InForce))
                invariants.Break(LogInvariant.Validity, $"version {InForce} is in force from slot {slot} on, and {member} never had it");
        }
        checkedThrough = Math.Max(checkedThrough, slot);
        var expected = firstSlots.FindLastIndex(first => first <= slot) + 1;
        if (version != expected)
            invariants.Break(LogInvariant.Prefix, $"{node} has version {version} after slot {slot}, and others have version {expected}");
    }

    /// <summary>A state machine is told to go from one version to another.</summary>
    public void Migrating(NodeId node, int from, int to, Release release)
    {
        if (to != from + 1 || to > release.NewestVersion)
            invariants.Break(LogInvariant.Prefix, $"{node} goes from version {from} to {to}, with code for {release.NewestVersion}");
    }
}
