using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Scenarios.Invariants;

/// <summary>A store as one commit has left it.</summary>
/// <param name="Rows">One item for each position. That of a range, or of a deleted row, is <see cref="Gap"/>.</param>
internal sealed record StoreContents(EquatableArray<ChosenRow> Rows, StoreState State)
{
    public static readonly StoreContents Empty = new(default, StoreState.Empty);

    public static readonly ChosenRow Gap = new("", default);

    /// <summary>The names whose rows are deleted, and the ranges, with their positions. Only the invariants read them.</summary>
    public EquatableArray<(int Position, string Name)> Deleted { get; init; }

    /// <inheritdoc cref="Deleted"/>
    public EquatableArray<(int Position, RetiredRanges Ranges)> History { get; init; }

    /// <summary>Returns the store after the sweep has deleted a row.</summary>
    public StoreContents Delete(string name) => this with
    {
        Rows = new([.. Rows.Select(row => row.Name == name ? Gap : row)]),
        Holes = new([.. Holes.Except([name])]),
        Deleted = new([.. Deleted.Append((PositionOf(name), name)).OrderBy(each => each.Item1)]),
        State = State with { Vacant = State.Vacant + 1 },
    };

    public bool Has(string name) => PositionOf(name) > 0 || State.Retired.Covers(name);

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

    /// <summary>Returns true if this store has what the other one has had up to the position. A range stands for its rows.</summary>
    public bool Covers(StoreContents other, ulong position) => position <= other.State.Head
        && other.Rows.Take((int)position).All(row => row == Gap || Has(row.Name))
        && other.Deleted.All(row => row.Position > (int)position || Has(row.Name))
        && other.History.All(then => then.Position > (int)position || State.Retired.With(then.Ranges) == State.Retired)
        && other.State.Retired.Items.All(range => range.Position > position || State.Retired.Includes(range));
}

/// <summary>The store of chosen values for the model checker and the simulator.</summary>
internal sealed class MemoryChosenStore : IChosenStore, IKnownValues
{
    public StoreContents Contents { get; set; } = StoreContents.Empty;

    public StoreState State => Contents.State;

    public ulong Marked { get; set; }

    /// <inheritdoc cref="RowsMarked.Retired"/>
    public RetiredRanges MarkedRanges { get; set; }

    public IReadOnlyList<string> Holes => [.. Contents.Holes.Where(name => !State.Retired.Covers(name))];

    /// <summary>The names whose rows the sweep may delete.</summary>
    public IEnumerable<string> Deletable =>
        Contents.Rows.Where(row => row != StoreContents.Gap).Select(row => row.Name).Where(MarkedRanges.Covers);

    public Lookup Find(string name) => State.Retired.Find(name) is { } range ? new Lookup(null, Retired: range)
        : Contents.Holes.Contains(name) ? Lookup.Damaged
        : Contents.PositionOf(name) is > 0 and var position ? new Lookup(Contents.Rows[position - 1].Value)
        : default;

    public bool IsMarked(string name) =>
        (Contents.PositionOf(name) is > 0 and var position && (ulong)position <= Marked) || MarkedRanges.Covers(name);

    public Presence Compare(ChosenRow row) => Find(row.Name) switch
    {
        { IsDamaged: true } => Presence.Hole,
        { Chosen: { } value } => value == row.Value ? Presence.Same : Presence.Different,
        _ => Presence.Absent,
    };

    public bool Has(RowName row) => Find(row.Name).Chosen is { } value && RowName.DigestOf(value) == row.Digest;

    public IReadOnlyList<RowName> NamesAfter(ulong position, int bytes)
    {
        var names = new List<RowName>();
        foreach (var row in Contents.Rows.Skip((int)position).TakeWhile(row => bytes > 0 && row != StoreContents.Gap))
        {
            names.Add(RowName.Of(row));
            bytes -= names[^1].Bytes;
        }
        return names;
    }

    public void Append(IReadOnlyList<ChosenRow> rows, StoreState next) => Contents = Contents with
    {
        Rows = new([.. Contents.Rows, .. rows, .. Enumerable.Repeat(StoreContents.Gap, (int)(next.Head - State.Head) - rows.Count)]),
        History = next.Retired == State.Retired ? Contents.History : new([.. Contents.History, ((int)next.Head, next.Retired)]),
        State = next,
    };

    public void Fill(IReadOnlyList<ChosenRow> rows) => Contents = Contents with
    {
        Rows = new([.. Contents.Rows.Select(old => rows.FirstOrDefault(row => row.Name == old.Name, old))]),
        Holes = new([.. Contents.Holes.Except(rows.Select(row => row.Name))]),
    };

    public (IReadOnlyList<ChosenRow> Rows, ulong End) ReadAfter(ulong position, int bytes)
    {
        var (rows, holes) = (new List<ChosenRow>(), Holes);
        foreach (var row in Contents.Rows.Skip((int)position).TakeWhile(row => bytes > 0 && !holes.Contains(row.Name)))
        {
            position++;
            if (row != StoreContents.Gap && !State.Retired.Covers(row.Name))
                rows.Add(row);
            bytes -= row.Bytes;
        }
        return (rows, position);
    }
}
