namespace Paxos.Protocol.SingleDecree;

/// <summary>A decision as the store holds it.</summary>
internal readonly record struct ChosenRow(string Name, Value Value)
{
    // The objects and the framing of a row, so that a limit in bytes also limits the number of tiny rows.
    private const int OverheadBytes = 48;

    /// <summary>The approximate size in memory, which is never less than the size in a message.</summary>
    public int Bytes => BytesOf(Name) + Value.Bytes.Length;

    /// <summary>Returns the size of a row without its value. A character has up to three bytes in UTF-8.</summary>
    public static int BytesOf(string name) => OverheadBytes + (3 * name.Length);

    public override string ToString() => $"{Name}: {Value}";
}

internal enum Presence
{
    Absent,
    Same,
    Different,
}

/// <summary>
/// The chosen values on a node's disk, one row for each name. Rows have the positions 1, 2, 3 in their order of arrival. A read that fails
/// throws, because a failure must never look like a missing row.
/// </summary>
internal interface IChosenStore
{
    StoreState State { get; }

    Presence Compare(ChosenRow row);

    /// <summary>Adds absent rows and replaces the state, in one transaction that is durable when the call returns.</summary>
    void Append(IReadOnlyList<ChosenRow> rows, StoreState next);

    /// <summary>Returns the rows after a position, up to the one with which they reach the size.</summary>
    IReadOnlyList<ChosenRow> ReadAfter(ulong position, int bytes);
}

/// <summary>What the acceptor may ask about the values that its node has learned. A lookup that fails throws.</summary>
internal interface IKnownValues
{
    /// <summary>The position of the last durable <see cref="StoreMarked"/>.</summary>
    ulong Marked { get; }

    /// <summary>Returns the chosen value, or null. It finds all marked rows, and may find values that are only in memory.</summary>
    Value? Find(string name);

    /// <summary>Returns true if the store has the name, and a durable <see cref="StoreMarked"/> covers its row.</summary>
    bool IsMarked(string name);
}
