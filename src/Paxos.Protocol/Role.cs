namespace Paxos.Protocol;

internal enum Role
{
    Acceptor,
    Proposer,
    Learner,

    /// <summary>Stores the log, votes and leads. Raft has no separate roles for that.</summary>
    Server,
}
