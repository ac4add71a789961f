using System.Collections.Immutable;
using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Healing;

/// <summary>
/// Keeps the wanted number of voters. It runs on every member, so that each can say what the cluster waits for, and a new leader need not
/// measure again. Only the leader acts.
/// </summary>
/// <remarks>
/// A step is an ordinary change of the members, with all checks of <see cref="Groups.MemberChanges"/> and of the leader. So a wrong
/// suspicion costs a copy of the data, and never an acknowledged write.
/// <code>
/// formation:         Hello of an applicant  ->  |        |  ->  MemberChanges:  HealingStep
/// failure detector:  Connectivity           ->  | Healer |  ->  status:         Waits
/// </code>
/// </remarks>
/// <param name="whyUnfit">Returns why a learner could not vote in every group, or null. The leader itself checks only the first group.</param>
internal sealed class Healer(Member self, HealingPolicy policy, Func<Member, string?> whyUnfit)
{
    private readonly Attendance attendance = new(self.Id, policy);
    private HealingStep? pending;
    private Failures failures;

    /// <summary>The steps that have failed to make the configuration with this epoch.</summary>
    private readonly record struct Failures(uint Epoch, int Count, string? Last);

    /// <summary>Returns true if a member has no room for new decisions.</summary>
    public Predicate<Member> IsFull { get; init; } = _ => false;

    /// <summary>What self-healing waits for, and what an operator can do.</summary>
    public IReadOnlyList<string> Waits { get; private set; } = [];

    public void OnHello(Member from, Hello hello, string address)
    {
        if (hello.IsApplicant)
            attendance.OnApplicant(from, address, hasData: hello.Genesis is not null);
    }

    /// <summary>Returns the change to ask for now, or null. There is no other one until <see cref="OnEnded"/> is called.</summary>
    /// <param name="current">The configuration that the first group has in force on this node.</param>
    public HealingStep? OnTick(Configuration current, NodeId leader, Connectivity connectivity, ulong nowMs)
    {
        var hearsQuorum = current.Names(self) && current.IsQuorumHeard(self.Id, connectivity.Hears);
        attendance.Look(current, connectivity, hearsQuorum, nowMs);
        attendance.LookAtDisks(IsFull);
        var obstacle = current.Healing.IsPaused ? "An operator has paused it. 'paxos healing resume' ends the pause."
            : !hearsQuorum ? "This node hears no quorum of the voters."
            : null;
        if (obstacle is not null)
        {
            Waits = [obstacle];
            return null;
        }
        var plan = new HealingPlan(current, attendance, policy, whyUnfit);
        var acts = leader == self.Id && plan.Steps.Count > 0;
        if (!acts || failures.Epoch != current.Epoch + 1)
            failures = default;
        Waits = failures.Last is { } failure ? [.. plan.Waits, failure] : plan.Waits;
        // The steps are tried in turn, so that one learner that never catches up does not block the others.
        return acts && pending is null ? pending = plan.Steps[failures.Count % plan.Steps.Count] : null;
    }

    /// <param name="failure">Why the step was not made, or is not known to be. Null: it was made.</param>
    public void OnEnded(string? failure)
    {
        if (failure is not null)
            failures = new Failures(pending!.Next.Epoch, failures.Count + 1, $"The change of node {pending.Node} is tried again. {failure}");
        pending = null;
    }
}

/// <summary>The settings of <c>paxos.healing</c>. reference.conf describes each one.</summary>
/// <param name="SilentAfter">An applicant that has said no Hello for this long is forgotten.</param>
internal sealed record HealingPolicy(int Voters, int MaxLearners, TimeSpan ReplaceAfter, TimeSpan EvictAfter, TimeSpan StableAfter, TimeSpan SilentAfter)
{
    /// <summary>The nodes that the settings name without the acceptor role. As learners, they get no vote and are never evicted.</summary>
    public ImmutableHashSet<NodeId> FixedLearners { get; init; } = [];

    public bool RejoinsAfterRestore { get; init; }
}
