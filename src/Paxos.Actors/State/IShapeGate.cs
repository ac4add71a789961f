using Paxos.Protocol;
using Paxos.Protocol.Membership;

namespace Paxos.Actors.State;

/// <summary>Knows the commands of an app's state machine that another release may misread. Any thread may call it.</summary>
internal interface IShapeGate
{
    /// <summary>False if each command of this release may enter the log.</summary>
    bool HasAdditions { get; }

    /// <summary>Returns the part of a command that the members must agree on first, or null.</summary>
    /// <param name="version">The version that the command asks for.</param>
    string? AdditionIn(Value command, int version);

    /// <summary>Says that a command waits for the additions. It counts until the next round.</summary>
    void Want();

    /// <summary>Names each member that keeps the additions from being used.</summary>
    IEnumerable<string> Obstacles(LogGroup log, NodeId self, Connectivity view);

    /// <summary>Call this before each round of heartbeats. Returns what they announce.</summary>
    AnnouncedShape OnRound(LogGroup log, NodeId self, Connectivity view);
}
