namespace Paxos.Protocol.Leases;

/// <param name="Waiters">The first owners in the queue. <see cref="LeaseState.Waiting"/> counts all.</param>
internal sealed record ListedLease(string Name, LeaseState State, IReadOnlyList<string> Waiters);

/// <summary>A page of the leases that have a holder or a queue, and the query for it.</summary>
internal sealed record LeaseListing(IReadOnlyList<ListedLease> Items, bool HasMore)
{
    public const int MaxWaiters = 100;

    // Begins each page. Clients skip it, so it must stay.
    private const ulong Mark = ulong.MaxValue;

    /// <summary>The prefix stands in the place of the name, so <see cref="LeaseMachine.NameIn"/> returns it for the permission check.</summary>
    public static Value Question(NameRange range)
    {
        var writer = new CanonicalWriter();
        writer.Text(range.Prefix);
        writer.Text(range.After);
        writer.Number((ulong)range.Limit);
        return writer.Taken;
    }

    /// <summary>Returns null if the question is about one lease.</summary>
    public static NameRange? RangeIn(Value question)
    {
        var reader = new CanonicalReader(question.Bytes.Span);
        var prefix = reader.Text();
        return reader.Remaining == 0 ? null : new NameRange(prefix, reader.Text(), (int)Math.Clamp(reader.Number(), 1, NameRange.MaxLimit));
    }

    /// <summary>Encodes as many of the leases as fit into a page.</summary>
    public static Value Encode(IEnumerable<ListedLease> leases, int limit)
    {
        var writer = new CanonicalWriter();
        writer.Number(Mark);
        foreach (var lease in leases)
        {
            var fits = limit-- > 0 && writer.Written.Length < NameRange.PageBytes;
            writer.Flag(fits);
            if (!fits)
                break;
            writer.Text(lease.Name);
            lease.State.Write(writer);
            writer.Number((ulong)lease.Waiters.Count);
            foreach (var waiter in lease.Waiters)
                writer.Text(waiter);
        }
        return writer.Taken;
    }

    public static LeaseListing Decode(Value answer)
    {
        var reader = new CanonicalReader(answer.Bytes.Span);
        reader.Number();
        var items = new List<ListedLease>();
        while (reader.Remaining > 0)
        {
            if (!reader.Flag())
                return new LeaseListing(items, HasMore: true);
            var (name, state, waiters) = (reader.Text(), LeaseState.Read(ref reader), new string[reader.Count()]);
            for (var i = 0; i < waiters.Length; i++)
                waiters[i] = reader.Text();
            items.Add(new ListedLease(name, state, waiters));
        }
        return new LeaseListing(items, HasMore: false);
    }
}
