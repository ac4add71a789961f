using Paxos.Protocol;
using Paxos.Protocol.Log;
using Paxos.Scenarios.Invariants;

namespace Paxos.Scenarios.Playback;

/// <summary>One line of the course: what a role did, or what happened to a message.</summary>
internal sealed record Turn(Cause Cause, IReadOnlyList<Outcome> Outcomes);

internal closed record Cause
{
    public sealed record Began(Place Place, string What) : Cause;

    /// <param name="Changed">The message has changed the state of the role.</param>
    /// <param name="Alone">The message has affected no other role of the node.</param>
    public sealed record Received(Place Place, Packet Packet, bool Changed, bool Alone) : Cause;

    public sealed record Retried(Place Place) : Cause;

    public sealed record Slowed(Place Place) : Cause;

    public sealed record Synced(Place Place) : Cause;

    /// <param name="Kept">Pending writes that reached the journal.</param>
    /// <param name="Forgotten">Pending writes that were lost.</param>
    /// <param name="Unsaid">Messages and answers that waited for a write, and never leave.</param>
    public sealed record Crashed(
        Place Place, IReadOnlyList<Event> Kept, IReadOnlyList<Event> Forgotten, IReadOnlyList<Effect> Unsaid) : Cause
    {
        public bool WholeNode { get; init; }

        /// <summary>True if this cause stands for all roles of the node.</summary>
        public bool Together { get; init; }
    }

    public sealed record Restarted(Place Place, IReadOnlyList<Event> Recovered) : Cause
    {
        /// <summary>The last slot in the snapshot of a log's learner. 0: there is no snapshot. Null: another role.</summary>
        public ulong? Snapshot { get; init; }
    }

    public sealed record Lost(Packet Packet) : Cause;

    public sealed record Duplicated(Packet Packet) : Cause;

    public sealed record Delayed(Packet Packet) : Cause;

    /// <summary>The nodes that this node hears after heartbeats.</summary>
    public sealed record Heard(NodeId Node, IReadOnlyList<NodeId> Nodes) : Cause;

    /// <summary>The node has handled a whole chain of messages. The outcomes are the combined results.</summary>
    public sealed record Ran(NodeId Node) : Cause;

    /// <summary>An event that does not belong to one node.</summary>
    /// <param name="Caption">The text for charts, which do not show the command next to it.</param>
    public sealed record Noted(string Text, string Caption) : Cause;
}

internal abstract record Outcome
{
    private Outcome() { }

    public sealed record Persists(Event Event, bool Durable) : Outcome;

    /// <summary>A pending write has become durable.</summary>
    public sealed record IsDurable(Event Event) : Outcome;

    public sealed record Sends(NodeId To, Message Message) : Outcome
    {
        /// <summary>True if the link is cut.</summary>
        public bool IsLost { get; init; }
    }

    /// <summary>A message or an answer that waits for a write.</summary>
    public sealed record HoldsBack(Effect Effect) : Outcome;

    public sealed record StartsTimer(TimeSpan Min, TimeSpan Max) : Outcome;

    public sealed record TellsChosen(Value Value) : Outcome;

    public sealed record TellsUndecided : Outcome;

    public sealed record Applies(ulong Slot, Entry Entry) : Outcome;

    /// <summary>The leader that the node knows, or default.</summary>
    public sealed record Follows(NodeId Node, NodeId Leader) : Outcome;

    /// <summary>If there is still no leader after this time, the node stands for election.</summary>
    public sealed record WaitsToStand(TimeSpan Min, TimeSpan Max) : Outcome;

    public sealed record Answers(string Call, string Answer) : Outcome;

    public sealed record KeepsSnapshot(ulong Slot) : Outcome;

    /// <summary>The node has replaced its state with a snapshot from another node.</summary>
    public sealed record Restores(ulong Slot) : Outcome;
}
