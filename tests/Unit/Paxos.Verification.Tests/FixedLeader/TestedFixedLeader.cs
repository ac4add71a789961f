using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.TestKit.Protocols;

namespace Paxos.Verification.Tests.FixedLeader;

/// <summary>What the simulator, scenarios and the exhaustive check must know about the protocol.</summary>
internal sealed class TestedFixedLeader(string name, ILogProtocol protocol) : TestedProtocol
{
    public override string Name => name;

    public override ILogProtocol Protocol => protocol;

    public override IWitness CreateWitness(LogInvariants invariants, Marks marks) => new Witness(invariants);

    public override CheckedProtocol Check { get; } = new Facts();

    public override IReadOnlyList<string> RareEvents => [];

    public override IReadOnlyList<string> MessageNames { get; } = [nameof(Store), nameof(Stored), nameof(Final)];

    public override Ballot? BallotOf(Message message) => null;

    public override ulong? SlotOf(Message message) => message switch
    {
        Store m => m.Slot,
        Stored m => m.Slot,
        _ => null,
    };

    public override string? Say(Message message) => message is Store m ? $"Store({m.Slot}: {LogWords.Say(m.Entry)})" : null;

    public override string? Say(Event @event) => @event is EntryStored e ? $"{e.Slot}: {LogWords.Say(e.Entry)}" : null;

    private sealed class Facts : CheckedProtocol
    {
        // There is only one leader, so it needs no ballots.
        private static readonly Ballot Only = Ballot.None;

        public override void Sent(ICheckedNode node, Message message)
        {
            if (message is Store m)
                node.Proposed(m.Slot, Only, m.Entry);
        }

        public override void Durable(ICheckedNode node, Event @event)
        {
            if (@event is EntryStored e)
                node.Accepted(e.Slot, Only, e.Entry);
        }
    }

    private sealed class Witness(LogInvariants invariants) : IWitness
    {
        private readonly Dictionary<ulong, Entry> proposed = [];
        private readonly Dictionary<ulong, HashSet<Member>> holders = [];

        public void Sent(Place from, Member member, int life, NodeId to, Message message)
        {
            if (message is Store store)
                invariants.CheckChosenThrough(from, store.ChosenThrough);
            else if (message is Final final)
                invariants.CheckChosenThrough(from, final.Through);
        }

        // The leader writes an entry before it sends it, so the first write is the proposal.
        public void Writing(Member member, Event @event)
        {
            if (@event is not EntryStored e || (proposed.TryGetValue(e.Slot, out var entry) && entry == e.Entry))
                return;
            invariants.ProposesNew(e.Entry, e.ChosenThrough);
            invariants.UseUp(e.Entry);
            proposed[e.Slot] = e.Entry;
            invariants.Proposed(e.Slot, e.Entry);
        }

        public void Durable(Member member, Event @event)
        {
            if (@event is StoreTrimmed trimmed)
                invariants.Trimmed(member, trimmed.Through);
            if (@event is not EntryStored e)
                return;
            invariants.Holds(member, e.Slot, e.Entry);
            if (!holders.TryGetValue(e.Slot, out var members))
                holders.Add(e.Slot, members = []);
            var configuration = invariants.InForceAt(e.Slot).Configuration;
            if (members.Add(member) && members.Count(configuration.Voters.Contains) >= configuration.Rule.Phase2)
                invariants.Chosen(e.Slot, new Ballot(1, configuration.Voters[0].Id), e.Entry);
        }
    }
}
