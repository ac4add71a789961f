namespace Paxos.Protocol.SingleDecree;

// MultiPaxos has messages of the same names. With these base types, one file can import both namespaces and name either kind.

/// <summary>The <see cref="Prepare"/> of a decision, under a name that is unique.</summary>
public abstract record DecisionPrepare : DecisionMessage;

/// <summary>The <see cref="Promise"/> of a decision, under a name that is unique.</summary>
public abstract record DecisionPromise : DecisionMessage;

/// <summary>The <see cref="Accept"/> of a decision, under a name that is unique.</summary>
public abstract record DecisionAccept : DecisionMessage;

/// <summary>The <see cref="Accepted"/> of a decision, under a name that is unique.</summary>
public abstract record DecisionAccepted : DecisionMessage;

/// <summary>The <see cref="Nack"/> of a decision, under a name that is unique.</summary>
public abstract record DecisionNack : DecisionMessage;

/// <summary>The <see cref="Chosen"/> of a decision, under a name that is unique.</summary>
public abstract record DecisionChosen : DecisionMessage;
