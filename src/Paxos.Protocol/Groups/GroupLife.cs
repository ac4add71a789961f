using Paxos.Protocol.Log;
using Paxos.Protocol.Membership;

namespace Paxos.Protocol.Groups;

/// <summary>The node has a vote in the group from here on. The host starts the roles that a voter needs.</summary>
internal sealed record VoteGained : Effect.Told;

/// <summary>
/// Runs one open group on one node, beside its roles: follows the members of the first group, settles each change of the members, and
/// keeps the <see cref="GroupState"/>. It persists nothing, because the log has all that it needs after a restart.
/// </summary>
/// <remarks>
/// <code>
/// learner:  InForce, AcceptorWanted  ->  |           |  ->  leader:  Reconfigure
/// leader:   LeaderIs, Refused        ->  | GroupLife |  ->  host:    VoteGained
/// node:     the members to follow    ->  |           |  ->  readers: State
/// </code>
/// </remarks>
internal sealed class GroupLife
{
    private readonly NodeId self;
    private readonly RetryDelays retry;
    private readonly FollowedConfigurations followed;

    // The newest configuration that this node knows. The group's log may not contain it yet.
    private Configuration newest;

    /// <param name="hasAcceptor">True if the node is set up to vote, whatever the configurations say.</param>
    public GroupLife(NodeId self, GroupStart start, bool hasAcceptor, ILogProtocol protocol, RetryDelays retry)
    {
        this.self = self;
        this.retry = retry;
        followed = new FollowedConfigurations(self);
        newest = start.First;
        Votes = hasAcceptor || start.First.IndexOfVoter(self) >= 0 || start.Current.IndexOfVoter(self) >= 0;
        State = new GroupState(start.Group)
        {
            InForce = new InForce(start.First, 0),
            IsJournalRead = !protocol.Roles(Votes).Contains(protocol.Storing),
        };
        Learn(start.Current);
    }

    public GroupState State { get; private set; }

    /// <summary>True if this node has a vote in the group, or may get one.</summary>
    public bool Votes { get; private set; }

    public Connectivity Connectivity { get; set; } = Connectivity.Nobody;

    private Configuration Members => State.InForce!.Configuration;

    /// <summary>Takes each message for the group, before the roles or the client do. Returns true if they do not need it.</summary>
    public bool On(NodeId from, Message message, Effects effects)
    {
        switch (message)
        {
            case LogIsRead when from == self:
                State = State with { IsJournalRead = true };
                return false;
            case LeaderIs leader when from == self:
                State = State with { Leader = leader.Leader, Ballot = leader.Ballot };
                AskToFollow(effects);
                AskWhetherSettled(effects);
                return false;
            case Refused answer when RequestIds.SettlementIn(answer.Id) is { } epoch:
                OnSettlement(epoch, answer);
                return true;
            default:
                return message is Refused { Id: RequestIds.Unawaited };
        }
    }

    /// <summary>The learner has applied a configuration. After a restart of the learner, it may be an old one.</summary>
    public void OnApplied(InForce applied, Effects effects)
    {
        if (applied.Configuration.Epoch >= Members.Epoch)
            State = State with { InForce = applied };
        Learn(applied.Configuration);
        if (applied.Configuration.IndexOfVoter(self) >= 0)
            BecomeVoter(effects);
        Assertion.Holds(Votes || Members.IndexOfVoter(self) < 0, Assertion.Progress, "The group counts on a node that does not vote.");
        AskWhetherSettled(effects);
        AskToFollow(effects);
    }

    /// <param name="configurations">The group is to adopt these, in order.</param>
    public void Follow(IReadOnlyList<Configuration> configurations, Effects effects)
    {
        followed.Follow(configurations);
        Learn(configurations[^1]);
        AskToFollow(effects);
    }

    public void OnTimer(Timer timer, Effects effects)
    {
        if (timer == Timer.Settle)
            AskWhetherSettled(effects);
        else
            AskToFollow(effects);
    }

    /// <summary>Gives the node a vote, because a configuration or a leader counts on it.</summary>
    public void BecomeVoter(Effects effects)
    {
        if (!Votes)
            effects.Tell(new VoteGained());
        Votes = true;
    }

    /// <summary>Refuses all calls from here on. The acceptor goes on, because it does not use the state machine.</summary>
    public void StopServing(string fault) => State = State with { Fault = fault };

    /// <summary>Ends <see cref="StopServing"/>, because the node starts a replica again.</summary>
    public void ServeAgain() => State = State with { Fault = null };

    // A late group that has begun with the only founder keeps each write on one disk, until it has followed the members.
    private void Learn(Configuration configuration)
    {
        if (configuration.Epoch > newest.Epoch)
            newest = configuration;
        State = State with
        {
            WhyAlone = Members.Voters is [var only] && newest.Voters.Length > 2
                ? $"Group {State.Group} takes no writes until the other voters have copied it from node {only.Id}. Start them, with this group."
                : null,
        };
    }

    // Only the leader knows how far each voter is. Every member asks, because any of them may have to answer a call.
    private void AskWhetherSettled(Effects effects)
    {
        if (State.HasSettled(Members.Epoch) || State.Leader == default)
            return;
        effects.Send(State.Leader, new Reconfigure(RequestIds.OfSettlement(Members.Epoch), Members));
        effects.StartTimer(Timer.Settle, retry.Base, retry.Base);
    }

    // The leader answers Conflict while it is still making the change. That answer settles nothing.
    private void OnSettlement(uint epoch, Refused answer)
    {
        if (answer.Why == Refusal.Settled)
            State = State with { SettledEpoch = Math.Max(epoch, State.SettledEpoch), Lacking = default };
        else if (answer.Why == Refusal.Behind && !State.HasSettled(epoch))
            State = State with { Lacking = answer.Lacking };
    }

    // Each log must adopt the change itself, and only its leader can propose it.
    private void AskToFollow(Effects effects)
    {
        if (followed.Next(Members, State.Leader) is not { } wanted)
            return;
        effects.Send(State.Leader, new Reconfigure(RequestIds.Unawaited, wanted));
        effects.StartTimer(Timer.Follow, retry.Max, retry.Max);
    }
}
