namespace Paxos.Protocol.MultiPaxos;

// SingleDecree has messages of the same names. With these base types, one file can import both namespaces and name either kind.

/// <summary>The <see cref="Prepare"/> of the log, under a name that is unique.</summary>
public abstract record LogPrepare : Message;

/// <summary>The <see cref="Promise"/> of the log, under a name that is unique.</summary>
public abstract record LogPromise : Message;

/// <summary>The <see cref="Accept"/> of the log, under a name that is unique.</summary>
public abstract record LogAccept : Message;

/// <summary>The <see cref="Accepted"/> of the log, under a name that is unique.</summary>
public abstract record LogAccepted : Message;

/// <summary>The <see cref="Nack"/> of the log, under a name that is unique.</summary>
public abstract record LogNack : Message;

/// <summary>The <see cref="Chosen"/> of the log, under a name that is unique.</summary>
public abstract record LogChosen : Message;
