using Akka.Actor;
using Paxos.Actors.ClientWire;
using Fitness = Paxos.Actors.Wire.Proto.Fitness;

namespace Paxos.Actors.Clients;

/// <summary>
/// Chooses the member for a client's calls to one service. That is the client's home member, unless another one serves it better.
/// </summary>
/// <remarks>
/// A member may not know that it is sick. So a call that takes too long is hedged: a second member gets a copy. If the copy is answered
/// first, the other calls follow. A cluster that is just busy gets one more call, instead of all calls twice.
/// </remarks>
/// <param name="patience">The shortest time after which a member counts as silent, and a call as overdue.</param>
internal sealed class ServiceRoute(string service, TimeSpan patience, PendingCalls pending)
{
    // For this many times the patience, so that calls do not return to a disk that fails now and then.
    private const int SuspicionFactor = 10;

    private readonly Dictionary<Address, TimeSpan> suspectedUntil = [];

    // The calls that may be hedged, by the time at which they left. The few that have been probes are in the list instead.
    private readonly CallQueue sent = new(pending, static (call, sentAt) => call.MayHedge && call.SentAt == sentAt);
    private readonly List<PendingCall> probes = [];
    private Address? winner;
    private TimeSpan lastLatency;
    private TimeSpan hedgedAt;

    private enum Rank
    {
        Serves,
        Suspected,
        Delays,
        Refuses,
        Lacks,
    }

    public string Service => service;

    /// <summary>The member that gets the calls. Null: the home member does.</summary>
    public SelectedMember? Detour { get; set; }

    public TimeSpan UsedAt { get; set; }

    /// <summary>True if a call has succeeded, which proves that the cluster has the service.</summary>
    public bool WasServed { get; set; }

    /// <summary>The call that is to be hedged, or null.</summary>
    public PendingCall? Overdue { get; private set; }

    /// <summary>Returns the best member. Among equals, the winner of a hedge comes first, and then the present member.</summary>
    public SelectedMember Choose(SelectedMember home, IEnumerable<SelectedMember> others, TimeSpan now)
    {
        var present = Detour ?? home;
        foreach (var member in (SelectedMember[])[home, present])
        {
            if (member.FitnessFor(service) > Fitness.Serves)
                Suspect(member.Address, now);
        }
        (var favorite, winner) = (winner, null);
        if (RankOf(home, now) == Rank.Serves)
            return home;
        return others.Where(other => IsKnown(other, now)).Prepend(home).Prepend(present)
            .MinBy(member => (RankOf(member, now), member.Address != favorite))!;
    }

    /// <summary>Returns true if nothing is known against the member that gets the calls.</summary>
    public bool IsServed(SelectedMember home, TimeSpan now) => RankOf(Detour ?? home, now) == Rank.Serves;

    public void Suspect(Address member, TimeSpan now) => suspectedUntil[member] = now + (SuspicionFactor * patience);

    public void OnHedgeWon(Address by, Address against, TimeSpan now)
    {
        Suspect(against, now);
        suspectedUntil.Remove(winner = by);
    }

    /// <summary>Calls that are slow everywhere are hedged later, but still well before their deadline.</summary>
    public void OnLatency(TimeSpan latency) => lastLatency = latency < 3 * patience ? latency : 3 * patience;

    public void OnSent(PendingCall call)
    {
        if (call.MayHedge)
            sent.Add(call, call.SentAt);
    }

    /// <summary>Chooses the call that is to be hedged. An earlier probe comes last, because it may have been to all members.</summary>
    public void OnTick(SelectedMember? home, TimeSpan now)
    {
        for (; sent.First is ({ IsProbe: true } probe, _); sent.RemoveFirst())
            probes.Add(probe);
        probes.RemoveAll(probe => !pending.Contains(probe));
        Overdue = home is null ? null
            : sent.First is var (oldest, _) && IsOverdue(oldest, Detour ?? home, now) ? oldest
            : probes.Where(probe => probe.MayHedge && IsOverdue(probe, Detour ?? home, now)).MinBy(probe => probe.CopiedTo.Count);
    }

    /// <summary>Returns the call of which this member is to get a copy, or null. Each member gets a call once.</summary>
    public PendingCall? TakeHedge(SelectedMember member, SelectedMember home, TimeSpan now)
    {
        var present = (Detour ?? home).FitnessFor(service);
        // The fitness for the registers is that of their worst group, which may not be the call's.
        var mayServe = member.FitnessFor(service) is { } fitness
            && (fitness == Fitness.Serves || (service == Services.Registers && member.Leader is not null && fitness <= present));
        if (!mayServe || Overdue is not { MayHedge: true } call || !call.TryProbe(member.Address))
            return null;
        (Overdue, hedgedAt) = (null, now);
        return call;
    }

    private bool IsOverdue(PendingCall call, SelectedMember member, TimeSpan now)
    {
        var limit = TimeSpan.FromTicks(Math.Max((patience + member.RoundTrip).Ticks, 2 * lastLatency.Ticks));
        return now - call.SentAt >= limit && now - hedgedAt >= limit;
    }

    private bool IsKnown(SelectedMember member, TimeSpan now) => now - member.HeardAt <= patience && member.FitnessFor(service) is not null;

    private Rank RankOf(SelectedMember member, TimeSpan now) => member.FitnessFor(service) switch
    {
        Fitness.Delays => Rank.Delays,
        Fitness.Refuses => Rank.Refuses,
        > Fitness.Refuses => Rank.Lacks,
        _ when member.HasMissedPing(now, patience) => Rank.Delays,
        _ when suspectedUntil.GetValueOrDefault(member.Address) > now => Rank.Suspected,
        _ => Rank.Serves,
    };
}
