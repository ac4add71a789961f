namespace Paxos.Actors.Storage;

/// <summary>The index of the store's newest rows, in memory. It is not thread-safe.</summary>
internal sealed class RecentNames
{
    // The string, and its entries in both collections.
    private const int OverheadBytes = 128;

    private readonly Dictionary<string, RowHeader> headers = new(StringComparer.Ordinal);
    private readonly SortedSet<string> sorted = new(StringComparer.Ordinal);

    public long Bytes { get; private set; }

    public static int BytesOf(string name) => OverheadBytes + (name.Length * sizeof(char));

    public RowHeader? Find(string name) => headers.TryGetValue(name, out var header) ? header : null;

    /// <summary>Returns the headers in ordinal order, from this name on.</summary>
    public IEnumerable<RowHeader> From(string name) => sorted.Max is { } last && string.CompareOrdinal(name, last) <= 0
        ? sorted.GetViewBetween(name, last).Select(each => headers[each])
        : [];

    public void Add(RowHeader header)
    {
        headers.Add(header.Name, header);
        sorted.Add(header.Name);
        Bytes += BytesOf(header.Name);
    }

    public void Remove(RowHeader header)
    {
        headers.Remove(header.Name);
        sorted.Remove(header.Name);
        Bytes -= BytesOf(header.Name);
    }
}
