// A snapshot is handed over as a Stream, and the host decides whether that is a file or memory.
#pragma warning disable RS0030
using System.Globalization;
using Paxos.Protocol.Log;

namespace Paxos.Protocol.Leases;

/// <summary>
/// The state machine that stores leases. A lease has one holder, and a queue of owners that wait for it. If the holder does not renew the
/// lease in time, the lease goes to the next owner in the queue.
/// </summary>
internal sealed class LeaseMachine : IStateMachine
{
    private ClaimTable claims = new();

    // No lease is granted before this time. 0: there is no grace period.
    private ulong graceUntilMs;
    private ulong revision;

    public ulong DueMs => Math.Min(NextExpiryMs, IsInGrace ? graceUntilMs : ulong.MaxValue);

    public long SizeBytes => claims.SizeBytes;

    /// <summary>The lease and the timeout of the holder or waiter with the longest timeout, among those that can renew.</summary>
    public (string Name, ulong TimeoutMs)? LongestClaim =>
        claims.All.Where(claim => claim.Ticket > claims.RevokedThrough).MaxBy(claim => (claim.TimeoutMs, claim.Ticket)) is { } longest
            ? (longest.Name, longest.TimeoutMs)
            : null;

    private ulong NextExpiryMs => claims.NextToExpire?.DueMs ?? ulong.MaxValue;

    private bool IsInGrace => graceUntilMs > 0;

    /// <summary>The topic with the <see cref="LeaseState"/> after each change of the holder.</summary>
    public static string TopicOf(string lease) => "lease/" + lease;

    /// <summary>The topic with the <see cref="TicketState"/> of each ticket that the process has won or lost without asking.</summary>
    public static string TopicOf(UInt128 process) => "process/" + process.ToString("x32", CultureInfo.InvariantCulture);

    public void Apply(in Context context, Value command, IOutput output)
    {
        revision = context.Index;
        if (!context.Rules.ClaimsCanBeEnded && LeaseCommand.IsEnd(command))
            throw new FormatException(LeaseCommand.NoSuchCommand);
        var decoded = LeaseCommand.Decode(command);
        IReadOnlyList<string>? permissions = null;
        if (decoded is LeaseCommand.Restricted restricted)
            (permissions, decoded) = (restricted.Permissions, restricted.Command);
        switch (decoded)
        {
            case LeaseCommand.Acquire m:
                var ticket = Acquire(m, context, output);
                output.Result(new LeaseAnswer(ticket, StateOf(m.Name)).Encode());
                break;
            case LeaseCommand.Renew m:
                var states = new TicketState[m.Tickets.Length];
                for (var i = 0; i < states.Length; i++)
                    states[i] = Renew(m.Tickets[i], permissions, context.TimeMs);
                output.Result(TicketState.Encode(states));
                break;
            case LeaseCommand.Release m:
                if (Find(m.Ticket, permissions) is { } released)
                    Remove(released, context, output);
                break;
            case LeaseCommand.End m:
                output.Result(End(m, context.TimeMs).Encode());
                break;
        }
    }

    public bool MayGrow(Value command) =>
        LeaseCommand.Decode(command) is LeaseCommand.Acquire m
        && (claims.FirstOf(m.Name) is not { } first || (m.Waits && first.Owner != m.Owner && claims.OfOwner(m.Name, m.Owner) is null));

    /// <summary>
    /// In the lost history, any lease may have gone to another owner. So no owner keeps its ticket, and nobody gets a lease during the
    /// grace period. A lease with a holder stays taken until its deadline, because that holder may still be running.
    /// </summary>
    public void OnSuccession(ulong graceMs, in Context context, IOutput output)
    {
        revision = context.Index;
        claims.RevokeAll(context.Index);
        graceUntilMs = graceMs > 0 ? context.TimeMs + graceMs : 0;
        foreach (var waiting in claims.All.Where(claim => claim.Token == 0).ToList())
            Remove(waiting, context, output);
    }

    /// <summary>Ends one claim that was not renewed in time, or grants one lease, so that each change has its own index.</summary>
    public void OnTime(in Context context, IOutput output)
    {
        revision = context.Index;
        if (DueMs > context.TimeMs)
            return;
        if (NextExpiryMs > context.TimeMs)
        {
            EndGrace(context, output);
            return;
        }
        var late = claims.NextToExpire!;
        TellOwner(late, isValid: false, output);
        Remove(late, context, output);
    }

    /// <summary>Answers who holds the lease with this name. <see cref="LeaseState.RevisionOf"/> says how recent the answer is.</summary>
    /// <remarks>It also answers a <see cref="LeaseListing.Question"/>.</remarks>
    public Value Query(Value question)
    {
        if (LeaseListing.RangeIn(question) is { } range)
            return LeaseListing.Encode(range.Page(claims.NamesFrom(range.First)).Select(Listed), range.Limit);
        var writer = new CanonicalWriter();
        StateOf(NameIn(question)).Write(writer);
        writer.Number(revision);
        return writer.Taken;
    }

    public static Value Question(string lease)
    {
        var writer = new CanonicalWriter();
        writer.Text(lease);
        return writer.Taken;
    }

    /// <summary>Returns the name of the lease that the question is about.</summary>
    /// <exception cref="FormatException">The bytes are invalid.</exception>
    public static string NameIn(Value question) => new CanonicalReader(question.Bytes.Span).Text();

    private ulong Acquire(LeaseCommand.Acquire command, in Context context, IOutput output)
    {
        if (IsInGrace && !command.Waits)
            return 0;
        var before = claims.OfOwner(command.Name, command.Owner);
        if (before is { IsEnded: true })
            return 0;
        if (before is not null && before.Process == command.Process)
        {
            // The owner may count with either timeout.
            claims.Set(before with { TimeoutMs = Math.Max(before.TimeoutMs, command.TimeoutMs) });
            Renew(before.Ticket, permissions: null, context.TimeMs);
            return before.Ticket;
        }
        var holds = claims.FirstOf(command.Name) is null || before is { Token: > 0 };
        if (!holds && !command.Waits)
            return 0;
        if (before is not null)
        {
            TellOwner(before, isValid: false, output);
            claims.Remove(before);
        }
        // A late command of an ended process may take the lease over from the current one, which relies on it until its own deadline.
        var dueMs = Math.Max(before?.DueMs ?? 0, context.TimeMs + command.TimeoutMs);
        var claim = new Claim(
            context.Index, command.Name, command.Owner, command.Process, command.TimeoutMs, command.Note, Token: 0, dueMs);
        claims.Add(claim, isFirst: holds);
        if (holds && !IsInGrace)
            Grant(claim, context, output);
        return claim.Ticket;
    }

    /// <param name="permissions">As in <see cref="LeaseCommand.Restricted"/>. Null: all leases.</param>
    private Claim? Find(ulong ticket, IReadOnlyList<string>? permissions) =>
        claims.Find(ticket) is { } claim && (permissions is null || Permission.Covers(permissions, claim.Name, isPrefix: false))
            ? claim
            : null;

    private TicketState Renew(ulong ticket, IReadOnlyList<string>? permissions, ulong timeMs)
    {
        if (ticket <= claims.RevokedThrough || Find(ticket, permissions) is not { IsEnded: false } claim)
            return new TicketState(ticket, IsValid: false, Token: 0);
        claims.Set(claim with { DueMs = Math.Max(claim.DueMs, timeMs + claim.TimeoutMs) });
        return new TicketState(ticket, IsValid: true, claim.Token);
    }

    private EndAnswer End(LeaseCommand.End command, ulong timeMs)
    {
        if (claims.FirstOf(command.Name) is not { Token: > 0 } holder || holder.Token != command.Token)
            return new EndAnswer(StateOf(command.Name), RemainingMs: 0);
        claims.Set(holder with { IsEnded = true });
        return new EndAnswer(StateOf(command.Name), holder.DueMs - Math.Min(timeMs, holder.DueMs));
    }

    // The deadline stays where the last renewal has put it, because the new holder can only count from that renewal.
    private void Grant(Claim claim, in Context context, IOutput output)
    {
        claims.Set(claim with { Token = context.Index });
        output.Notify(TopicOf(claim.Name), StateOf(claim.Name).Encode());
    }

    private void Remove(Claim claim, in Context context, IOutput output)
    {
        claims.Remove(claim);
        if (claim.Token == 0)
            return;
        if (!IsInGrace && claims.FirstOf(claim.Name) is { } next)
            GrantWaiting(next, context, output);
        else
            output.Notify(TopicOf(claim.Name), LeaseState.Free.Encode());
    }

    private void GrantWaiting(Claim claim, in Context context, IOutput output)
    {
        Grant(claim, context, output);
        TellOwner(claims.Find(claim.Ticket)!, isValid: true, output);
    }

    private void EndGrace(in Context context, IOutput output)
    {
        if (claims.NextToGrant is { } first)
            GrantWaiting(first, context, output);
        else
            graceUntilMs = 0;
    }

    private static void TellOwner(Claim claim, bool isValid, IOutput output) =>
        output.Notify(TopicOf(claim.Process), TicketState.Encode([new TicketState(claim.Ticket, isValid, isValid ? claim.Token : 0)]));

    private ListedLease Listed(string name) => new(
        name,
        StateOf(name),
        [.. claims.QueueOf(name).Where(claim => claim.Token == 0).Take(LeaseListing.MaxWaiters).Select(claim => claim.Owner)]);

    private LeaseState StateOf(string name) => claims.FirstOf(name) switch
    {
        null => LeaseState.Free,
        { Token: 0 } => LeaseState.Free with { Waiting = claims.QueueOf(name).Count },
        var holder => new LeaseState(holder.Ticket, holder.Token, holder.Owner, holder.Note, claims.QueueOf(name).Count - 1),
    };

    public ISnapshotView Freeze() => new View([.. claims.All], claims.RevokedThrough, graceUntilMs);

    public void OnRestored(ulong index) => revision = index;

    public void Restore(Stream snapshot)
    {
        claims = new ClaimTable();
        try
        {
            var header = new CanonicalReader(SnapshotFrames.Read(snapshot));
            var left = header.Number();
            (var revokedThrough, graceUntilMs) = header.Remaining > 0 ? (header.Number(), header.Number()) : default;
            var ended = new ulong[header.Remaining > 0 ? header.Count() : 0];
            for (var i = 0; i < ended.Length; i++)
                ended[i] = header.Number();
            claims.RevokeAll(revokedThrough);
            while (left > 0)
            {
                var reader = new CanonicalReader(SnapshotFrames.Read(snapshot));
                if (reader.Remaining == 0)
                    throw new FormatException("a frame is empty");
                for (; reader.Remaining > 0; left--)
                {
                    var claim = Claim.Read(ref reader);
                    if (left == 0 || claims.Find(claim.Ticket) is not null)
                        throw new FormatException("there are more claims than the header says, or a ticket is there twice");
                    claims.Add(claim, isFirst: false);
                }
            }
            foreach (var ticket in ended)
                claims.Set((claims.Find(ticket) ?? throw new FormatException("an ended claim is missing")) with { IsEnded = true });
        }
        catch (FormatException e)
        {
            throw new InvalidDataException($"The snapshot does not contain valid leases: {e.Message}.", e);
        }
    }

    // Claims are written in the order of their queues. The holder comes first, because its ticket can be higher than those of the waiting
    // owners.
    private sealed class View(Claim[] claims, ulong revokedThrough, ulong graceUntilMs) : ISnapshotView
    {
        public void Write(Stream snapshot)
        {
            var writer = new CanonicalWriter();
            writer.Number((ulong)claims.Length);
            var ended = claims.Where(claim => claim.IsEnded).Select(claim => claim.Ticket).Order().ToList();
            if (revokedThrough > 0 || ended.Count > 0)
            {
                writer.Number(revokedThrough);
                writer.Number(graceUntilMs);
            }
            if (ended.Count > 0)
            {
                writer.Number((ulong)ended.Count);
                ended.ForEach(writer.Number);
            }
            SnapshotFrames.Write(snapshot, writer);
            foreach (var claim in claims.OrderBy(claim => claim.Token == 0).ThenBy(claim => claim.Ticket))
            {
                claim.Write(writer);
                if (writer.Written.Length > SnapshotFrames.FrameBytes)
                    SnapshotFrames.Write(snapshot, writer);
            }
            if (writer.Written.Length > 0)
                SnapshotFrames.Write(snapshot, writer);
        }
    }
}
