using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.TestKit;

/// <summary>A store as one commit has left it.</summary>
internal sealed record StoreContents(EquatableArray<ChosenRow> Rows, StoreState State)
{
    public static readonly StoreContents Empty = new(default, StoreState.Empty);

    /// <summary>The names whose rows have lost their values, sorted. <see cref="Rows"/> keeps those values for the invariants.</summary>
    public EquatableArray<string> Holes { get; init; }

    /// <summary>Returns the store after a row has lost its value.</summary>
    public StoreContents Rot(string name) =>
        PositionOf(name) == 0 ? this : this with { Holes = new([.. Holes.Union([name]).Order(StringComparer.Ordinal)]) };

    /// <summary>Returns the position of the name's row, or 0.</summary>
    public int PositionOf(string name)
    {
        var position = Rows.Count;
        while (position > 0 && Rows[position - 1].Name != name)
            position--;
        return position;
    }

    /// <summary>Returns true if this store has the rows that the other one has up to the position.</summary>
    public bool Covers(StoreContents other, ulong position) =>
        position <= other.State.Head && other.Rows.Take((int)position).All(row => PositionOf(row.Name) > 0);
}

/// <summary>The store of chosen values for the model checker and the simulator.</summary>
internal sealed class MemoryChosenStore : IChosenStore, IKnownValues
{
    public StoreContents Contents { get; set; } = StoreContents.Empty;

    public StoreState State => Contents.State;

    public ulong Marked { get; set; }

    public IReadOnlyList<string> Holes => Contents.Holes;

    public Lookup Find(string name) => Holes.Contains(name) ? Lookup.Damaged
        : Contents.PositionOf(name) is > 0 and var position ? new Lookup(Contents.Rows[position - 1].Value)
        : default;

    public bool IsMarked(string name) => Contents.PositionOf(name) is > 0 and var position && (ulong)position <= Marked;

    public Presence Compare(ChosenRow row) => Find(row.Name) switch
    {
        { IsDamaged: true } => Presence.Hole,
        { Chosen: { } value } => value == row.Value ? Presence.Same : Presence.Different,
        _ => Presence.Absent,
    };

    public void Append(IReadOnlyList<ChosenRow> rows, StoreState next) =>
        Contents = Contents with { Rows = new([.. Contents.Rows, .. rows]), State = next };

    public void Fill(IReadOnlyList<ChosenRow> rows) => Contents = Contents with
    {
        Rows = new([.. Contents.Rows.Select(old => rows.FirstOrDefault(row => row.Name == old.Name, old))]),
        Holes = new([.. Holes.Except(rows.Select(row => row.Name))]),
    };

    public IReadOnlyList<ChosenRow> ReadAfter(ulong position, int bytes)
    {
        var rows = new List<ChosenRow>();
        foreach (var row in Contents.Rows.Skip((int)position).TakeWhile(row => bytes > 0 && !Holes.Contains(row.Name)))
        {
            rows.Add(row);
            bytes -= row.Bytes;
        }
        return rows;
    }
}
