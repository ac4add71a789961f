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

    private List<Page> pages = [new Page([], Generation: 0)];

    // True if a view has the list of the pages.
    private bool isFrozen;

    // A page of an earlier generation may be in a view.
    private ulong generation;

    public int Count { get; private set; }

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
    public void Set(Place place, StoredRegister register)
    {
        var registers = Writable(place.Page);
        if (place.Found is not null)
        {
            registers[place.Index] = register;
            return;
        }
        registers.Insert(place.Index, register);
        Count++;
        SplitIfFull(place.Page);
    }

    public void Remove(Place place)
    {
        var registers = Writable(place.Page);
        registers.RemoveAt(place.Index);
        Count--;
        if (registers.Count >= MinPerPage || pages.Count == 1)
            return;
        var left = Math.Max(0, place.Page - 1);
        Writable(left).AddRange(pages[left + 1].Registers);
        pages.RemoveAt(left + 1);
        SplitIfFull(left);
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

    private List<StoredRegister> Writable(int page)
    {
        if (isFrozen)
            (pages, generation, isFrozen) = ([.. pages], generation + 1, false);
        if (pages[page].Generation != generation)
            pages[page] = new Page([.. pages[page].Registers], generation);
        return pages[page].Registers;
    }

    private void SplitIfFull(int page)
    {
        var registers = pages[page].Registers;
        if (registers.Count < MaxPerPage)
            return;
        pages[page] = new Page(registers[..(registers.Count / 2)], generation);
        pages.Insert(page + 1, new Page(registers[(registers.Count / 2)..], generation));
    }

    /// <summary>Where a key is, or would be inserted. It is valid until the table changes.</summary>
    public readonly record struct Place(int Page, int Index, StoredRegister? Found);

    public readonly record struct Page(List<StoredRegister> Registers, ulong Generation);

    private readonly ref struct Sought(ReadOnlySpan<byte> key) : IComparable<StoredRegister>, IComparable<Page>
    {
        private readonly ReadOnlySpan<byte> key = key;

        public int CompareTo(StoredRegister other) => key.SequenceCompareTo(other.Key);

        public int CompareTo(Page other) => CompareTo(other.Registers[0]);
    }
}
