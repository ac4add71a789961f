using Paxos.Protocol;

namespace Paxos.Actors.State;

/// <summary>The recorded shapes of the app's state machines, which the members hand to a new node. Only the formation calls it.</summary>
internal interface IShapeRecords
{
    /// <summary>The records, as a member offers them. Empty: it has none.</summary>
    Value Content { get; }

    /// <summary>Returns why this release must not join a member that has these records, or null.</summary>
    string? ConflictWith(Value offer);

    /// <summary>Replaces the records of a node that has not joined yet.</summary>
    /// <param name="offers">Those of the members, with the newest one last.</param>
    void Adopt(IEnumerable<Value> offers);

    /// <summary>Writes the file if it has changed, and returns false if that fails. The caller holds the data directory's lock.</summary>
    bool Save();
}
