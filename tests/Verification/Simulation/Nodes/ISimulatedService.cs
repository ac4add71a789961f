using Paxos.Protocol.Log;

namespace Paxos.Verification.Simulation;

/// <summary>A service on the simulated log, with clients of its own. The tests of other projects implement it.</summary>
internal interface ISimulatedService
{
    /// <summary>The first byte of each command for the service.</summary>
    const byte Mark = 0xFD;

    /// <summary>True if the service works again after the last fault, and its clients have ended.</summary>
    bool IsDone { get; }

    /// <summary>Creates the copy of the service's state machine on a node. It is called each time the node's learner starts.</summary>
    IStateMachine CreateMachine(SimulatedNode host);

    /// <summary>Starts the clients.</summary>
    void Begin();
}
