using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;
using Paxos.Scenarios.Invariants;
using Timer = Paxos.Protocol.Timer;

namespace Paxos.Scenarios.Playback;

internal abstract class DecreeHost(Place place, Scene scene) : RoleHost(place, scene)
{
    protected Scene Scene { get; } = scene;

    /// <summary>The role's state for the end of the course. Null: nothing to report.</summary>
    public abstract string? Knows { get; }

    /// <summary>What the role knows besides its journal.</summary>
    public virtual IEnumerable<Fact> Memory => [];

    protected abstract void OnRetry(Effects yields);

    public virtual IReadOnlyList<Outcome> Move(Configuration next) => [];

    protected override void OnTimer(Timer timer, Effects yields) => OnRetry(yields);

    protected override void OnTold(Effect.Told told)
    {
        switch (told)
        {
            case Effect.Chosen { Value: var value }:
                Record(new Outcome.TellsChosen(value));
                Told(value);
                Scene.Invariants.ToldChosen(Place.Node, value);
                break;
            case Effect.Undecided:
                Record(new Outcome.TellsUndecided());
                Told(null);
                Scene.Invariants.ToldUndecided(Place.Node);
                break;
        }
    }

    /// <param name="value">Null: the answer is "undecided".</param>
    protected virtual void Told(Value? value) { }
}

internal sealed class AcceptorHost(Place place, Scene scene) : DecreeHost(place, scene)
{
    private Acceptor acceptor = new();
    private NodeEpochs? epochs;

    public override string? Knows
    {
        get
        {
            var reader = new CanonicalReader(State());
            var promised = reader.Ballot();
            var ballot = reader.Ballot();
            var value = reader.Value();
            if (reader.Value() is { } chosen)
                return $"knows {chosen}";
            var accepted = value is { } present ? $"accepted {new Proposal(ballot, present)}" : null;
            if (promised == ballot)
                return accepted;
            return accepted is null ? $"promised {promised}" : $"{accepted}, promised {promised}";
        }
    }

    protected override void On(NodeId from, Message message, Effects yields)
    {
        if (epochs is null)
            acceptor.On(from, message, yields);
        else
            epochs.On(from, message, yields);
    }

    // An acceptor uses this timer only to ask other voters again for their copies.
    protected override void OnRetry(Effects yields) => epochs?.OnRetry(yields);

    public override IReadOnlyList<Outcome> Move(Configuration next) => Act(yields => epochs!.Move(next, yields));

    protected override void Recover(IReadOnlyList<Event> events)
    {
        acceptor = new Acceptor();
        foreach (var @event in events)
            acceptor.Recover(@event);
        if (Scene.Changes.Count > 0)
            epochs = new NodeEpochs(Place.Node, Scene.Configuration, acceptor, events);
    }

    protected override void Write(CanonicalWriter writer)
    {
        acceptor.Write(writer);
        epochs?.Write(writer);
    }
}

/// <summary>Hosts a node's proposers: a new one for each call. The rounds belong to the node and outlive them.</summary>
internal sealed class ProposerHost(Place place, Scene scene) : DecreeHost(place, scene)
{
    private Configuration configuration = scene.Configuration;
    private Rounds rounds = new();
    private Proposer? proposer;
    private Ballot issued;
    private string? answer;

    // What the caller wants, and what the proposer has asked the acceptors to accept.
    private Value? wish;
    private Value? proposed;
    private Value? chosen;

    public bool IsBusy => proposer is not null && answer is null;

    public override bool IsListening => IsUp && proposer is not null;

    public override string? Knows => answer ?? (IsBusy ? $"is at {proposer!.Ballot}" : null);

    public override IEnumerable<Fact> Memory
    {
        get
        {
            if (wish is { } value)
                yield return new Fact("wants", $"{value}");
            if (answer is not null)
                yield return new Fact("answered", chosen is { } known ? $"{known}" : "undecided");
            else if (proposed is { } now)
                yield return new Fact("proposes", $"{now}", $"{proposer!.Ballot}");
            else if (IsBusy)
                yield return new Fact("asks", null, $"{proposer!.Ballot}");
        }
    }

    public IReadOnlyList<Outcome> Propose(Value value)
    {
        Scene.Invariants.Proposed(value);
        wish = value;
        return Begin(effects => proposer!.Propose(value, effects));
    }

    public IReadOnlyList<Outcome> Read()
    {
        Scene.Invariants.ReadBegan(Place.Node);
        wish = null;
        return Begin(effects => proposer!.Read(effects));
    }

    public override IReadOnlyList<Outcome> Move(Configuration next)
    {
        configuration = next;
        return IsBusy ? Act(effects => proposer!.Move(next, effects)) : [];
    }

    private IReadOnlyList<Outcome> Begin(Action<Effects> begin)
    {
        proposer = new Proposer(Place.Node, configuration, rounds, RetryDelays.Default);
        issued = Ballot.None;
        answer = null;
        proposed = null;
        return Act(begin);
    }

    protected override void On(NodeId from, Message message, Effects yields) => proposer!.On(from, message, yields);

    protected override void OnRetry(Effects yields) => proposer!.OnRetry(yields);

    protected override void Left(Message message)
    {
        proposed = message is Accept accept ? accept.Value : message is Prepare or Query ? null : proposed;
        if (message is Prepare or Query && message.BallotOf() is { } ballot && ballot != issued)
        {
            issued = ballot;
            Scene.Invariants.Issued(Place.Node, ballot);
        }
    }

    protected override void Told(Value? value)
    {
        chosen = value;
        answer = value is { } known ? $"said {known}" : "said undecided";
    }

    protected override void Recover(IReadOnlyList<Event> events)
    {
        rounds = new Rounds();
        proposer = null;
        answer = null;
        wish = null;
        proposed = null;
        foreach (var @event in events.OfType<RoundsReserved>())
            rounds.Recover(@event);
    }

    protected override void Write(CanonicalWriter writer)
    {
        rounds.Write(writer);
        proposer?.Write(writer);
    }
}

/// <summary>
/// Hosts a learner. On a node with an acceptor, it ignores messages until it is asked, because the acceptor knows what is chosen.
/// </summary>
internal sealed class LearnerHost(Place place, Scene scene, bool sleeps) : DecreeHost(place, scene)
{
    private Learner learner = null!;
    private bool asleep = sleeps;

    public override bool IsListening => IsUp && !asleep;

    public override string? Knows => new CanonicalReader(State()).Value() is { } chosen ? $"knows {chosen}" : null;

    public IReadOnlyList<Outcome> Ask()
    {
        asleep = false;
        return Act(learner.Ask);
    }

    protected override void On(NodeId from, Message message, Effects yields) => learner.On(from, message, yields);

    protected override void OnRetry(Effects yields) => learner.OnRetry(yields);

    protected override void Recover(IReadOnlyList<Event> events)
    {
        learner = new Learner(Place.Node, Scene.Configuration, RetryDelays.Default);
        foreach (var @event in events)
            learner.Recover(@event);
    }

    protected override void Write(CanonicalWriter writer) => learner.Write(writer);
}
