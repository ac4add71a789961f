using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Protocol.SingleDecree;
using Paxos.Scenarios.Invariants;

namespace Paxos.Scenarios.Playback;

/// <summary>
/// A part of a run in which messages travel side by side: a step, or a part of <c>run</c>. It is valid until the run goes on.
/// </summary>
/// <param name="Number">The number of the step. 0: the beginning.</param>
/// <param name="Line">A line of a scenario file that has the same effect.</param>
internal sealed record Moment(int Number, string Line, IReadOnlyList<Turn> Turns, Network Network, IReadOnlyList<NodeState> Nodes)
{
    /// <summary>The proposal that a quorum of disks holds, even if no node knows this yet. Null: there is none, or a log is played.</summary>
    public Proposal? Decision { get; init; }

    /// <summary>The first broken invariant. Null: all promises hold.</summary>
    public Breach? Broken { get; init; }

    /// <summary>The entry that a quorum of disks holds in this slot of the log, even if no node knows this yet.</summary>
    public Func<ulong, Entry?> ChosenAt { get; init; } = _ => null;

    /// <summary>The nodes between which messages are lost, in both orders.</summary>
    public IReadOnlyCollection<(NodeId From, NodeId To)> CutLinks { get; init; } = [];
}

/// <summary>The state of a node, as people see it.</summary>
/// <param name="Standing">For example "leads". Null: there are no leaders, or the node is down.</param>
/// <param name="Memory">What the node forgets in a crash.</param>
/// <param name="Journal">What the role that votes has on its disk, or the learner of a node without a vote.</param>
/// <param name="Pending">The writes that are not durable yet.</param>
/// <param name="Applied">The last slot of the log that the node has applied.</param>
internal sealed record NodeState(
    NodeId Node, bool IsUp, string? Standing, IReadOnlyList<Fact> Memory, IReadOnlyList<Event> Journal, IReadOnlyCollection<Event> Pending, ulong Applied);
