using Akka.Actor;
using Paxos.Protocol;

namespace Paxos.Actors.Clients;

/// <summary>
/// Finds the calls that other members get too, before the client gives up on a member that hangs or is cut off. A session may end before
/// that, so its renewal cannot wait. A decision needs no leader, so it need not wait.
/// </summary>
/// <param name="patience">A renewal is overdue after this time.</param>
internal sealed class OverdueCalls(TimeSpan patience)
{
    private readonly SortedDictionary<ulong, (PendingCall Call, TimeSpan DueAt)> renewals = [];
    private readonly Dictionary<ulong, PendingCall> decisions = [];

    // A little less than two ticks of the client, unless the decisions of this cluster are slow.
    private readonly AnswerTimes decisionTimes = new(new RetryDelays(patience * 0.75, patience * 8));

    // Decisions are overdue only if the member answers none of them. Copies would add to the load of a member that is just busy.
    private TimeSpan progressAt;

    public void Add(PendingCall call, TimeSpan now)
    {
        if (call.IsRenewal)
            renewals.Add(call.Call.Id, (call, now + patience));
        if (!call.IsOfDecision)
            return;
        if (decisions.Count == 0)
            progressAt = now;
        decisions.Add(call.Call.Id, call);
    }

    public void OnAnswered(PendingCall call, Address member, TimeSpan now)
    {
        if (!call.IsOfDecision || call.SentTo != member)
            return;
        // The time of a call that has changed its member would include the failover.
        if (call.FirstSentTo == member)
            decisionTimes.Add((ulong)(now - call.SentAt).TotalMilliseconds, repeatedMs: 0);
        progressAt = now;
    }

    public void Remove(PendingCall call)
    {
        if (call.IsRenewal)
            renewals.Remove(call.Call.Id);
        else if (call.IsOfDecision)
            decisions.Remove(call.Call.Id);
    }

    public bool IsAny(TimeSpan now) => AreDecisionsStalled(now) || renewals.Values.Any(renewal => renewal.DueAt <= now);

    /// <summary>Returns the overdue renewals that this member does not have yet. Each member gets a renewal once.</summary>
    public IEnumerable<PendingCall> TakeRenewals(Address member, TimeSpan now) =>
        Take(renewals.Values.Where(renewal => renewal.DueAt <= now).Select(renewal => renewal.Call), member);

    /// <summary>As <see cref="TakeRenewals"/>. The next member gets them only later, because proposers disturb each other.</summary>
    public IEnumerable<PendingCall> TakeDecisions(Address member, TimeSpan now)
    {
        var taken = AreDecisionsStalled(now) ? Take(decisions.Values.Where(call => !call.Done.IsCompleted), member) : [];
        if (taken.Count > 0)
            progressAt = now;
        return taken;
    }

    private bool AreDecisionsStalled(TimeSpan now) => decisions.Count > 0 && now - progressAt >= decisionTimes.Wait();

    private static List<PendingCall> Take(IEnumerable<PendingCall> calls, Address member) =>
        [.. calls.Where(call => call.SentTo != member && call.CopiedTo.Add(member))];
}
