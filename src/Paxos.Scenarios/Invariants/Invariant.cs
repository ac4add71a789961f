namespace Paxos.Scenarios.Invariants;

/// <summary>The rules that must hold in every state of a run.</summary>
internal enum Invariant
{
    /// <summary>No two learners learn different values for one instance.</summary>
    Agreement,

    /// <summary>Every chosen value was proposed.</summary>
    Validity,

    /// <summary>An acceptor that promised ballot b never accepts below b, even after a crash.</summary>
    Promise,

    /// <summary>No two values are accepted at the same ballot.</summary>
    OneValueABallot,

    /// <summary>After a quorum accepted (b, v), every Accept above b carries v.</summary>
    ChosenStaysChosen,

    /// <summary>A proposer never issues a ballot twice, even after a restart.</summary>
    BallotsAreNotReused,

    /// <summary>Learners apply slots 1, 2, 3, ... without a gap, and nodes only trim slots that are in their snapshots.</summary>
    Prefix,

    /// <summary>A value is in a quorum of journals before a client learns that it is chosen.</summary>
    AcknowledgedIsDurable,

    /// <summary>A read that returns "undecided" began before a value was chosen. A read of the log misses no applied slot.</summary>
    Linearizable,
}
