namespace Paxos.ZooKeeper.Server;

/// <summary>What a server does for its clients.</summary>
internal enum ServingMode
{
    /// <summary>Nothing, because there is no leader.</summary>
    None,

    /// <summary>Only reads, for clients that accept it. There is no leader.</summary>
    ReadOnly,

    Full,
}
