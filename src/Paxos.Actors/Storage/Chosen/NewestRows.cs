using Paxos.Protocol.SingleDecree;

namespace Paxos.Actors.Storage;

/// <summary>The names of the store's last rows, without a gap and in the order of their positions. It is not thread-safe.</summary>
internal sealed class NewestRows
{
    // About a second of short names at full load. The index in memory holds the same strings.
    private const long MaxBytes = 4 * 1024 * 1024;

    private readonly List<RowName> names = [];
    private ulong before;
    private long bytes;

    private ulong Last => before + (ulong)names.Count;

    /// <summary>Adds rows that are committed.</summary>
    public void Add(IReadOnlyList<RowHeader> rows)
    {
        foreach (var row in rows)
        {
            if (row.Position != Last + 1)
                BeginAfter(row.Position - 1);
            names.Add(new RowName(row.Name, row.Digest));
            bytes += names[^1].Bytes;
        }
        if (bytes <= MaxBytes)
            return;
        var dropped = 0;
        while (bytes > MaxBytes * 3 / 4)
            bytes -= names[dropped++].Bytes;
        names.RemoveRange(0, dropped);
        before += (ulong)dropped;
    }

    /// <summary>Forgets all names.</summary>
    public void BeginAfter(ulong position)
    {
        names.Clear();
        (before, bytes) = (position, 0);
    }

    /// <inheritdoc cref="IChosenStore.NamesAfter"/>
    public IReadOnlyList<RowName> After(ulong position, int maxBytes)
    {
        if (position < before || position >= Last)
            return [];
        var first = (int)(position - before);
        var end = first;
        while (maxBytes > 0 && end < names.Count)
            maxBytes -= names[end++].Bytes;
        return names[first..end];
    }
}
