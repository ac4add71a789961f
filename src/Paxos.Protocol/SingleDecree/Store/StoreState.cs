namespace Paxos.Protocol.SingleDecree;

/// <summary>A store has all rows that one incarnation of another node has up to this position.</summary>
internal readonly record struct Cursor(Member Source, ulong Position);

/// <summary>What a store knows about its rows. It is committed together with them.</summary>
/// <param name="Head">The last position, or 0.</param>
/// <param name="Cursors">How far the store has replicated others. The one that has advanced last comes last.</param>
/// <param name="CopiedThrough">All rows up to this position came from other stores, within <paramref name="CopiedFrom"/>.</param>
internal sealed record StoreState(ulong Head, EquatableArray<Cursor> Cursors, ulong CopiedThrough, EquatableArray<Cursor> CopiedFrom)
{
    // Cursors of former members make room. A lost cursor only causes rows to be read again.
    private const int MaxCursors = 2 * Configuration.MaxVoters;

    public static readonly StoreState Empty = new(0, default, 0, default);

    /// <summary>They stand for the rows that they cover, in every statement about a cursor or a mark.</summary>
    public RetiredRanges Retired { get; init; }

    /// <summary>The number of positions without a row, because the row is deleted, or a range has taken the position.</summary>
    public ulong Vacant { get; init; }

    /// <summary>The number of rows.</summary>
    public ulong Count => Head - Vacant;

    /// <summary>True if every row came from another store.</summary>
    public bool IsCopy => CopiedThrough == Head;

    public ulong CursorOf(Member source) => Cursors.FirstOrDefault(cursor => cursor.Source == source).Position;

    public StoreState Advance(Cursor cursor) => cursor.Position <= CursorOf(cursor.Source)
        ? this
        : this with { Cursors = new([.. With(Cursors, cursor).TakeLast(MaxCursors)]) };

    /// <summary>Returns the state with more rows, which the source has within this cursor.</summary>
    public StoreState AddCopies(int count, Cursor from) => count > 0 && IsCopy && CopiedFrom.Count < MaxCursors
        ? Add(count) with { CopiedThrough = Head + (ulong)count, CopiedFrom = new([.. With(CopiedFrom, from)]) }
        : Add(count);

    public StoreState Add(int count) => this with { Head = Head + (ulong)count };

    /// <summary>Returns the state with these ranges. Each new one takes a position, so that marks, heartbeats and moves cover it.</summary>
    /// <remarks>A copy remains a copy, because a reader gets all ranges before any page moves its cursor.</remarks>
    public StoreState Retire(RetiredRanges ranges)
    {
        var absent = ranges.Items.Where(range => !Retired.Includes(range)).ToList();
        return Add(absent.Count) with
        {
            Retired = Retired.With(absent.Select((range, index) => range with { Position = Head + (ulong)index + 1 })),
            Vacant = Vacant + (ulong)absent.Count,
            CopiedThrough = IsCopy ? Head + (ulong)absent.Count : CopiedThrough,
        };
    }

    /// <summary>Writes all but <see cref="Retired"/> and <see cref="Vacant"/>, for which each format has a place of its own.</summary>
    public void Write(CanonicalWriter writer)
    {
        writer.Number(Head);
        Write(writer, Cursors);
        writer.Number(CopiedThrough);
        Write(writer, CopiedFrom);
    }

    public static StoreState Read(ref CanonicalReader reader) =>
        new(reader.Number(), ReadCursors(ref reader), reader.Number(), ReadCursors(ref reader));

    private static IEnumerable<Cursor> With(EquatableArray<Cursor> cursors, Cursor next) =>
        cursors.Where(cursor => cursor.Source != next.Source).Append(next);

    private static void Write(CanonicalWriter writer, EquatableArray<Cursor> cursors)
    {
        MemberFormat.Write(writer, [.. cursors.Select(cursor => cursor.Source)]);
        foreach (var cursor in cursors.AsSpan())
            writer.Number(cursor.Position);
    }

    private static EquatableArray<Cursor> ReadCursors(ref CanonicalReader reader)
    {
        var cursors = new List<Cursor>();
        foreach (var source in MemberFormat.Read(ref reader))
            cursors.Add(new Cursor(source, reader.Number()));
        return new([.. cursors]);
    }
}
