using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.ModelChecking;

/// <summary>
/// The invariants of <see cref="Invariant"/>, one method for each. A method returns null if its invariant holds. Each bit of a parameter
/// stands for a value or a proposal (<see cref="Facts"/>).
/// </summary>
internal sealed class Checks(Facts facts)
{
    public BrokenInvariant? Agreement(ulong said) => (said & (said - 1)) == 0
        ? null
        : new(Invariant.Agreement, $"both {facts.ValueOf(said)} and {facts.ValueOf(said & (said - 1))} were said to be chosen");

    public BrokenInvariant? Validity(ulong said, ulong proposed) => (said & ~proposed) == 0
        ? null
        : new(Invariant.Validity, $"nobody proposed {facts.ValueOf(said & ~proposed)}");

    public static BrokenInvariant? Promise(Ballot promised, Effects effects)
    {
        foreach (var effect in effects)
        {
            var accepted = effect switch
            {
                Effect.Persist { Event: ValueAccepted e } => e.Ballot,
                Effect.Send { Message: Accepted m } => m.Ballot,
                _ => promised,
            };
            if (accepted < promised)
                return new(Invariant.Promise, $"an acceptor accepted at {accepted}, after it had promised {promised}");
        }
        return null;
    }

    /// <param name="accepted">The proposals that any journal holds or has held.</param>
    public BrokenInvariant? OneValueABallot(ulong accepted)
    {
        for (var rest = accepted; rest != 0; rest &= rest - 1)
        {
            if ((accepted & facts.Rivals(rest)) is not 0 and var rivals)
                return new(Invariant.OneValueABallot, $"{facts.ProposalOf(rest)} was accepted, and {facts.ProposalOf(rivals)}");
        }
        return null;
    }

    /// <param name="chosen">The proposals that a quorum of journals holds or has held.</param>
    /// <param name="asked">The proposals for which an Accept was sent.</param>
    public BrokenInvariant? ChosenStaysChosen(ulong chosen, ulong asked)
    {
        for (var rest = chosen; rest != 0; rest &= rest - 1)
        {
            if ((asked & facts.Contradictions(rest)) is not 0 and var others)
            {
                var what = $"{facts.ProposalOf(rest)} was chosen, but an Accept was sent for {facts.ProposalOf(others)}";
                return new(Invariant.ChosenStaysChosen, what);
            }
        }
        return null;
    }

    public static BrokenInvariant? BallotsAreNotReused(Ballot ballot, bool issued) => issued
        ? new(Invariant.BallotsAreNotReused, $"{ballot} was issued before")
        : null;

    /// <param name="durable">The proposals that a quorum of journals holds or has held.</param>
    public BrokenInvariant? AcknowledgedIsDurable(ulong acknowledged, ulong durable)
    {
        for (var rest = acknowledged; rest != 0; rest &= rest - 1)
        {
            if ((facts.ProposalsOf(rest) & durable) == 0)
                return new(Invariant.AcknowledgedIsDurable, $"a caller was told {facts.ValueOf(rest)}, which no quorum of journals holds");
        }
        return null;
    }

    public static BrokenInvariant? Linearizable(Player reader, PlayerHistory past, Effects effects) =>
        past.IsLate && effects.Any(effect => effect is Effect.Undecided)
            ? new(Invariant.Linearizable, $"the reader at {reader.Place.Node} was told undecided, but something was chosen before it began")
            : null;
}
