using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Groups;

/// <summary>The host starts the roles of a group, and its <see cref="GroupLife"/>.</summary>
/// <param name="First">The configuration of the first slot, or the one that added this node.</param>
/// <param name="FirstEpoch">The epoch of the group's first slot.</param>
/// <param name="Current">The newest configuration that names this node.</param>
/// <param name="IsKnown">False while <paramref name="First"/> is only a guess, because the roster does not name the group yet.</param>
internal sealed record GroupStart(GroupId Group, Configuration First, uint FirstEpoch, Configuration Current, bool IsKnown) : Effect.Told
{
    /// <summary>Returns false if this node would begin the group with a smaller quorum than the cluster has by now.</summary>
    public bool MayCampaign(bool hasEntries, Configuration newest) =>
        IsKnown || hasEntries || !First.Rule.ChoosesWithFewerVotesThan(newest.Rule);
}

/// <summary>The roster confirms the start of an open group.</summary>
internal sealed record StartConfirmed(GroupId Group) : Effect.Told;

/// <summary>The host stops the roles of the group, if it has any, and then calls <see cref="NodeGroups.OnStopped"/>.</summary>
internal sealed record GroupClosed(GroupId Group) : Effect.Told;

/// <summary>No role of the groups that are held back is running.</summary>
internal sealed record HeldBackStopped : Effect.Told;

/// <summary>The group is to adopt these configurations (<see cref="GroupLife.Follow"/>).</summary>
internal sealed record FollowMembers(GroupId Group, IReadOnlyList<Configuration> Configurations) : Effect.Told;

/// <summary>The members count on this node's vote, although the group's log may not say so yet (<see cref="GroupLife.BecomeVoter"/>).</summary>
internal sealed record VoteNeeded(GroupId Group) : Effect.Told;

/// <summary><see cref="NodeGroups.InForce"/> has changed. The host passes it to <see cref="Formation.Adopt"/>.</summary>
internal sealed record InForceChanged : Effect.Told;

/// <summary>
/// Opens and closes the groups of one node as its <see cref="GroupRoster"/> allows, and passes each change of the members from the first
/// group to the others.
/// </summary>
/// <param name="genesis">The configuration that formed the cluster, or that added this node.</param>
/// <param name="isInRoster">Returns false for a group that always begins with the genesis.</param>
internal sealed class NodeGroups(Member self, Configuration genesis, IReadOnlyList<GroupId> groups, Func<GroupId, bool> isInRoster)
{
    private readonly GroupConfigurations configurations = new(genesis, groups);
    private readonly Configuration genesis = genesis;
    private readonly Dictionary<GroupId, GroupStart> open = [];
    private readonly HashSet<GroupId> closed = [];

    // A group opens again only when its old roles have stopped.
    private readonly HashSet<GroupId> stopping = [];
    private GroupRoster roster = GroupRoster.Empty;
    private IReadOnlyCollection<string> heldBack = [];
    private Configuration current = genesis;
    private IReadOnlyList<Configuration> reported = [genesis];

    /// <inheritdoc cref="GroupConfigurations.InForce"/>
    public IReadOnlyList<Configuration> InForce => configurations.InForce;

    /// <summary>The other members have told of these configurations. Call this before the first <see cref="OnRoster"/>.</summary>
    /// <param name="naming">The newest configuration that names this node.</param>
    /// <param name="newest">If it removes this node, the node's own log may never contain it.</param>
    public void OnMembership(Configuration naming, Configuration newest, Effects effects)
    {
        // The group may need this vote to elect a leader, and the node's own log may be far from its promotion.
        if (naming.Voters.Contains(self) && !current.Voters.Contains(self))
        {
            foreach (var group in groups.Where(open.ContainsKey))
                effects.Tell(new VoteNeeded(group));
        }
        current = naming;
        Learn([newest], effects);
        Report(effects);
    }

    /// <param name="durable">This node's durable copy of the roster.</param>
    /// <param name="toHoldBack">These groups are closed, whatever the roster says.</param>
    public void OnRoster(GroupRoster durable, IReadOnlyCollection<string> toHoldBack, Effects effects)
    {
        (roster, heldBack) = (durable, toHoldBack);
        FollowRoster(effects);
    }

    public void OnStopped(GroupId group, Effects effects)
    {
        stopping.Remove(group);
        FollowRoster(effects);
    }

    /// <param name="inLog">All configurations of the group's log up to the applied one.</param>
    public void OnApplied(GroupId group, Configuration applied, IReadOnlyList<Configuration> inLog, Effects effects)
    {
        // Only the log of the first group contains new changes.
        if (group == GroupId.Default)
            Learn(inLog, effects);
        configurations.Move(group, applied);
        Report(effects);
    }

    private void Learn(IReadOnlyList<Configuration> known, Effects effects)
    {
        if (!configurations.Learn(known))
            return;
        foreach (var group in groups.Where(open.ContainsKey))
            Follow(group, effects);
    }

    private void Follow(GroupId group, Effects effects)
    {
        if (group != GroupId.Default)
            effects.Tell(new FollowMembers(group, configurations.ToFollow));
    }

    private void Report(Effects effects)
    {
        if (!InForce.SequenceEqual(reported))
            effects.Tell(new InForceChanged());
        reported = InForce;
    }

    private void FollowRoster(Effects effects)
    {
        foreach (var group in groups)
        {
            var (start, running) = (StartOf(group), open.GetValueOrDefault(group));
            if (start is null || (running is not null && running.First.Epoch != start.First.Epoch))
            {
                Close(group, effects);
            }
            else if (running is null && !stopping.Contains(group))
            {
                Open(start, effects);
            }
            else if (running is { IsKnown: false } && start.IsKnown)
            {
                open[group] = start;
                effects.Tell(new StartConfirmed(group));
            }
        }
        Report(effects);
        if (heldBack.Count == 0 || stopping.Count > 0)
            return;
        Assertion.Holds(
            !open.Keys.Any(group => isInRoster(group) && heldBack.Contains(group.ToString())),
            Assertion.Agreement,
            "A group that is held back is still open, and could begin with other members.");
        effects.Tell(new HeldBackStopped());
    }

    private GroupStart? StartOf(GroupId group)
    {
        if (!isInRoster(group))
            return new GroupStart(group, genesis, Configuration.FirstEpoch, current, IsKnown: true);
        var name = group.ToString();
        if (heldBack.Contains(name) || roster.FirstOf(name, self, genesis) is not { } first)
            return null;
        var isKnown = roster.Starts.TryGetValue(name, out var start);
        return new GroupStart(group, first, start?.Epoch ?? Configuration.FirstEpoch, current, isKnown);
    }

    private void Open(GroupStart start, Effects effects)
    {
        Assertion.Holds(!stopping.Contains(start.Group), Assertion.Agreement, "Two sets of roles would write the journal of a group.");
        open.Add(start.Group, start);
        closed.Remove(start.Group);
        configurations.Move(start.Group, start.First);
        effects.Tell(start);
        Follow(start.Group, effects);
    }

    private void Close(GroupId group, Effects effects)
    {
        if (open.Remove(group))
            stopping.Add(group);
        if (closed.Add(group))
            effects.Tell(new GroupClosed(group));
    }
}
