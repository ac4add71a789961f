namespace Paxos.ZooKeeper.Server;

/// <summary>What a node does for ZooKeeper's clients.</summary>
/// <param name="IsServing">False: there is no leader, so the node closes their connections or lets them only read.</param>
/// <param name="Clients">The connections to this node.</param>
/// <param name="Watches">The watches of these connections.</param>
/// <param name="Sessions">The sessions of the whole ensemble.</param>
/// <param name="Znodes">The nodes of the tree.</param>
internal sealed record ZooKeeperStatus(string Address, bool IsServing, int Clients, int Watches, int Sessions, int Znodes);
