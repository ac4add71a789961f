using Paxos.Protocol;

namespace Paxos.Scenarios.Playback;

internal closed record LogCommand : Command
{
    /// <summary>The node has this journal when the scenario begins.</summary>
    /// <param name="Vote">Null: the node has not voted in this term.</param>
    /// <param name="Log">The term of each entry.</param>
    /// <param name="Committed">The last slot that the node knows to be committed.</param>
    public sealed record Given(NodeId Node, ulong Term, NodeId? Vote, IReadOnlyList<ulong> Log, ulong Committed) : LogCommand;

    /// <summary>The node hears the others, but not the leader. It does not learn from them that the leader works.</summary>
    public sealed record Miss(NodeId Node, NodeId Leader) : LogCommand;

    /// <summary>The node has no leader and stands for election.</summary>
    public sealed record Stand(NodeId Node) : LogCommand;

    /// <summary>The client changes a register.</summary>
    public sealed record Submit(NodeId Node, string Text) : LogCommand;

    /// <summary>The client reads a register with a linearizable read.</summary>
    public sealed record ReadKey(NodeId Node, string Key) : LogCommand;

    /// <summary>The client's timeout expires, and it sends its requests again.</summary>
    public sealed record Again(NodeId Node) : LogCommand;

    /// <summary>The log's time reaches a deadline, such as the end of a session.</summary>
    public sealed record Tick(NodeId Node) : LogCommand;

    /// <summary>Delivers all messages, and the messages that they cause, until none is left.</summary>
    public sealed record Run : LogCommand;

    /// <summary>Messages between the node and the others are lost from now on.</summary>
    public sealed record Cut(NodeId Node, IReadOnlyList<NodeId> Others) : LogCommand;

    public sealed record Heal : LogCommand;

    /// <summary>Runs heartbeats until every node knows its own connections and those of its peers.</summary>
    public sealed record Hear : LogCommand;

    /// <summary>The leader hands its leadership over to another node.</summary>
    public sealed record Transfer(NodeId Node, NodeId To) : LogCommand;

    /// <param name="Action">add, remove or promote.</param>
    public sealed record Members(NodeId Node, string Action, NodeId Member) : LogCommand;

    public closed record Expectation : LogCommand;

    /// <param name="Entry">Null: nothing is chosen in the slot.</param>
    public sealed record ExpectChosen(ulong Slot, string? Entry) : Expectation;

    /// <param name="Node">Null: no node considers itself the leader.</param>
    public sealed record ExpectLeader(NodeId? Node) : Expectation;

    public sealed record ExpectWaiting(IReadOnlyList<NodeId> Nodes) : Expectation;

    /// <summary>The last slot that each of these nodes has applied.</summary>
    public sealed record ExpectApplied(IReadOnlyList<NodeId> Nodes, ulong Slot) : Expectation;

    public sealed record ExpectTerm(IReadOnlyList<NodeId> Nodes, ulong Term) : Expectation;

    /// <summary>Each of these nodes has a log with these terms.</summary>
    public sealed record ExpectLog(IReadOnlyList<NodeId> Nodes, IReadOnlyList<ulong> Terms) : Expectation;

    /// <summary>These nodes, and no others, vote for the candidate in its current term.</summary>
    public sealed record ExpectVotes(NodeId Candidate, IReadOnlyList<NodeId> Nodes) : Expectation;

    /// <summary>The last call of the node's client has no answer yet.</summary>
    public sealed record ExpectUnanswered(NodeId Node) : Expectation;

    /// <summary>The last slot that the node's acceptor has trimmed.</summary>
    public sealed record ExpectTrimmed(NodeId Node, ulong Slot) : Expectation;

    /// <param name="Value">Null: the node does not have the key.</param>
    public sealed record ExpectHolds(NodeId Node, string Key, string? Value) : Expectation;

    /// <summary>The last answer of the node's client.</summary>
    public sealed record ExpectAnswer(NodeId Node, string Answer) : Expectation;

    /// <summary>The voters in the last configuration that the node has applied.</summary>
    public sealed record ExpectVoters(NodeId Node, IReadOnlyList<NodeId> Voters) : Expectation;
}
