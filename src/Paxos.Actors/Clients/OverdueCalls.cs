using Akka.Actor;
using Paxos.Actors.ClientWire;
using Paxos.Protocol;

namespace Paxos.Actors.Clients;

/// <summary>
/// Finds the calls that other members get too, before the client gives up on a member that hangs or is cut off. A session may end before
/// that, so its renewal cannot wait. A decision needs no leader, so it need not wait.
/// </summary>
/// <remarks>
/// All copies of a renewal end in the same log. So a member gets one call of a service as a probe, and the others only if it answers first.
/// </remarks>
/// <param name="patience">A renewal is overdue after this time.</param>
internal sealed class OverdueCalls(PendingCalls pending, TimeSpan patience)
{
    private readonly Dictionary<ServiceRoute, Renewals> renewals = [];
    private readonly CallQueue decisions = new(pending, static (call, _) => !call.Done.IsCompleted);

    // A little less than two ticks of the client, unless the decisions of this cluster are slow.
    private readonly AnswerTimes decisionTimes = new(new RetryDelays(patience * 0.75, patience * 8));

    // Decisions are overdue only if the member answers none of them. Copies would add to the load of a member that is just busy.
    private TimeSpan progressAt;

    // Includes the canceled ones. Otherwise callers with a short timeout would never see a stall.
    private int decisionCount;

    public void Add(PendingCall call, TimeSpan now)
    {
        if (call.IsRenewal)
            (renewals.GetValueOrDefault(call.Route) ?? (renewals[call.Route] = new(pending, patience))).Calls.Add(call, now);
        if (!call.IsOfDecision)
            return;
        if (decisionCount++ == 0)
            progressAt = now;
        decisions.Add(call, now);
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
        // Reading First drops the calls that have ended.
        if (call.IsRenewal && renewals.GetValueOrDefault(call.Route) is { Calls.First: null })
            renewals.Remove(call.Route);
        if (!call.IsOfDecision)
            return;
        decisionCount--;
        _ = decisions.First;
    }

    public bool IsAny(TimeSpan now) => AreDecisionsStalled(now) || renewals.Values.Any(ofRoute => ofRoute.ProbeAt(now) is not null);

    /// <summary>Returns a probe for each service with overdue renewals, unless this member has that probe.</summary>
    public List<PendingCall> TakeRenewals(Address member, TimeSpan now) =>
        [.. renewals.Values.Select(ofRoute => ofRoute.ProbeAt(now)).OfType<PendingCall>().Where(call => call.TryProbe(member))];

    /// <summary>As <see cref="TakeRenewals"/>. The next member gets a probe only later, because proposers disturb each other.</summary>
    public List<PendingCall> TakeDecisions(Address member, TimeSpan now)
    {
        if (!AreDecisionsStalled(now) || decisions.Rotate(now) is not { } call || !call.TryProbe(member))
            return [];
        progressAt = now;
        return [call];
    }

    /// <summary>Returns the overdue calls of the route that this member does not have yet.</summary>
    public List<PendingCall> TakeAll(ServiceRoute route, Address member, TimeSpan now)
    {
        var overdue = route.Service == Services.Decisions
            ? decisions.Through(now)
            : renewals.GetValueOrDefault(route)?.Calls.Through(now - patience) ?? [];
        return [.. overdue.Where(call => call.TryCopy(member))];
    }

    private bool AreDecisionsStalled(TimeSpan now) => decisionCount > 0 && now - progressAt >= decisionTimes.Wait();

    private sealed class Renewals(PendingCalls pending, TimeSpan patience)
    {
        private PendingCall? probe;
        private TimeSpan chosenAt;

        public CallQueue Calls { get; } = new(pending, static (_, _) => true);

        // The overdue calls take turns, because the copies of a probe may be lost or refused.
        public PendingCall? ProbeAt(TimeSpan now)
        {
            if (probe is not null && !pending.Contains(probe))
                probe = null;
            if ((probe is null || now - chosenAt >= 2 * patience) && now - Calls.First?.Since >= patience)
                (probe, chosenAt) = (Calls.Rotate(now), now);
            return probe;
        }
    }
}
