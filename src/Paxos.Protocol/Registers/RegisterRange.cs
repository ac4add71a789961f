using System.Collections;

namespace Paxos.Protocol.Registers;

/// <summary>The registers of a <see cref="RegisterTable"/> from one place to before another. Creating a range reads none of them.</summary>
internal sealed class RegisterRange(List<TablePage> pages, RegisterTable.Place first, RegisterTable.Place end) : IReadOnlyList<RegisterRow>
{
    public int Count => Starts[^1] + end.Index;

    public (RegisterTable.Place First, RegisterTable.Place End) Bounds => (first, end);

    public IEnumerable<StoredRegister> Stored
    {
        get
        {
            for (var (page, index) = (first.Page, first.Index); page <= end.Page; page++, index = 0)
            {
                var registers = pages[page].Registers;
                for (; index < (page == end.Page ? end.Index : registers.Count); index++)
                    yield return registers[index];
            }
        }
    }

    // The index of each page's first register. It is negative if the range begins inside the page.
    private int[] Starts => field ??= CountPages();

    public RegisterRow this[int index]
    {
        get
        {
            ArgumentOutOfRangeException.ThrowIfGreaterThanOrEqual((uint)index, (uint)Count, nameof(index));
            var found = Array.BinarySearch(Starts, index);
            var page = found >= 0 ? found : ~found - 1;
            return pages[first.Page + page].Registers[index - Starts[page]].ToRow();
        }
    }

    public IEnumerator<RegisterRow> GetEnumerator() => Stored.Select(register => register.ToRow()).GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    private int[] CountPages()
    {
        var starts = new int[end.Page - first.Page + 1];
        starts[0] = -first.Index;
        for (var page = 1; page < starts.Length; page++)
            starts[page] = starts[page - 1] + pages[first.Page + page - 1].Registers.Count;
        return starts;
    }
}
