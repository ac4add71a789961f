using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Healing;

/// <summary>A node that asks to become a member.</summary>
/// <param name="HasData">True if it has been a member.</param>
internal sealed record Applicant(Member Member, string Address, bool HasData, TimeSpan FirstHeard, TimeSpan LastHeard);

/// <summary>Measures for how long each member has been heard or silent, and keeps the applicants.</summary>
internal sealed class Attendance(NodeId self, HealingPolicy policy)
{
    private readonly List<Applicant> applicants = [];
    private Dictionary<Member, (bool IsHeard, TimeSpan Since)> members = [];
    private Dictionary<Member, TimeSpan> fullSince = [];
    private ulong? lastLookMs;

    // The time during which this process has run and looked. Its own pause must not count as the silence of others.
    private TimeSpan clock;

    /// <summary>In the order of their arrival.</summary>
    public IReadOnlyList<Applicant> Applicants => applicants;

    public bool IsHeard(Member member) => members[member].IsHeard;

    public bool IsHeardFor(Member member, TimeSpan time) => IsHeard(member) && clock - members[member].Since >= time;

    // One late Hello of a node that has ended is not enough.
    public bool IsStable(Applicant applicant) => applicant.LastHeard - applicant.FirstHeard >= policy.StableAfter;

    public TimeSpan SilenceOf(Member member) => IsHeard(member) ? TimeSpan.Zero : clock - members[member].Since;

    /// <summary>Returns for how long the member has been heard with a full disk, or null.</summary>
    public TimeSpan? FullFor(Member member) => fullSince.TryGetValue(member, out var since) ? clock - since : null;

    /// <summary>Call it after <see cref="Look"/>.</summary>
    public void LookAtDisks(Predicate<Member> isFull) => fullSince = members.Keys
        .Where(member => IsHeard(member) && isFull(member))
        .ToDictionary(member => member, member => fullSince.GetValueOrDefault(member, clock));

    public void OnApplicant(Member from, string address, bool hasData)
    {
        var index = applicants.FindIndex(applicant => applicant.Member == from);
        if (index >= 0)
            applicants[index] = applicants[index] with { Address = address, HasData = hasData, LastHeard = clock };
        else if (applicants.Count < ClusterSearch.MaxNodes)
            applicants.Add(new Applicant(from, address, hasData, clock, clock));
    }

    /// <param name="hearsQuorum">False: this node may be the one that is cut off, so all times begin again.</param>
    public void Look(Configuration current, Connectivity connectivity, bool hearsQuorum, ulong nowMs)
    {
        clock += TimeSpan.FromMilliseconds(Math.Min(nowMs - (lastLookMs ?? nowMs), policy.SilentAfter.TotalMilliseconds / 2));
        lastLookMs = nowMs;
        members = current.Voters.Concat(current.Learners).ToDictionary(member => member, member =>
        {
            // One broken link does not make a member silent.
            var isHeard = member.Id == self || connectivity.Hears(member.Id) || connectivity.Heard.Values.Any(pong => pong.Hears.Contains(member.Id));
            return hearsQuorum && members.TryGetValue(member, out var last) && last.IsHeard == isHeard ? last : (isHeard, clock);
        });
        applicants.RemoveAll(applicant =>
            clock - applicant.LastHeard >= policy.SilentAfter
            || current.Names(applicant.Member)
            || (applicant.HasData && !current.Healing.Evicted.Contains(applicant.Member)));
    }
}
