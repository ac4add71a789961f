using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.Campaign;

/// <summary>What clients were told about calls that each leave one numbered mark in the cluster.</summary>
/// <param name="what">The name of such a call, for messages.</param>
internal sealed class Receipts(World world, string what)
{
    private readonly List<(Outcome Outcome, TimeSpan At)> calls = [];

    /// <summary>Returns the number of a new call.</summary>
    public int Begin()
    {
        calls.Add((Outcome.Unknown, default));
        return calls.Count - 1;
    }

    public void End(int number, Outcome outcome) => calls[number] = (outcome, world.Now);

    public bool IsAcknowledged(int number) => calls[number].Outcome == Outcome.Answered;

    /// <summary>The cluster may have lost what it acknowledged from this time on.</summary>
    public void Forget(TimeSpan since)
    {
        foreach (var number in Enumerable.Range(0, calls.Count).Where(number => IsAcknowledged(number) && calls[number].At >= since))
            End(number, Outcome.Unknown);
    }

    /// <param name="found">The numbers of all marks.</param>
    /// <param name="readAt">When the reading of the marks began.</param>
    public void Check(IEnumerable<int> found, TimeSpan readAt, string node)
    {
        var times = found.CountBy(number => number).ToDictionary();
        foreach (var (number, (outcome, at)) in calls.Index())
        {
            var count = times.GetValueOrDefault(number);
            world.Require(count <= 1, LogInvariant.ExactlyOnce, () => $"{what} {number} was applied {count} times at {node}.");
            world.Require(
                count > 0 || outcome != Outcome.Answered || at >= readAt,
                LogInvariant.AcknowledgedIsDurable,
                () => $"{what} {number} was acknowledged at {at.TotalSeconds:0.0000} s, but {node} does not have it.");
            world.Require(
                count == 0 || outcome != Outcome.Refused,
                LogInvariant.RefusedIsNotProposed,
                () => $"{what} {number} was reported as not applied at {at.TotalSeconds:0.0000} s, but {node} has it.");
            world.Count(Rare.UnknownApplied, count > 0 && outcome == Outcome.Unknown && world.Era == 0);
        }
    }
}
