using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Log;

/// <summary>The state that a node keeps from one election to the next.</summary>
internal sealed class LeaderContext(NodeId self, Configuration configuration, LogOptions options)
{
    // What the pacing and the route of reads were last computed from.
    private (Connectivity? View, Configuration? Members, NodeId Leader) measured;
    private ReadRoute route = ReadRoute.Near;

    public NodeId Self => self;

    public LogOptions Options => options;

    public GroupView Group { get; } = new(self, configuration);

    public CommandQueue Queue { get; } = new(options);

    public ReadRounds Reads { get; } = new();

    public LogClock Clock { get; } = new(options.Retry);

    public RetryTimer Retry { get; } = new(options.Retry);

    /// <summary>For the slots that are not full.</summary>
    public Pacing Slots { get; } = new(options.EagerSlots, options.Window);

    public PaceTimer Pace { get; } = new();

    public BatchLimits Limits { get; set; }

    /// <summary>True if the newest round of reads needs no confirmation but this leader's own.</summary>
    public bool IsReadShort => options.HasShortReads && Reads.NeedsOnly(self, Group.Configuration);

    /// <summary>Adapts the pacing to the distance of the voters, and tells the clients their route. Called after each step.</summary>
    public void FollowDistances(NodeId leader, Effects effects)
    {
        var (view, members) = (Group.Connectivity, Group.Configuration);
        if (ReferenceEquals(view, measured.View) && ReferenceEquals(members, measured.Members) && leader == measured.Leader)
            return;
        measured = (view, members, leader);
        var (toQuorum, toLeader) = (Group.QuorumRoundTripMs(), view.RoundTripMs(leader));
        Slots.RoundTripMs = Reads.Pacing.RoundTripMs = toQuorum;
        var isWorthIt = toLeader > 0 || (options.HasShortReads && leader != self && leader != default);
        var vouches = isWorthIt && members.Rule.TwoVotersSuffice && members.IndexOfVoter(self) >= 0;
        // The leader's distance to a quorum is unknown here, and this node's own is the best guess.
        var next = new ReadRoute(vouches ? toLeader : toLeader + toQuorum, vouches);
        if (next != route)
            effects.SendNow(self, route = next);
    }

    /// <summary>Starts the timer for the commands and reads that the pacing holds back.</summary>
    public void PaceWaiting(int inFlight, Now now, Effects effects)
    {
        Pace.Start(Reads.HeldUntilMs, now, effects);
        // If the pacing lets the commands go, they wait for something else.
        if (!Queue.IsEmpty && !Slots.MayStart(inFlight, now.MonotonicMs))
            Pace.Start(Slots.HeldUntilMs(inFlight), now, effects);
    }

    /// <summary>Refuses all requests that wait, because this node does not lead. Clients are told who does.</summary>
    public void Refuse(NodeId leader, Effects effects)
    {
        Queue.RefuseAll(leader, effects);
        Reads.RefuseAll(leader, effects);
    }

    public void Write(CanonicalWriter writer)
    {
        Group.Write(writer);
        Queue.Write(writer);
        Reads.Write(writer);
        Clock.Write(writer);
        Retry.Write(writer);
    }

    public void Read(ref CanonicalReader reader)
    {
        Group.Read(ref reader);
        Queue.Read(ref reader);
        Reads.Read(Group.Configuration, ref reader);
        Clock.Read(ref reader);
        Retry.Read(ref reader);
    }
}
