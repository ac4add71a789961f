namespace Paxos.Protocol.SingleDecree;

internal enum CallOutcome
{
    /// <summary>Another node may still answer the call.</summary>
    Pending,

    /// <summary>No proposer has proposed the value, and none ever will for this call.</summary>
    NotProposed,

    /// <summary>The value may be chosen, now or later.</summary>
    Unknown,
}

/// <summary>
/// Decides which proposers get a call, and how the call fails. The outcome is <see cref="CallOutcome.NotProposed"/> only if that is certain
/// for every proposer that was asked.
/// </summary>
/// <param name="hasProposer">True if this node's own proposer has the call.</param>
/// <param name="turn">Any number. It decides which other proposer is asked first.</param>
internal sealed class DecisionCall(bool hasProposer, uint turn = 0)
{
    private uint turn = turn;
    private bool isHandedOn;

    /// <summary>A joining node issues no ballots before it votes, so it must ask others.</summary>
    public static bool NeedsOthers(Configuration inForce, NodeId self, bool hasProposer) => !hasProposer || inForce.Joining.Contains(self);

    /// <summary>
    /// Returns the proposer that gets the call next. Asking several is safe, because a name is decided only once. But the message may
    /// arrive late, so no refusal proves that the value will not be proposed.
    /// </summary>
    /// <param name="heard">The proposers with a recent heartbeat. Asking a silent one would only make the outcome unknown.</param>
    public NodeId? HandOn(IReadOnlyList<NodeId> heard)
    {
        if (heard.Count == 0)
            return null;
        isHandedOn = true;
        return heard[(int)(unchecked(turn++) % heard.Count)];
    }

    public CallOutcome ProposerFailed(CallOutcome outcome) => isHandedOn ? CallOutcome.Pending : outcome;

    public CallOutcome Expire() => hasProposer || isHandedOn ? CallOutcome.Unknown : CallOutcome.NotProposed;

    /// <summary>Returns what a proposer knows about the value when one of its callers gives up.</summary>
    /// <param name="goesOn">True if other callers wait for the same proposer.</param>
    public static CallOutcome OutcomeOf(Proposer proposer, bool goesOn) =>
        proposer.MayHaveHappened || goesOn ? CallOutcome.Unknown : CallOutcome.NotProposed;
}
