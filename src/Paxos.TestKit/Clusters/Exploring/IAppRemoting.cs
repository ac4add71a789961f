using Paxos.TestKit.Runtime;

namespace Paxos.TestKit.Clusters;

/// <summary>The part of Paxos.TestKit.Cluster that brings an app's own messages and writes to the faults and the report.</summary>
internal interface IAppRemoting : IRealRemoting
{
    /// <summary>Set before the first process starts.</summary>
    SimulatedCluster Cluster { get; set; }

    /// <summary>Lets the connection of the last app message of this process lose everything. The returned action resets it.</summary>
    Action BreakConnection(string process);
}
