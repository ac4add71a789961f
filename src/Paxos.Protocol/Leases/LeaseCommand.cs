using System.Collections.Immutable;

namespace Paxos.Protocol.Leases;

/// <summary>A command for the <see cref="LeaseMachine"/>.</summary>
internal closed record LeaseCommand
{
    /// <summary>The maximum size of a lease's name and of its owner's name, in bytes of UTF-8.</summary>
    public const int MaxNameBytes = 512;

    /// <summary>The maximum size of the text that a holder publishes, in bytes of UTF-8.</summary>
    public const int MaxNoteBytes = 4096;

    /// <summary>A day.</summary>
    public const ulong MaxTimeoutMs = 24 * 60 * 60 * 1000;

    /// <summary>A longer list of tickets must be split.</summary>
    public const int MaxTickets = 50_000;

    public const string NoSuchCommand = "no such command";

    private const byte EndKind = 6;

    /// <summary>Asks for a lease. If the same process of the owner asks again, it keeps its ticket.</summary>
    /// <param name="Owner">The lease belongs to this name. Another process of the same owner takes the lease over at once.</param>
    /// <param name="Process">A random number for each process of an owner.</param>
    /// <param name="TimeoutMs">The lease ends after this much log time without a renewal, 1 ms to a day.</param>
    /// <param name="Waits">True: if the lease is taken, the owner waits in a queue, and must renew its ticket meanwhile.</param>
    /// <param name="Note">A text that everybody can read while the owner holds the lease.</param>
    public sealed record Acquire(string Name, string Owner, UInt128 Process, ulong TimeoutMs, bool Waits, string Note) : LeaseCommand;

    /// <summary>Renews all these leases, and these places in queues.</summary>
    public sealed record Renew(ImmutableArray<ulong> Tickets) : LeaseCommand;

    /// <summary>Gives up a lease, or a place in a queue.</summary>
    /// <remarks>
    /// The process may ask for the same lease again only when it knows that this command was applied, or that the ticket has ended.
    /// Otherwise it could get the same ticket again, and a late copy of this command would give the lease to another owner.
    /// </remarks>
    public sealed record Release(ulong Ticket) : LeaseCommand;

    /// <summary>Ends the claim that holds a lease with this token. The result is an <see cref="EndAnswer"/>.</summary>
    /// <remarks>
    /// The claim fails all later renewals and acquisitions. It keeps the lease until its deadline or its release, because its owner may
    /// rely on the last renewal until then.
    /// </remarks>
    public sealed record End(string Name, ulong Token) : LeaseCommand;

    /// <summary>
    /// A command of a user who may change only some leases. The tickets of all other leases count as ended. A ticket does not say to which
    /// lease it belongs, so only the state machine can check this.
    /// </summary>
    /// <param name="Permissions">What the user may change.</param>
    /// <param name="Command">A <see cref="Renew"/> or <see cref="Release"/>.</param>
    public sealed record Restricted(ImmutableArray<string> Permissions, LeaseCommand Command) : LeaseCommand;

    /// <summary>What is wrong with the command and what to do, or null. A command with a problem must not be proposed.</summary>
    public string? Problem => this switch
    {
        Acquire { TimeoutMs: 0 or > MaxTimeoutMs } m => $"The timeout of the lease is {m.TimeoutMs} ms: give 1 ms to 24 hours.",
        Acquire m => TextRules.Problem("name of the lease", m.Name, MaxNameBytes)
            ?? TextRules.Problem("owner of the lease", m.Owner, MaxNameBytes)
            ?? (m.Note.Length == 0 ? null : TextRules.Problem("text of the holder", m.Note, MaxNoteBytes)),
        End m => TextRules.Problem("name of the lease", m.Name, MaxNameBytes),
        Renew { Tickets.Length: > MaxTickets } m => $"{m.Tickets.Length} tickets are too many for one command: the limit is {MaxTickets}.",
        _ => null,
    };

    /// <summary>Returns true for an <see cref="End"/>, without decoding the command.</summary>
    public static bool IsEnd(Value command) => command.Bytes.Span is [EndKind, ..];

    public Value Encode()
    {
        var writer = new CanonicalWriter();
        Write(writer);
        return writer.Taken;
    }

    private void Write(CanonicalWriter writer)
    {
        switch (this)
        {
            case Acquire m:
                writer.Number(1);
                writer.Text(m.Name);
                writer.Text(m.Owner);
                writer.Incarnation(new Incarnation(m.Process));
                writer.Number(m.TimeoutMs);
                writer.Flag(m.Waits);
                writer.Text(m.Note);
                break;
            case Renew m:
                writer.Number(2);
                writer.Number((ulong)m.Tickets.Length);
                foreach (var ticket in m.Tickets)
                    writer.Number(ticket);
                break;
            case Release m:
                writer.Number(3);
                writer.Number(m.Ticket);
                break;
            case End m:
                writer.Number(EndKind);
                writer.Text(m.Name);
                writer.Number(m.Token);
                break;
            case Restricted m:
                // Without a folder, the command has the form with plain prefixes, which all log rules have.
                var hasFolder = m.Permissions.Any(Permission.IsFolder);
                writer.Number(hasFolder ? 5UL : 4);
                writer.Number((ulong)m.Permissions.Length);
                foreach (var permission in m.Permissions)
                    writer.Text(hasFolder ? permission : Permission.Stem(permission).ToString());
                m.Command.Write(writer);
                break;
        }
    }

    /// <exception cref="FormatException">The bytes are not a valid command.</exception>
    public static LeaseCommand Decode(Value command)
    {
        var reader = new CanonicalReader(command.Bytes.Span);
        var kind = reader.Number();
        var decoded = kind switch
        {
            4 or 5 => new Restricted(DecodePermissions(ref reader, arePrefixes: kind == 4), Decode(reader.Number(), ref reader)),
            // Only in the form that IsEnd knows, so that no other spelling of the number passes the check of the permission.
            EndKind when IsEnd(command) => new End(reader.Text(), reader.Number()),
            _ => Decode(kind, ref reader),
        };
        return reader.Remaining == 0 ? decoded : throw new FormatException("there are bytes after the command");
    }

    private static LeaseCommand Decode(ulong kind, ref CanonicalReader reader) => kind switch
    {
        1 => new Acquire(reader.Text(), reader.Text(), reader.Incarnation().Number, reader.Number(), reader.Flag(), reader.Text()),
        2 => new Renew(DecodeTickets(ref reader)),
        3 => new Release(reader.Number()),
        _ => throw new FormatException(NoSuchCommand),
    };

    private static ImmutableArray<string> DecodePermissions(ref CanonicalReader reader, bool arePrefixes)
    {
        var permissions = new string[reader.Count()];
        for (var i = 0; i < permissions.Length; i++)
            permissions[i] = arePrefixes ? Permission.OfPrefix(reader.Text()) : reader.Text();
        return ImmutableArray.Create(permissions);
    }

    private static ImmutableArray<ulong> DecodeTickets(ref CanonicalReader reader)
    {
        var tickets = new ulong[reader.Count()];
        for (var i = 0; i < tickets.Length; i++)
            tickets[i] = reader.Number();
        return ImmutableArray.Create(tickets);
    }
}
