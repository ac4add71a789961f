using static System.FormattableString;

namespace Paxos.Protocol.Healing;

/// <summary>The changes that self-healing may make to one configuration, and what it waits for.</summary>
/// <remarks>
/// A seat is a vote that a member has, or gets when it has caught up. The seat of the <see cref="HealingState.Outgoing"/> voter does not
/// count, because its successor has it already. The invariant: no step lowers the number of seats.
/// </remarks>
internal sealed class HealingPlan
{
    private readonly Configuration current;
    private readonly Attendance attendance;
    private readonly HealingPolicy policy;
    private readonly List<Member> seated;

    // The learners that may get a seat.
    private readonly List<Member> spares;

    // The spares that could vote now. Full ones come last: they are better than a dead voter, because they can vote in the logs.
    private readonly List<Member> ready = [];
    private readonly List<HealingStep> steps = [];
    private readonly List<string> waits = [];

    public HealingPlan(Configuration current, Attendance attendance, HealingPolicy policy, Func<Member, string?> whyUnfit)
    {
        (this.current, this.attendance, this.policy) = (current, attendance, policy);
        seated = [.. current.Voters, .. current.Learners.Where(learner => current.Joining.Contains(learner.Id))];
        spares = [.. current.Learners.Except(seated).Where(learner => !policy.FixedLearners.Contains(learner.Id))];
        foreach (var spare in spares.Where(spare => attendance.IsHeardFor(spare, policy.StableAfter)).OrderBy(IsFull))
        {
            if (whyUnfit(spare) is { } why)
                waits.Add(why);
            else
                ready.Add(spare);
        }
        var outgoing = current.Find(current.Healing.Outgoing);
        var catchingUp = seated.Except(current.Voters).Where(member => member != outgoing && attendance.SilenceOf(member) < policy.ReplaceAfter).ToList();
        catchingUp.ForEach(AwaitVote);
        if (catchingUp.Count > 0)
            return;
        var applicants = StableApplicants();
        if (outgoing is not null)
            FinishExchange(outgoing.Value);
        ReplacePredecessors(applicants);
        if (outgoing is null)
            FillSeats();
        AdmitLearners(applicants);
        foreach (var spare in spares.Where(IsGone))
            Evict(spare, $"Learner {spare.Id} is evicted, because it has been silent for {Silence(spare)}.");
    }

    /// <summary>Alternatives, the most urgent first. Only one of them can be made.</summary>
    public IReadOnlyList<HealingStep> Steps => steps;

    public IReadOnlyList<string> Waits => waits;

    private int MissingSeats => Math.Max(0, policy.Voters - seated.Count);

    /// <remarks>An even number of voters survives no more losses than one voter less, and has one more node that can fail.</remarks>
    public static int SparesToGrow(int seats) => seats % 2 == 0 ? 1 : 2;

    private void AwaitVote(Member joining)
    {
        waits.Add($"Node {joining.Id} gets its vote when it has caught up.");
        if (current.Voters.Length < policy.Voters && current.Healing.Outgoing == default && attendance.IsHeardFor(joining, policy.EvictAfter))
            OfferSuccessors(joining, $"has not caught up in {Text(policy.EvictAfter)}");
    }

    private List<Applicant> StableApplicants()
    {
        var byId = attendance.Applicants.GroupBy(applicant => applicant.Member.Id).ToLookup(same => same.Count() == 1);
        // A node that restarts empty overlaps with its last process for a moment. That is not worth a message.
        waits.AddRange(byId[false].Where(same => same.All(attendance.IsStable)).Select(same =>
            $"The nodes at {string.Join(" and ", same.Select(applicant => applicant.Address))} have the same id {same.Key}. Give each its own."));
        return [.. byId[true].Select(same => same.Single()).Where(attendance.IsStable)];
    }

    // The outgoing voter may have come back. It must then not leave while another voter is missing.
    private void FinishExchange(Member outgoing)
    {
        if (!attendance.IsHeard(outgoing) || seated.TrueForAll(attendance.IsHeard))
            Evict(outgoing, $"Node {outgoing.Id} is evicted, because another node has taken its place.");
        else
            waits.Add($"Node {outgoing.Id} is back, and stays while another voter is silent.");
        foreach (var other in seated.Where(member => member != outgoing && IsGone(member)))
            Evict(other, $"Node {other.Id} is evicted instead of {outgoing.Id}, because it has been silent for {Silence(other)}.");
    }

    private void ReplacePredecessors(List<Applicant> applicants)
    {
        foreach (var (member, address, _, _, _) in applicants)
        {
            if (current.Find(member.Id) is not { } predecessor)
                continue;
            if (attendance.SilenceOf(predecessor) >= policy.ReplaceAfter && current.Voters.Any(voter => voter != predecessor))
                Offer(member.Id, current.Replace(member, address), $"The empty node {member.Id} at {address} replaces its predecessor, which has been silent for {Silence(predecessor)}.");
            else if (attendance.IsHeard(predecessor))
                waits.Add($"The empty node at {address} has the id of member {member.Id}, which still answers. Give each node its own id.");
            else
                waits.Add($"The empty node {member.Id} at {address} waits until its predecessor has been silent for {Text(policy.ReplaceAfter)}.");
        }
    }

    private void FillSeats()
    {
        foreach (var silent in seated.Where(member => !attendance.IsHeard(member)))
            BeginExchange(silent);
        foreach (var full in seated.Where(IsFull))
            ExchangeFull(full);
        if (MissingSeats == 0)
            return;
        if (ready.Count < SparesToGrow(seated.Count))
        {
            waits.Add($"The cluster has {seated.Count} of {policy.Voters} voters, and too few learners for the next odd number. Start more nodes.");
            return;
        }
        foreach (var spare in ready)
            Offer(spare.Id, current.Promote(spare.Id), $"Learner {spare.Id} becomes a voter, because the cluster has {seated.Count} of {policy.Voters}.");
    }

    private void BeginExchange(Member silent)
    {
        if (!IsGone(silent))
        {
            waits.Add($"Node {silent.Id} is silent. It counts as gone after {Text(policy.EvictAfter)}.");
            return;
        }
        if (ready.Count == 0 || seated.Count >= Configuration.MaxVoters)
        {
            waits.Add($"Node {silent.Id} is gone, but no learner can take its place. Start it again, or start another node.");
            return;
        }
        OfferSuccessors(silent, $"has been silent for {Silence(silent)}");
    }

    private void ExchangeFull(Member full)
    {
        if (!StaysFull(full))
            waits.Add($"The disk of node {full.Id} is full. Another node takes its place after {Text(policy.EvictAfter)}.");
        else if (ready.TrueForAll(IsFull) || seated.Count >= Configuration.MaxVoters)
            waits.Add($"The disk of node {full.Id} is full, but no learner can take its place. Free some space, or start another node.");
        else
            OfferSuccessors(full, $"has had a full disk for {Text(attendance.FullFor(full)!.Value)}", needsRoom: true);
    }

    // The successor gets its vote first, so the number of voters does not fall.
    private void OfferSuccessors(Member outgoing, string why, bool needsRoom = false)
    {
        foreach (var spare in ready.Where(spare => !needsRoom || !IsFull(spare)))
        {
            var next = current.Promote(spare.Id);
            Offer(spare.Id, next.With(next.Healing with { Outgoing = outgoing.Id }), $"Learner {spare.Id} takes the place of {outgoing.Id}, which {why}.");
        }
    }

    private void AdmitLearners(List<Applicant> applicants)
    {
        var vacant = MissingSeats + seated.Count(member => (IsGone(member) || StaysFull(member)) && member.Id != current.Healing.Outgoing);
        var newcomers = applicants.FindAll(applicant => current.Find(applicant.Member.Id) is null);
        if (newcomers is not [var (member, address, hasData, _, _), ..])
            return;
        if (spares.Count < policy.MaxLearners + vacant)
            Offer(member.Id, current.AddLearner(member, address), $"Node {member.Id} at {address} becomes a learner, because it {(hasData ? "has come back" : "asks to join")}.");
        else
            waits.Add($"These nodes stand by, because paxos.healing.max-learners is {policy.MaxLearners}: {string.Join(", ", newcomers.Select(each => each.Member.Id).Order())}.");
    }

    private bool IsGone(Member member) => attendance.SilenceOf(member) >= policy.EvictAfter;

    private bool IsFull(Member member) => attendance.FullFor(member) is not null;

    private bool StaysFull(Member member) => attendance.FullFor(member) >= policy.EvictAfter;

    private void Evict(Member member, string reason)
    {
        if (current.Voters.All(voter => voter == member))
            return;
        var next = current.Remove(member.Id);
        Offer(member.Id, next.With(next.Healing.WithEvicted(member)), reason);
    }

    private void Offer(NodeId node, Configuration next, string reason) => steps.Add(new HealingStep(node, next.With(next.Healing with { Reason = reason })));

    private string Silence(Member member) => Text(attendance.SilenceOf(member));

    private static string Text(TimeSpan time) => Invariant($"{time.TotalSeconds:0.#} s");
}

/// <summary>One change of the members. <see cref="HealingState.Reason"/> of the next configuration says why.</summary>
/// <param name="Node">The node that is added, promoted, replaced or evicted.</param>
internal sealed record HealingStep(NodeId Node, Configuration Next)
{
    /// <summary>Returns the next configuration, for <see cref="Groups.MemberChanges.Change"/>.</summary>
    /// <exception cref="ArgumentException">Another change came first, so the reason for this one may not hold any more.</exception>
    public Configuration After(Configuration current) =>
        current.Epoch + 1 == Next.Epoch ? Next : throw new ArgumentException("The members have changed meanwhile.");
}
