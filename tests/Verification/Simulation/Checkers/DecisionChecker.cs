using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.Simulation;

/// <summary>Checks every decision with the invariants of the exhaustive check.</summary>
internal sealed class DecisionChecker(LogInvariants invariants, Configuration first, Marks marks)
{
    private readonly Dictionary<string, DecreeInvariants> instances = new(StringComparer.Ordinal);
    private readonly HashSet<string> decided = new(StringComparer.Ordinal);

    // The values in Accepts, and the values that a caller was told were never proposed.
    private readonly HashSet<(string Name, Value Value)> proposed = [];
    private readonly HashSet<(string Name, Value Value)> refused = [];

    private readonly List<Configuration> epochs = [first];

    // The ranges that some app has sent, and those that a quorum has stored.
    private RetiredRanges retiring, retired;

    public List<string> Names { get; } = [];

    public void Proposed(string name, Value value) => Look(name, instance => instance.Proposed(value));

    public void Issued(NodeId node, string name, Ballot ballot) => Look(name, instance => instance.Issued(node, ballot));

    public void Sent(NodeId from, OfInstance sent)
    {
        if (sent.Message is Accept { Value: var value } && proposed.Add((sent.Name, value)))
            CheckRefused(sent.Name, value);
        Look(sent.Name, instance => instance.Sent(from, sent.Message));
    }

    public void Durable(NodeId node, string name, Event written) => Look(name, instance => instance.Durable(node, written));

    public bool IsChosen(string name) => Find(name).IsChosen;

    public bool IsRetired(string name) => retired.Covers(name);

    public void Retiring(RetiredRange range) => retiring = retiring.With(range);

    public void Retired(RetiredRange range)
    {
        marks.Hit(StoreMarks.RangeStored);
        retired = retired.With(range);
    }

    /// <summary>Checks a call that began after its name was retired. A node that lacks the range may still tell it the old value.</summary>
    public void ToldAfterRetirement(NodeId node, string name, Value? wish, Answer answer)
    {
        if (answer is Answer.Undecided || (wish is { } value && proposed.Contains((name, value))))
            invariants.Break(LogInvariant.Linearizable, $"{name} was retired before a call at {node} began, but the call found it open");
    }

    /// <summary>Checks that a voter would report each value that was chosen before the epoch that it has opened.</summary>
    public void Opened(NodeId node, uint epoch, Func<string, Message?> answerToQuery)
    {
        foreach (var name in Names)
        {
            if (Find(name).Decision is not { } chosen || Epoch.Of(chosen.Ballot) >= epoch)
                continue;
            if (answerToQuery(name) is Report report && (report.Accepted?.Ballot ?? Ballot.None) < chosen.Ballot)
                invariants.Break(LogInvariant.ChosenStaysChosen, $"{name}: {node} votes in epoch {epoch}, and lacks the chosen {chosen}");
        }
    }

    public void Told(NodeId node, string name, Value? wish, bool wasChosen, Answer answer)
    {
        switch (answer)
        {
            case Answer.Decided { Value: var value }:
                marks.Hit(decided.Add(name), DecisionMarks.Decided);
                marks.Hit(wish is not null && wish != value, DecisionMarks.Theirs);
                Look(name, instance => instance.ToldChosen(node, value));
                break;
            case Answer.Undecided:
                marks.Hit(DecisionMarks.Undecided);
                if (wasChosen)
                    invariants.Break(LogInvariant.Linearizable, $"a reader at {node} was told that {name} is undecided; it had been chosen before the read began");
                break;
            case Answer.Retired:
                marks.Hit(StoreMarks.CallRetired);
                if (!retiring.Covers(name))
                    invariants.Break(LogInvariant.Validity, $"a caller at {node} was told that {name} is retired, but no range covers it");
                break;
            case Answer.Failed { Outcome: CallOutcome.NotProposed } when wish is { } value:
                marks.Hit(DecisionMarks.NotApplied);
                refused.Add((name, value));
                CheckRefused(name, value);
                break;
        }
    }

    // The report and the Accept can come in either order.
    private void CheckRefused(string name, Value value)
    {
        if (refused.Contains((name, value)) && proposed.Contains((name, value)))
            invariants.Break(LogInvariant.RefusedIsNotProposed, $"{name}: a caller was told that {value} was not and will not be proposed, and it was");
    }

    private void Look(string name, Action<DecreeInvariants> see)
    {
        var instance = Find(name);
        see(instance);
        if (instance.Broken is { } broken)
            invariants.Break(Enum.Parse<LogInvariant>(broken.Invariant.ToString()), $"{name}: {broken.What}");
    }

    // A log chooses a configuration before decisions use its epoch, so the checks first follow all chosen configurations.
    private DecreeInvariants Find(string name)
    {
        while (invariants.Newest.VoterEpoch > epochs.Count)
            Follow(invariants.InVoterEpoch((uint)epochs.Count + 1));
        if (!instances.TryGetValue(name, out var instance))
        {
            instances.Add(name, instance = new DecreeInvariants(epochs[0]));
            foreach (var next in epochs.Skip(1))
                instance.Follow(next);
            Names.Add(name);
        }
        return instance;
    }

    private void Follow(Configuration next)
    {
        epochs.Add(next);
        foreach (var instance in instances.Values)
            instance.Follow(next);
    }
}
