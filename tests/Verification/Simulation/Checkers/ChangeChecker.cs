using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.Simulation;

/// <summary>
/// Checks that a quorum of voters holds everything acknowledged, both before a change of the members is proposed and when it is reported as
/// done. The check reads the journals.
/// </summary>
internal sealed class ChangeChecker
{
    private readonly LogInvariants invariants;
    private readonly Dictionary<Entry, ulong> acknowledged = [];

    // For each epoch, the last slot that was chosen before its successor was first proposed. With Raft, a configuration counts as soon as
    // it is written, so its voters commit the later slots. A late answer about the earlier change says nothing about those.
    private readonly Dictionary<uint, ulong> chosenBeforeNext = [];

    public ChangeChecker(LogInvariants invariants)
    {
        this.invariants = invariants;
        invariants.Proposing = Proposing;
    }

    /// <summary>Called when a leader proposes a configuration for the first time.</summary>
    public Action<Configuration>? Proposed { get; set; }

    /// <summary>The newest epoch that a node has reported as settled.</summary>
    public uint Settled { get; private set; } = Configuration.FirstEpoch;

    public void Asked(Configuration next) => acknowledged.TryAdd(Entry.Of(next), invariants.LearnedThrough);

    private void Proposing(Entry entry, ulong chosenThrough)
    {
        if (entry.Kind != EntryKind.Configuration)
            return;
        var (before, slot) = invariants.InForceAt(chosenThrough + 1);
        var next = Configuration.Decode(entry.Value);
        // The leader may promote a learner before anybody asks, and a deposed leader may not know everything that was acknowledged.
        var isPromotion = before.Joining.Any(node => before.Promote(node).Equals(next));
        var through = isPromotion ? slot : Math.Min(acknowledged.GetValueOrDefault(entry, slot), chosenThrough);
        Check(before, slot, $"when {next} was proposed");
        Check(next, through, "when it was proposed");
        chosenBeforeNext.TryAdd(next.Epoch - 1, chosenThrough);
        Proposed?.Invoke(next);
    }

    public void Done(Configuration configuration)
    {
        Settled = Math.Max(Settled, configuration.Epoch);
        CheckDone(configuration);
    }

    public void CheckDone(Configuration configuration)
    {
        var through = Math.Min(invariants.LearnedThrough, chosenBeforeNext.GetValueOrDefault(configuration.Epoch, ulong.MaxValue));
        if (configuration.Epoch > invariants.Newest.Epoch)
            invariants.Break(LogInvariant.AcknowledgedIsDurable, $"the change to {configuration} was reported as done before it was chosen");
        else if (configuration.Epoch == invariants.Newest.Epoch)
            Check(configuration, through, "when the change to it was reported as done");
    }

    public bool HoldsAll(Member member)
    {
        for (var slot = 1UL; slot <= invariants.LearnedThrough; slot++)
        {
            if (!invariants.HasOnDisk(member, slot))
                return false;
        }
        return true;
    }

    private void Check(Configuration configuration, ulong through, string when)
    {
        for (var slot = 1UL; slot <= through; slot++)
        {
            var count = configuration.Voters.Count(voter => invariants.HasOnDisk(voter, slot));
            if (count >= configuration.Rule.Phase2)
                continue;
            invariants.Break(
                LogInvariant.AcknowledgedIsDurable, $"slot {slot} was acknowledged, and {count} voters of {configuration} held it {when}");
            return;
        }
    }
}
