using System.Globalization;
using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Verification.Simulation;

/// <summary>
/// Makes the decisions of an earlier release, which had one <see cref="Acceptor"/> for each name, and shows each step to the checker. Each
/// message reaches only some nodes, so a name can end in any state.
/// </summary>
internal sealed class OldDecisions(LogSimulation world)
{
    // The apps begin with the first two names.
    private static readonly string[] Names = ["d0/0", "d1/0", "d0/", "d1/", "old/1", "old/2", "old/3", "old/4"];

    private readonly Random random = world.Random;
    private readonly Dictionary<(NodeId Node, string Name), Acceptor> acceptors = [];
    private readonly Dictionary<NodeId, List<Event>> epochs = [];
    private readonly Dictionary<NodeId, ulong> rounds = [];

    /// <summary>Call it when the old log is written, because the voters move only if that log has chosen their change.</summary>
    public void Write()
    {
        var (genesis, next) = (world.Configuration, world.Invariants.Newest);
        foreach (var voter in genesis.Voters)
            Record(voter, new EpochOpened(genesis));
        Decide(genesis, [.. genesis.Voters]);
        if (next.VoterEpoch > genesis.VoterEpoch && Move(genesis, next) is [_, ..] opened)
            Decide(next, opened);
        foreach (var name in Names.Where(world.Decisions.IsChosen))
            world.Marks.Hit(genesis.Everyone.All(node => !Find(node, name).IsChosen), OldDataMarks.Unlearned);
    }

    /// <summary>Writes what the member's journals of epochs and of rounds have held.</summary>
    public void Fill(Member member, Journal ofEpochs, Journal ofRounds)
    {
        if (!world.Configuration.Names(member))
            return;
        epochs.GetValueOrDefault(member.Id)?.ForEach(ofEpochs.Add);
        if (rounds.TryGetValue(member.Id, out var round))
            ofRounds.Add(new RoundsReserved(round));
    }

    /// <summary>Returns the member's old records, except those that have only a promise.</summary>
    public List<InstanceCopy> RecordsOf(Member member) =>
        world.Configuration.Names(member) ? [.. Names.Select(name => Find(member.Id, name).Copy(name)).OfType<InstanceCopy>()] : [];

    private void Decide(Configuration configuration, List<Member> open)
    {
        foreach (var name in Names)
        {
            for (var count = random.Next(4); count > 0; count--)
                Propose(name, configuration, open);
        }
    }

    private void Propose(string name, Configuration configuration, List<Member> open)
    {
        var proposer = open[random.Next(open.Count)].Id;
        var last = Math.Max(rounds.GetValueOrDefault(proposer), Epoch.Floor(configuration.VoterEpoch));
        var ballot = new Ballot(rounds[proposer] = last + (ulong)random.Next(1, 4), proposer);
        var wish = Value.FromUtf8(string.Create(CultureInfo.InvariantCulture, $"{name} at {ballot}"));
        world.Decisions.Proposed(name, wish);
        world.Decisions.Issued(proposer, name, ballot);
        var promises = Send(proposer, name, new Prepare(ballot), Some(open, percent: 85)).OfType<Promise>().ToList();
        if (promises.Count < configuration.Rule.Phase1)
            return;
        var value = promises.MaxBy(promise => promise.Accepted?.Ballot ?? Ballot.None)!.Accepted?.Value ?? wish;
        var votes = Send(proposer, name, new Accept(ballot, value), Some(open, percent: 65)).OfType<Accepted>().Count();
        if (votes >= configuration.Rule.Phase2 && random.Next(2) == 0)
            Send(proposer, name, new Chosen(value), Some(Administrator.Members(configuration), percent: 50));
    }

    // Returns the voters that have opened the next epoch. The others have sealed the first one or not, and may have taken some copies.
    private List<Member> Move(Configuration first, Configuration next)
    {
        var sources = Some(first.Voters, percent: 65);
        sources.ForEach(source => Record(source, new EpochSealed(first.VoterEpoch)));
        var isCovered = sources.Count > first.Voters.Length - Math.Min(first.Rule.Phase1, first.Rule.Phase2);
        var opened = new List<Member>();
        foreach (var voter in next.Voters.Where(voter => sources.Contains(voter) || !first.Voters.Contains(voter)))
        {
            var copies = sources.SelectMany(RecordsOf).ToList();
            var opens = isCovered && random.Next(3) > 0;
            foreach (var copy in opens ? copies : Some(copies, percent: 30))
                Act(voter.Id, copy.Name, (acceptor, effects) => acceptor.Take(copy, next.VoterEpoch, effects));
            if (!opens)
                continue;
            Record(voter, new EpochOpened(next));
            opened.Add(voter);
        }
        return opened;
    }

    // Returns the answers.
    private List<Message> Send(NodeId from, string name, DecisionMessage message, List<Member> receivers)
    {
        world.Decisions.Sent(from, new OfInstance(name, message));
        return [.. receivers.SelectMany(to => Act(to.Id, name, (acceptor, effects) => acceptor.On(from, message, effects)))];
    }

    private List<Message> Act(NodeId node, string name, Action<Acceptor, Effects> act)
    {
        var effects = new Effects();
        act(Find(node, name), effects);
        foreach (var written in effects.OfType<Effect.Persist>())
        {
            world.Trace($"{node} has the old record {name}: {written.Event}");
            world.Decisions.Durable(node, name, written.Event);
        }
        var answers = effects.OfType<Effect.Send>().Select(send => send.Message).ToList();
        answers.ForEach(answer => world.Decisions.Sent(node, new OfInstance(name, (DecisionMessage)answer)));
        return answers;
    }

    private void Record(Member member, Event @event)
    {
        world.Trace($"{member.Id} has the old record {@event}");
        epochs.TryAdd(member.Id, []);
        epochs[member.Id].Add(@event);
    }

    private Acceptor Find(NodeId node, string name)
    {
        if (!acceptors.TryGetValue((node, name), out var acceptor))
            acceptors.Add((node, name), acceptor = new Acceptor());
        return acceptor;
    }

    private List<T> Some<T>(IEnumerable<T> all, int percent) => [.. all.Where(_ => random.Next(100) < percent)];
}
