using System.Runtime.InteropServices;

namespace Paxos.Protocol.SingleDecree;

/// <summary>The ranges that a store has taken after some position, and up to <paramref name="Through"/>.</summary>
/// <param name="Through">The position of the last range. 0: there is none.</param>
/// <param name="HasMore">True if the store has ranges at later positions.</param>
internal readonly record struct RangePart(RetiredRanges Ranges, ulong Through, bool HasMore);

/// <summary>A set of retired ranges. It only grows, so any two sets merge without a conflict, in any order.</summary>
internal readonly record struct RetiredRanges
{
    /// <summary>Every member keeps all ranges in memory. Only the node that gets a call checks this limit.</summary>
    public const int MaxBytes = 16 * 1024 * 1024;

    /// <summary>The size of the ranges in one message. Below log rules 12, all ranges together must fit into it.</summary>
    public const int PartBytes = 16 * 1024;

    private static readonly Comparer<RetiredRange> Order = Comparer<RetiredRange>.Create((one, other) =>
        string.CompareOrdinal(one.Prefix, other.Prefix) is not 0 and var order ? order : string.CompareOrdinal(one.Below, other.Below));

    private RetiredRanges(List<RetiredRange> sorted, int bytes) => (Items, Bytes) = (new([.. sorted]), bytes);

    /// <summary>Sorted by prefix and bound. No range includes another one.</summary>
    public EquatableArray<RetiredRange> Items { get; }

    /// <summary>The size of the canonical form.</summary>
    public int Bytes { get; }

    public bool IsEmpty => Items.Count == 0;

    public static RetiredRanges Of(params IEnumerable<RetiredRange> ranges) => default(RetiredRanges).With(ranges.Order(Order));

    public RetiredRange? Find(string name) => Find(Items.AsSpan(), name, name, static (range, name) => range.Covers(name));

    public bool Covers(string name) => Find(name) is not null;

    public bool Includes(RetiredRange range) => Includes(Items.AsSpan(), range);

    /// <summary>Returns the union. It equals this set if the other one adds nothing.</summary>
    public RetiredRanges With(RetiredRanges other) => IsEmpty ? other : other == this ? this : With(other.Items);

    /// <inheritdoc cref="With(RetiredRanges)"/>
    public RetiredRanges With(params IEnumerable<RetiredRange> ranges)
    {
        var (all, bytes) = ((List<RetiredRange>?)null, Bytes);
        foreach (var range in ranges)
        {
            if (Includes(all is null ? Items.AsSpan() : CollectionsMarshal.AsSpan(all), range))
                continue;
            all ??= [.. Items.AsSpan()];
            // The ranges that this one may include begin with its prefix, so they are neighbors.
            var first = all.BinarySearch(range with { Below = null }, Order) is var found && found < 0 ? ~found : found;
            var under = all.Skip(first).TakeWhile(own => own.Prefix.StartsWith(range.Prefix, StringComparison.Ordinal)).ToList();
            bytes += range.Bytes - under.Where(range.Includes).Sum(own => own.Bytes);
            all.RemoveRange(first, under.Count);
            all.InsertRange(first, [.. under.Where(own => !range.Includes(own)).Append(range).Order(Order)]);
        }
        return all is null ? this : new(all, bytes);
    }

    /// <summary>Returns the ranges that the other set does not have.</summary>
    public IEnumerable<RetiredRange> Except(RetiredRanges other)
    {
        var next = 0;
        foreach (var range in Items)
        {
            while (next < other.Items.Count && Order.Compare(other.Items[next], range) < 0)
                next++;
            if (next < other.Items.Count && other.Items[next] == range)
                next++;
            else
                yield return range;
        }
    }

    /// <summary>Returns a store's ranges after a position, until they reach the size. Those of one position stay together.</summary>
    public RangePart After(ulong position, int bytes)
    {
        var (part, through) = (new List<RetiredRange>(), 0UL);
        foreach (var range in Items.Where(range => range.Position > position).OrderBy(range => range.Position))
        {
            if (bytes < 0 && range.Position > through)
                return new RangePart(Of(part), through, HasMore: true);
            part.Add(range);
            (through, bytes) = (range.Position, bytes - range.Bytes);
        }
        return new RangePart(Of(part), through, HasMore: false);
    }

    /// <summary>Returns the canonical form. That of the empty set has no bytes.</summary>
    public ReadOnlyMemory<byte> Encode()
    {
        var writer = new CanonicalWriter();
        foreach (var (prefix, below) in Items.AsSpan())
        {
            writer.Text(prefix);
            writer.Text(below ?? "");
        }
        return writer.Taken.Bytes;
    }

    /// <exception cref="FormatException">The bytes are no set of ranges.</exception>
    public static RetiredRanges Decode(ReadOnlySpan<byte> bytes)
    {
        var ranges = new List<RetiredRange>();
        for (var reader = new CanonicalReader(bytes); reader.Remaining > 0;)
        {
            var range = new RetiredRange(reader.Text(), reader.Text() is not "" and var below ? below : null);
            ranges.Add(range.Problem is { } problem ? throw new FormatException(problem) : range);
        }
        return Of(ranges);
    }

    // The learner compares two sets in each turn, and they usually share their array.
    public bool Equals(RetiredRanges other) => Items.AsSpan() == other.Items.AsSpan() || Items.Equals(other.Items);

    public override int GetHashCode() => Items.GetHashCode();

    public override string ToString() => Items.ToString();

    private static bool Includes(ReadOnlySpan<RetiredRange> sorted, RetiredRange range) =>
        Find(sorted, range.Prefix, range, static (own, other) => own.Includes(other)) is not null;

    // Tests each range whose prefix matches the start of the key, the longest prefix first.
    private static RetiredRange? Find<T>(ReadOnlySpan<RetiredRange> sorted, ReadOnlySpan<char> key, T of, Func<RetiredRange, T, bool> test)
    {
        for (var end = CountThrough(sorted, key); end > 0;)
        {
            var range = sorted[--end];
            // Any lower prefix of the key is also a prefix of this range's.
            key = key[..key.CommonPrefixLength(range.Prefix)];
            if (key.Length < range.Prefix.Length)
                end = CountThrough(sorted[..end], key);
            else if (test(range, of))
                return range;
        }
        return null;
    }

    // Returns the number of ranges whose prefixes are not above the key.
    private static int CountThrough(ReadOnlySpan<RetiredRange> sorted, ReadOnlySpan<char> key)
    {
        var (low, high) = (0, sorted.Length);
        while (low < high)
        {
            var middle = (low + high) / 2;
            (low, high) = key.SequenceCompareTo(sorted[middle].Prefix) >= 0 ? (middle + 1, high) : (low, middle);
        }
        return low;
    }
}
