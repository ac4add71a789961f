using Paxos.Protocol;
using Paxos.Protocol.Leases;
using Paxos.Scenarios.Invariants;

namespace Paxos.Verification.Simulation;

/// <summary>
/// Checks that no two owners rely on the same lease at the same time, measured by the virtual time, and that each new holder has a higher
/// fencing token.
/// </summary>
internal sealed class LeaseChecker(LogInvariants invariants, Marks marks)
{
    private readonly List<HeldLease> known = [];
    private readonly Dictionary<string, LeaseState> holders = new(StringComparer.Ordinal);
    private readonly Dictionary<string, ulong> tokens = new(StringComparer.Ordinal);
    private ulong changedIndex;

    // The index at which an admin has first ended each ticket.
    private readonly Dictionary<ulong, ulong> endedAt = [];

    /// <summary>The leases that have had a holder, with the newest state.</summary>
    public IReadOnlyDictionary<string, LeaseState> Holders => holders;

    /// <summary>A process has this lease, or waits for it.</summary>
    public void Add(HeldLease lease) => known.Add(lease);

    /// <summary>The process has ended, or does not rely on this lease any more.</summary>
    public void Remove(HeldLease lease) => known.Remove(lease);

    /// <summary>
    /// An owner may rely on this lease now. Only a renewal or a grant makes a lease valid, so a check after each of them finds every
    /// moment at which two owners rely on one lease.
    /// </summary>
    public void Check(HeldLease mine)
    {
        if (mine.IsValid && known.Find(other => other != mine && other.Lease == mine.Lease && other.IsValid) is { } other)
            invariants.Break(LogInvariant.OneHolder, $"{mine} and {other} rely on lease '{mine.Lease}' at the same time");
    }

    /// <summary>A node has applied a change of the holder. Only the first node that does so is checked.</summary>
    /// <param name="index">The index of the change in the log.</param>
    /// <param name="hasExpired">True if the earlier holder did not renew the lease in time.</param>
    public void Changed(string lease, LeaseState holder, ulong index, bool hasExpired)
    {
        if (index <= changedIndex)
            return;
        changedIndex = index;
        var before = holders.GetValueOrDefault(lease, LeaseState.Free);
        holders[lease] = holder;
        // A process of the same owner takes over only from a process that has ended.
        if (known.Find(other => other.Lease == lease && other.Owner != holder.Owner && other.IsValid) is { } other)
            invariants.Break(LogInvariant.OneHolder, $"{other} relies on lease '{lease}', and the log has given it to {Describe(holder)}");
        marks.Hit(hasExpired, LeaseMarks.Expired);
        marks.Hit(hasExpired && known.Exists(each => each.Lease == lease && each.Hold.Token == before.Token), LeaseMarks.GivenUpFirst);
        if (holder.Token == 0)
            return;
        marks.Hit(holder.Owner == before.Owner, LeaseMarks.TakenOver);
        var highest = tokens.GetValueOrDefault(lease);
        if (holder.Token <= highest)
            invariants.Break(LogInvariant.OneHolder, $"{Describe(holder)} got lease '{lease}', and an earlier holder had token {highest}");
        tokens[lease] = holder.Token;
    }

    /// <summary>A node has applied a command. Checks that no later command accepts a ticket that an admin has ended.</summary>
    public void Answered(LeaseCommand command, Value result, ulong index)
    {
        switch (command)
        {
            case LeaseCommand.End end when EndAnswer.Decode(result).Holder is var holder && holder.Token == end.Token:
                if (endedAt.TryAdd(holder.Ticket, index))
                    marks.Hit(known.Exists(each => each.Ticket == holder.Ticket && each.IsValid), LeaseMarks.Ended);
                break;
            case LeaseCommand.Renew:
                foreach (var state in TicketState.Decode(result))
                    CheckEnded(state.Ticket, state.IsValid, index, LeaseMarks.EndedRenewal);
                break;
            case LeaseCommand.Acquire acquire when LeaseAnswer.Decode(result) is var answer && answer.Holder.Owner == acquire.Owner:
                CheckEnded(answer.Holder.Ticket, answer.Ticket != 0, index, LeaseMarks.EndedAcquisition);
                break;
        }
    }

    private void CheckEnded(ulong ticket, bool isAccepted, ulong index, string mark)
    {
        if (!endedAt.TryGetValue(ticket, out var ended) || index < ended)
            return;
        marks.Hit(true, mark);
        if (isAccepted)
            invariants.Break(LogInvariant.OneHolder, $"ticket {ticket} was accepted at index {index}, after an admin had ended it");
    }

    private static string Describe(LeaseState holder) => holder.Token == 0 ? "nobody" : $"{holder.Owner} with token {holder.Token}";
}
