using Paxos.Actors.Limits;

namespace Paxos.Actors.Wire;

// Messages between an app outside the members and the member that runs its calls.

/// <summary>Without calls, the message asks the member who leads, and which messages have arrived.</summary>
internal sealed record Calls(Proto.Calls Content);

internal sealed record Replies(Proto.Replies Content)
{
    /// <summary>Only the sender's process knows it.</summary>
    public SendQueue.Position Position { get; init; }
}
