using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.TestKit;

/// <summary>A store as one commit has left it.</summary>
internal sealed record StoreContents(EquatableArray<ChosenRow> Rows, StoreState State)
{
    public static readonly StoreContents Empty = new(default, StoreState.Empty);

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

    public Value? Find(string name) => Contents.PositionOf(name) is > 0 and var position ? Contents.Rows[position - 1].Value : null;

    public bool IsMarked(string name) => Contents.PositionOf(name) is > 0 and var position && (ulong)position <= Marked;

    public Presence Compare(ChosenRow row) =>
        Find(row.Name) is not { } value ? Presence.Absent : value == row.Value ? Presence.Same : Presence.Different;

    public void Append(IReadOnlyList<ChosenRow> rows, StoreState next) => Contents = new(new([.. Contents.Rows, .. rows]), next);

    public IReadOnlyList<ChosenRow> ReadAfter(ulong position, int bytes)
    {
        var rows = new List<ChosenRow>();
        for (var index = (int)position; index < Contents.Rows.Count && bytes > 0; bytes -= rows[^1].Bytes)
            rows.Add(Contents.Rows[index++]);
        return rows;
    }
}
