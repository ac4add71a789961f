// System.IO.Hashing does no I/O.
#pragma warning disable RS0030

using System.IO.Hashing;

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

/// <summary>A decision without its value. The name says which decision it is, and the digest only exposes a conflict.</summary>
internal readonly record struct RowName(string Name, long Digest)
{
    /// <inheritdoc cref="ChosenRow.Bytes"/>
    public int Bytes => ChosenRow.BytesOf(Name);

    public static RowName Of(ChosenRow row) => new(row.Name, DigestOf(row.Value));

    public static long DigestOf(Value value) => unchecked((long)XxHash3.HashToUInt64(value.Bytes.Span));

    public override string ToString() => Name;
}

internal enum Presence
{
    Absent,
    Same,
    Different,

    /// <summary>The store knows that the name is decided, but has lost its value.</summary>
    Hole,
}

/// <summary>What a node knows about one name. The default: it has not learned a value.</summary>
/// <param name="IsDamaged">True if the name is decided, or may be, but damage hides its value.</param>
/// <param name="Retired">The range that covers the name, or null.</param>
internal readonly record struct Lookup(Value? Chosen, bool IsDamaged = false, RetiredRange? Retired = null)
{
    public static readonly Lookup Damaged = new(null, IsDamaged: true);

    /// <summary>The message that answers every request for the name. Null: the name needs a vote, or damage hides its value.</summary>
    public DecisionMessage? Answer => Retired is { } range ? new Retired(range) : Chosen is { } value ? new Chosen(value) : null;
}

/// <summary>
/// The chosen values on a node's disk, one row for each name. Rows and retired ranges have the positions 1, 2, 3 in their order of arrival.
/// A read that fails throws, because a failure must never look like a missing row.
/// </summary>
internal interface IChosenStore
{
    StoreState State { get; }

    /// <summary>The holes that the store has found, in the order of their positions.</summary>
    IReadOnlyList<string> Holes { get; }

    Presence Compare(ChosenRow row);

    /// <summary>Returns true if the store has a row with this name and digest, which is not a known hole.</summary>
    bool Has(RowName row);

    /// <summary>Writes the values of holes durably. Each row keeps its position.</summary>
    void Fill(IReadOnlyList<ChosenRow> rows);

    /// <summary>Adds absent rows and replaces the state, in one transaction that is durable when the call returns.</summary>
    /// <param name="next">If it has new ranges, each takes a position, and there are no rows.</param>
    void Append(IReadOnlyList<ChosenRow> rows, StoreState next);

    /// <summary>Returns the rows after a position, up to the one with which they reach the size. They end before a hole.</summary>
    /// <returns>The rows that are not retired, and the last position that was read.</returns>
    (IReadOnlyList<ChosenRow> Rows, ulong End) ReadAfter(ulong position, int bytes);

    /// <summary>Returns the names at the next positions, until they reach the size. None if they are not in memory.</summary>
    IReadOnlyList<RowName> NamesAfter(ulong position, int bytes);
}

/// <summary>What the acceptor may ask about the values that its node has learned. A lookup that fails throws.</summary>
internal interface IKnownValues
{
    /// <summary>The position of the last durable <see cref="StoreMarked"/>.</summary>
    ulong Marked { get; }

    /// <summary>Finds all marked rows and ranges, and may find values that are only in memory.</summary>
    Lookup Find(string name);

    /// <summary>Returns true if a durable <see cref="StoreMarked"/> covers the name's row, or a range with the name.</summary>
    bool IsMarked(string name);
}
