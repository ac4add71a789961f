using Paxos.Protocol;
using Paxos.Protocol.Membership;
using Paxos.Scenarios.Invariants;
using Timer = Paxos.Protocol.Timer;

namespace Paxos.Scenarios.Playback;

/// <summary>Hosts the <see cref="Formation"/> of one data directory in a scenario. Its writes are durable at once.</summary>
internal sealed class FounderHost(Member self, Configuration founders, IStage stage) : RoleHost(new Place(self.Id, Role.Acceptor), stage)
{
    public Formation Formation { get; private set; } = null!;

    public string Knows => Formation.State switch
    {
        FormationState.Open => $"takes part with {Names(Formation.Genesis!)}",
        FormationState.Refused => "takes no part",
        _ when Formation.Genesis is not null => "waits until all hold the genesis",
        _ => Formation.IsOrdered ? "has an order" : "waits for an order",
    };

    public Hello? HelloTo(NodeId peer) => Formation.HelloTo(peer, journal: 0) is { } hello ? new Hello(self, hello) : null;

    public IReadOnlyList<Outcome> Beat() => Act(yields =>
    {
        foreach (var peer in Formation.Peers)
        {
            if (HelloTo(peer) is { } hello)
                yields.Send(peer, hello);
        }
    });

    /// <summary>Writes what the formation asks for.</summary>
    public IReadOnlyList<Outcome> GoOn() => Act(GoOn);

    protected override void On(NodeId from, Message message, Effects yields)
    {
        var hello = (Hello)message;
        Formation.On(hello.From, hello.Content, journal: 0);
        GoOn(yields);
    }

    protected override void Recover(IReadOnlyList<Event> events)
    {
        Formation = new Formation(
            new Identity("scenario", self.Id, self.Incarnation),
            isFormed: true,
            founders.Voters.Select(voter => voter.Id),
            founders.Learners.Select(learner => learner.Id))
        {
            HasAskedEveryone = true,
        };
        Formation.Recover(new Born(new Identity("scenario", self.Id, self.Incarnation)));
        foreach (var written in events.Cast<Written>())
            Formation.Recover(written.Event);
    }

    protected override void Write(CanonicalWriter writer) => writer.Text(Knows);

    protected override void OnTimer(Timer timer, Effects yields) => throw new InvalidOperationException("A formation has no timer.");

    protected override void OnTold(Effect.Told told) => throw new InvalidOperationException("A formation has no caller.");

    private void GoOn(Effects yields)
    {
        while (Formation.Next() is { } next)
        {
            yields.Persist(new Written(next));
            Formation.Recover(next);
        }
    }

    // The second data directory of a is a2.
    private static string Names(Configuration configuration) =>
        string.Join(' ', configuration.Voters.Concat(configuration.Learners).Select(member => $"{member.Id}{member.Incarnation.Number}"));

    internal sealed record Hello(Member From, Protocol.Membership.Hello Content) : Message
    {
        public override string ToString() => Content switch
        {
            { Genesis: { } genesis } => $"Hello({(Content.IsOpen ? "open" : "genesis")} {Names(genesis)})",
            { Order: { } order } => $"Hello(order {Names(order)})",
            _ => "Hello(empty)",
        };
    }

    private sealed record Written(Event Event) : Event
    {
        public override string ToString() => Event is GenesisAgreed agreed ? $"genesis {Names(agreed.Genesis)}" : "opened";
    }
}
