using System.Collections.Immutable;

namespace Paxos.Protocol.Leases;

/// <summary>Who holds a lease now. It is the answer to a query, and the notification for a change.</summary>
/// <param name="Token">The fencing token, which is higher for each new holder. 0: nobody holds the lease.</param>
/// <param name="Waiting">The number of owners in the queue.</param>
internal sealed record LeaseState(ulong Ticket, ulong Token, string Owner, string Note, int Waiting)
{
    public static readonly LeaseState Free = new(0, 0, "", "", 0);

    public void Write(CanonicalWriter writer)
    {
        writer.Number(Ticket);
        writer.Number(Token);
        writer.Text(Owner);
        writer.Text(Note);
        writer.Number((ulong)Waiting);
    }

    public Value Encode()
    {
        var writer = new CanonicalWriter();
        Write(writer);
        return writer.Taken;
    }

    /// <exception cref="FormatException">The bytes are invalid.</exception>
    public static LeaseState Decode(Value value)
    {
        var reader = new CanonicalReader(value.Bytes.Span);
        return Read(ref reader);
    }

    /// <summary>Returns the index of the last change that the answer to a query contains. 0 for a notification, which has none.</summary>
    /// <exception cref="FormatException">The bytes are invalid.</exception>
    public static ulong RevisionOf(Value answer)
    {
        var reader = new CanonicalReader(answer.Bytes.Span);
        Read(ref reader);
        return reader.Remaining > 0 ? reader.Number() : 0;
    }

    public static LeaseState Read(ref CanonicalReader reader) =>
        new(reader.Number(), reader.Number(), reader.Text(), reader.Text(), (int)reader.Number());
}

/// <summary>The answer to <see cref="LeaseCommand.Acquire"/>.</summary>
/// <param name="Ticket">
/// The number of the lease, or of the place in the queue, for <see cref="LeaseCommand.Renew"/> and <see cref="LeaseCommand.Release"/>. 0:
/// another owner holds the lease, or the owner's own claim was ended.
/// </param>
internal sealed record LeaseAnswer(ulong Ticket, LeaseState Holder)
{
    /// <summary>The fencing token. 0: the owner does not hold the lease.</summary>
    public ulong Token => Ticket == Holder.Ticket ? Holder.Token : 0;

    public Value Encode()
    {
        var writer = new CanonicalWriter();
        writer.Number(Ticket);
        Holder.Write(writer);
        return writer.Taken;
    }

    /// <exception cref="FormatException">The bytes are invalid.</exception>
    public static LeaseAnswer Decode(Value value)
    {
        var reader = new CanonicalReader(value.Bytes.Span);
        return new LeaseAnswer(reader.Number(), LeaseState.Read(ref reader));
    }
}

/// <summary>The answer to <see cref="LeaseCommand.End"/>.</summary>
/// <param name="Holder">If it has another token than the command, nothing was ended.</param>
/// <param name="RemainingMs">The time until the deadline of the ended claim.</param>
internal sealed record EndAnswer(LeaseState Holder, ulong RemainingMs)
{
    public Value Encode()
    {
        var writer = new CanonicalWriter();
        Holder.Write(writer);
        writer.Number(RemainingMs);
        return writer.Taken;
    }

    /// <exception cref="FormatException">The bytes are invalid.</exception>
    public static EndAnswer Decode(Value value)
    {
        var reader = new CanonicalReader(value.Bytes.Span);
        return new EndAnswer(LeaseState.Read(ref reader), reader.Number());
    }
}

/// <summary>
/// What became of a ticket. It is sent to the process of the owner, and in the answer to <see cref="LeaseCommand.Renew"/>.
/// </summary>
/// <param name="IsValid">False: the lease has ended, or the place in the queue is lost.</param>
/// <param name="Token">The fencing token. 0: the owner does not hold the lease.</param>
internal readonly record struct TicketState(ulong Ticket, bool IsValid, ulong Token)
{
    public static Value Encode(ReadOnlySpan<TicketState> states)
    {
        var writer = new CanonicalWriter(capacity: 16 + (states.Length * 12));
        writer.Number((ulong)states.Length);
        foreach (var state in states)
        {
            writer.Number(state.Ticket);
            writer.Flag(state.IsValid);
            writer.Number(state.Token);
        }
        return writer.Taken;
    }

    /// <exception cref="FormatException">The bytes are invalid.</exception>
    public static ImmutableArray<TicketState> Decode(Value value)
    {
        var reader = new CanonicalReader(value.Bytes.Span);
        var states = new TicketState[reader.Count(leastBytes: 3)];
        for (var i = 0; i < states.Length; i++)
            states[i] = new TicketState(reader.Number(), reader.Flag(), reader.Number());
        return ImmutableArray.Create(states);
    }
}
