using Paxos.Actors.Decisions;
using Paxos.Actors.Limits;
using Paxos.Protocol;

namespace Paxos.Actors.Wire;

// Messages between an app outside the members and the member that runs its calls.

/// <summary>Without calls, the message asks the member who leads, and which messages have arrived.</summary>
internal sealed record Calls(Proto.Calls Content);

internal sealed record Replies(Proto.Replies Content)
{
    /// <summary>Only the sender's process knows it.</summary>
    public SendQueue.Position Position { get; init; }
}

/// <summary>A client's call that a node without a proposer sends to a node that has one.</summary>
internal sealed record Forward(ulong Id, TimeSpan Timeout, Decision.Request Request) : Message;

internal sealed record Answer(ulong Id, Decision.Response Response) : Message;
