using System.Runtime.InteropServices;
using System.Text;

namespace Paxos.Protocol.Registers;

/// <summary>Keeps registers sorted by key, in pages. A frozen view shares the pages, and the table copies a shared page before it changes it.</summary>
/// <remarks>
/// Invariant: if there are several pages, each has at least <see cref="MinPerPage"/> and fewer than <see cref="MaxPerPage"/> registers.
/// The table needs much less memory than ImmutableSortedSet with a dictionary (tests/Benchmarks/restart.sh with a million keys).
/// </remarks>
internal sealed class RegisterTable
{
    public const int MaxPerPage = 512;

    private const int MinPerPage = MaxPerPage / 4;

    // Only the earliest register of each page, so that a page is removed without reading its registers.
    private readonly SortedSet<StoredRegister> byDue = new(TablePage.ByDue);

    private List<TablePage> pages = [new TablePage([], generation: 0)];

    // True if a view has the list of the pages.
    private bool isFrozen;

    // A page of an earlier generation may be in a view.
    private ulong generation;

    public int Count { get; private set; }

    /// <summary>What the quota counts for all registers.</summary>
    public long SizeBytes { get; private set; }

    /// <summary>The register that expires first. Null: none has a time to live.</summary>
    public StoredRegister? Earliest => byDue.Count > 0 ? byDue.Min : null;

    public IReadOnlyList<TablePage> Pages => pages;

    public StoredRegister? Find(string key) => Locate(Encoding.UTF8.GetBytes(key)).Found;

    public Place Locate(ReadOnlySpan<byte> key)
    {
        // The first page may be empty, and takes every key before the second one.
        var later = CollectionsMarshal.AsSpan(pages)[1..].BinarySearch(new Sought(key));
        var page = later >= 0 ? later + 1 : ~later;
        var registers = CollectionsMarshal.AsSpan(pages[page].Registers);
        var index = registers.BinarySearch(new Sought(key));
        return index >= 0 ? new Place(page, index, registers[index]) : new Place(page, ~index, Found: null);
    }

    /// <summary>Adds or replaces the register at the place of its key.</summary>
    public void Set(Place place, StoredRegister register) => Change(place, register);

    public void Remove(Place place) => Change(place, next: null);

    /// <summary>Moves the registers with the prefix to a table that is only read. The time grows with their pages, not with their number.</summary>
    public RegisterTable Cut(string prefix)
    {
        var (first, end) = Range(prefix).Bounds;
        if ((first.Page, first.Index) == (end.Page, end.Index))
            return new RegisterTable();
        Thaw();
        var (count, bytes) = (Count, SizeBytes);
        var taken = pages[first.Page..(end.Page + 1)];
        Replace(first.Page, taken.Count, [.. taken[0].Registers[..first.Index], .. taken[^1].Registers[end.Index..]]);
        taken[^1] = new TablePage(taken[^1].Registers[..end.Index], generation);
        taken[0] = new TablePage(taken[0].Registers[first.Index..], generation);
        taken.RemoveAll(page => page.Registers.Count == 0);
        return taken.Count == 0 ? new RegisterTable() : new RegisterTable { pages = taken, Count = count - Count, SizeBytes = bytes - SizeBytes };
    }

    /// <summary>Returns the registers whose keys have the prefix. They are valid until the table changes, unless it is frozen.</summary>
    /// <param name="after">The range begins after this key. Null: with the first one.</param>
    public RegisterRange Range(string prefix, string? after = null)
    {
        // UTF-8 never has the byte 0xFF, and no key lies between a key and the same key with a zero byte.
        var first = Bound(prefix, '\uDC00');
        byte[] end = [.. Bound(prefix, '\uDFFF'), 0xFF];
        var next = after is null ? [] : Bound(after, '\uDC00', otherwise: "\0");
        if (next.SequenceCompareTo(first) > 0)
            first = next.SequenceCompareTo(end) < 0 ? next : end;
        return new RegisterRange(pages, Locate(first), Locate(end));

        // A text that was cut inside a surrogate pair stands for all characters that begin with its half.
        static byte[] Bound(string text, char lowSurrogate, string otherwise = "") =>
            Encoding.UTF8.GetBytes(text is [.., var last] && char.IsHighSurrogate(last) ? text + lowSurrogate : text + otherwise);
    }

    /// <summary>Keeps the ranges of the present state valid for ever. Any thread may read them.</summary>
    public void Freeze() => isFrozen = true;

    private void Thaw()
    {
        if (isFrozen)
            (pages, generation, isFrozen) = ([.. pages], generation + 1, false);
    }

    private void Change(Place place, StoredRegister? next)
    {
        Thaw();
        var page = pages[place.Page] = pages[place.Page].WritableIn(generation);
        var (count, bytes, earliest) = (page.Registers.Count, page.SizeBytes, page.Earliest);
        page.Change(place.Index, place.Found, next);
        Account(page.Registers.Count - count, page.SizeBytes - bytes, earliest, page.Earliest);
        if (page.Registers.Count >= MaxPerPage || (page.Registers.Count < MinPerPage && pages.Count > 1))
            Replace(place.Page, 1, page.Registers);
    }

    // Replaces some pages by pages of valid sizes that hold these registers.
    private void Replace(int index, int count, List<StoredRegister> registers)
    {
        if (registers.Count < MinPerPage && count < pages.Count)
        {
            registers = index > 0 ? [.. pages[index - 1].Registers, .. registers] : [.. registers, .. pages[count].Registers];
            (index, count) = (Math.Max(0, index - 1), count + 1);
        }
        foreach (var old in CollectionsMarshal.AsSpan(pages).Slice(index, count))
            Account(-old.Registers.Count, -old.SizeBytes, old.Earliest, newEarliest: null);
        pages.RemoveRange(index, count);
        var half = registers.Count / 2;
        TablePage[] added = registers.Count < MaxPerPage ? [new(registers, generation)] : [new(registers[..half], generation), new(registers[half..], generation)];
        pages.InsertRange(index, added);
        foreach (var page in added)
            Account(page.Registers.Count, page.SizeBytes, oldEarliest: null, page.Earliest);
    }

    private void Account(int count, long bytes, StoredRegister? oldEarliest, StoredRegister? newEarliest)
    {
        Count += count;
        SizeBytes += bytes;
        if (oldEarliest == newEarliest)
            return;
        if (oldEarliest is { } old)
            byDue.Remove(old);
        if (newEarliest is { } next)
            byDue.Add(next);
    }

    /// <summary>Where a key is, or would be inserted. It is valid until the table changes.</summary>
    public readonly record struct Place(int Page, int Index, StoredRegister? Found);

    private readonly ref struct Sought(ReadOnlySpan<byte> key) : IComparable<StoredRegister>, IComparable<TablePage>
    {
        private readonly ReadOnlySpan<byte> key = key;

        public int CompareTo(StoredRegister other) => key.SequenceCompareTo(other.Key);

        public int CompareTo(TablePage? other) => CompareTo(other!.Registers[0]);
    }
}
