namespace Paxos.Protocol.SingleDecree;

/// <summary>A set of retired ranges. It only grows, so any two sets merge without a conflict, in any order.</summary>
internal readonly record struct RetiredRanges(EquatableArray<RetiredRange> Items)
{
    /// <summary>Each page of a store carries all ranges. Only the node that gets a call checks this limit.</summary>
    public const int MaxBytes = 16 * 1024;

    public bool IsEmpty => Items.Count == 0;

    public static RetiredRanges Of(RetiredRange range) => new(new([range]));

    public RetiredRange? Find(string name)
    {
        foreach (var range in Items.AsSpan())
        {
            if (range.Covers(name))
                return range;
        }
        return null;
    }

    public bool Covers(string name) => Find(name) is not null;

    public bool Includes(RetiredRange range) => Items.Any(own => own.Includes(range));

    /// <summary>Returns the union. It equals this set if the other one adds nothing.</summary>
    public RetiredRanges With(RetiredRanges other) => other == this ? this : other.Items.Aggregate(this, (all, range) => all.With(range));

    public RetiredRanges With(RetiredRange range) => Includes(range) ? this : new(new(
    [
        .. Items.Where(own => !range.Includes(own)).Append(range)
            .OrderBy(each => each.Prefix, StringComparer.Ordinal)
            .ThenBy(each => each.Below, StringComparer.Ordinal),
    ]));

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
        return new(new([.. ranges]));
    }

    public override string ToString() => Items.ToString();
}
