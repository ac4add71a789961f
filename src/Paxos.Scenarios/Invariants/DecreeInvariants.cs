using Paxos.Protocol;
using Paxos.Protocol.SingleDecree;

namespace Paxos.Scenarios.Invariants;

internal abstract record Breach(string What);

internal sealed record BrokenInvariant(Invariant Invariant, string What) : Breach(What)
{
    public override string ToString() => $"{Invariant} is broken: {What}";
}

/// <summary>
/// Checks the invariants of one instance. It sees messages, durable events and answers, but never the state of a role. So a faulty role
/// cannot hide its mistake.
/// </summary>
internal sealed class DecreeInvariants(Configuration configuration)
{
    private readonly HashSet<Value> proposed = [];
    private readonly HashSet<(NodeId Node, Ballot Ballot)> issued = [];
    private readonly Dictionary<NodeId, Ballot> promises = [];
    private readonly Dictionary<NodeId, Ballot> journaledPromises = [];
    private readonly Dictionary<Ballot, Value> accepted = [];
    private readonly Dictionary<Ballot, HashSet<NodeId>> acceptors = [];
    private readonly Dictionary<(NodeId Node, Ballot Ballot), Value> copies = [];
    private readonly Dictionary<NodeId, bool> readsBegunTooLate = [];
    private readonly List<(NodeId Node, Accept Accept)> accepts = [];
    private readonly List<Proposal> chosen = [];
    private (NodeId Node, Value Value)? learned;

    // In the order of their epochs. The first epoch is 1.
    private readonly List<Configuration> configurations = [configuration];

    /// <summary>The first broken invariant, or null.</summary>
    public BrokenInvariant? Broken { get; private set; }

    /// <summary>True if a quorum of journals holds a value, even if no node knows this yet.</summary>
    public bool IsChosen => Decision is not null;

    /// <summary>The first proposal that a quorum of journals holds. Null: no value is chosen.</summary>
    public Proposal? Decision => chosen.Count > 0 ? chosen[0] : null;

    /// <summary>Adds the configuration of the next epoch.</summary>
    public void Follow(Configuration next) => configurations.Add(next);

    public void Proposed(Value value) => proposed.Add(value);

    /// <summary>A read has begun on this node. <see cref="ToldUndecided"/> refers to the latest read.</summary>
    public void ReadBegan(NodeId node) => readsBegunTooLate[node] = chosen.Count > 0;

    /// <summary>The node has sent its first message at this ballot. Do not report further messages at this ballot.</summary>
    public void Issued(NodeId node, Ballot ballot)
    {
        if (!issued.Add((node, ballot)))
            Break(Invariant.BallotsAreNotReused, $"{ballot} was issued before by {node}");
    }

    public void Sent(NodeId from, Message message)
    {
        switch (message)
        {
            case Promise m:
                Raise(promises, from, m.Ballot);
                break;
            case Accept m:
                accepts.Add((from, m));
                foreach (var proposal in chosen)
                    CheckChosenStaysChosen(proposal, from, m);
                break;
            case Accepted m:
                CheckPromise(promises, from, m.Ballot);
                CountCopied(from, m.Ballot);
                break;
            case Report { Accepted: { } held } m when Epoch.Of(held.Ballot) == Epoch.Of(m.Ballot):
                CountCopied(from, held.Ballot);
                break;
            case Chosen m:
                Learned(from, m.Value);
                break;
        }
    }

    /// <summary>An event of an acceptor or a learner is in the node's journal.</summary>
    public void Durable(NodeId node, Event @event)
    {
        switch (@event)
        {
            case Promised e:
                Raise(journaledPromises, node, e.Ballot);
                break;
            case ValueAccepted e:
                CheckPromise(promises, node, e.Ballot);
                CheckPromise(journaledPromises, node, e.Ballot);
                Raise(journaledPromises, node, e.Ballot);
                CheckOneValueABallot(node, e);
                Count(node, e.Ballot, e.Value);
                break;
            case ValueCopied e:
                copies[(node, e.Ballot)] = e.Value;
                break;
            case ValueChosen e:
                Learned(node, e.Value);
                break;
        }
    }

    /// <summary>A caller on this node was told that the value is chosen.</summary>
    public void ToldChosen(NodeId node, Value value)
    {
        Learned(node, value);
        if (!chosen.Exists(proposal => proposal.Value == value))
            Break(Invariant.AcknowledgedIsDurable, $"a caller at {node} was told {value}, which no quorum of journals holds at one ballot");
    }

    /// <summary>The reader on this node was told that nothing is chosen.</summary>
    public void ToldUndecided(NodeId node)
    {
        if (readsBegunTooLate.GetValueOrDefault(node))
            Break(Invariant.Linearizable, $"the reader at {node} was told undecided, but {chosen[0].Value} was chosen before it began");
    }

    private void Learned(NodeId node, Value value)
    {
        CheckValidity(value);
        CheckAgreement(node, value);
        learned ??= (node, value);
    }

    private void CheckValidity(Value value)
    {
        if (!proposed.Contains(value))
            Break(Invariant.Validity, $"nobody proposed {value}");
    }

    private void CheckAgreement(NodeId node, Value value)
    {
        if (learned is { } first && first.Value != value)
            Break(Invariant.Agreement, $"{node} learned {value}, and {first.Node} had learned {first.Value}");
    }

    private void CheckPromise(Dictionary<NodeId, Ballot> made, NodeId node, Ballot ballot)
    {
        if (made.TryGetValue(node, out var promise) && ballot < promise)
            Break(Invariant.Promise, $"{node} accepted at {ballot}, after it had promised {promise}");
    }

    private void CheckOneValueABallot(NodeId node, ValueAccepted e)
    {
        if (!accepted.TryAdd(e.Ballot, e.Value) && accepted[e.Ballot] != e.Value)
            Break(Invariant.OneValueABallot, $"{node} accepted {e.Value} at {e.Ballot}, where {accepted[e.Ballot]} was accepted");
    }

    private void CheckChosenStaysChosen(Proposal proposal, NodeId node, Accept accept)
    {
        if (accept.Ballot > proposal.Ballot && accept.Value != proposal.Value)
            Break(Invariant.ChosenStaysChosen, $"{node} sent {accept}, but {proposal.Value} was chosen at {proposal.Ballot}");
    }

    // A copy from another voter of the same epoch counts as accepted when the node reports that it has the copy.
    private void CountCopied(NodeId node, Ballot ballot)
    {
        if (copies.TryGetValue((node, ballot), out var value))
            Count(node, ballot, value);
    }

    private void Count(NodeId node, Ballot ballot, Value value)
    {
        var inForce = configurations[(int)Epoch.Of(ballot) - 1];
        // Not the core's Quorum, because a bug in it would then hide itself.
        if (!acceptors.TryGetValue(ballot, out var voters))
            acceptors[ballot] = voters = [];
        if (inForce.IndexOfVoter(node) < 0 || !voters.Add(node) || voters.Count != inForce.Rule.Phase2)
            return;
        var proposal = new Proposal(ballot, value);
        chosen.Add(proposal);
        CheckValidity(value);
        foreach (var (sender, accept) in accepts)
            CheckChosenStaysChosen(proposal, sender, accept);
    }

    private static void Raise(Dictionary<NodeId, Ballot> made, NodeId node, Ballot ballot)
    {
        if (ballot > made.GetValueOrDefault(node))
            made[node] = ballot;
    }

    internal void Break(Invariant invariant, string what) => Broken ??= new BrokenInvariant(invariant, what);
}
