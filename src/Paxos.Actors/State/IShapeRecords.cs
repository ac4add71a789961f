using Paxos.Protocol;

namespace Paxos.Actors.State;

/// <summary>Hands the recorded shapes of the app's state machines from the members to a new node. Only the formation calls it.</summary>
/// <remarks>
/// Invariant: a node joins with the records of a member, and only if its release reads all that they have. Its own release cannot tell it
/// which parts the log has, and which ones the other members lack.
/// </remarks>
internal interface IShapeRecords
{
    /// <summary>The records, as a member offers them. Empty: it has none.</summary>
    Value Content { get; }

    /// <summary>Notes the offer of a member. Returns why this release must not join with the offers so far, or null.</summary>
    string? Consider(Value offer);

    /// <summary>Adopts the last offers, and writes the file. Call this when the node has a genesis, or is about to write one.</summary>
    void Keep();
}
