using Paxos.Protocol;
using Paxos.Scenarios.Invariants;

namespace Paxos.Scenarios.Playback;

/// <summary>A line of a scenario file.</summary>
/// <param name="Line">Counted from 1.</param>
/// <param name="Text">The command without its comment.</param>
/// <param name="Comments">The comments above and after the command.</param>
internal sealed record Step(int Line, string Text, IReadOnlyList<string> Comments, Command Command);

internal closed record Command
{
    /// <summary>A command that only scenarios of single-decree Paxos have.</summary>
    public closed record OfDecree : Command;

    public sealed record Decide(NodeId Node, Value Value) : OfDecree;

    public sealed record Read(NodeId Node) : OfDecree;

    /// <summary>The learner asks all nodes what is chosen.</summary>
    public sealed record Learn(NodeId Node) : OfDecree;

    /// <summary>The log tells the node that the voters change.</summary>
    public sealed record Change(NodeId Node, Configuration Next) : OfDecree;

    public sealed record Deliver(Selector Selector) : Command;

    /// <summary>Messages in flight are lost.</summary>
    public sealed record Drop(Selector Selector) : Command;

    /// <summary>Each of these messages arrives once more.</summary>
    public sealed record Duplicate(Selector Selector) : Command;

    /// <summary>The messages arrive only when a step delivers them.</summary>
    public sealed record Delay(Selector Selector) : Command;

    /// <summary>
    /// Time passes. The messages in flight arrive. If there are none, pending writes become durable, or heartbeats pass, or the next timer
    /// fires.
    /// </summary>
    public sealed record Wait : Command;

    public sealed record Retry(Place Place) : Command;

    /// <summary>From now on, the role's writes become durable only with a <see cref="Sync"/>.</summary>
    /// <param name="Role">Null: every role of the node.</param>
    public sealed record Slow(NodeId Node, Role? Role) : Command;

    /// <summary>Pending writes become durable, the oldest first.</summary>
    /// <param name="Count">Null: all.</param>
    public sealed record Sync(NodeId Node, Role? Role, int? Count) : Command;

    /// <param name="Keep">The number of pending writes of each role that reach its journal, the oldest first. Null: all.</param>
    public sealed record Crash(NodeId Node, Role? Role, int? Keep) : Command;

    public sealed record Restart(NodeId Node, Role? Role) : Command;
}

/// <summary>
/// Selects messages in flight: the oldest one if kind, sender and receiver are given, and otherwise all. Null matches anything.
/// </summary>
/// <param name="Argument">A ballot, a slot, or the complete text in the parentheses of the message.</param>
/// <param name="Role">The only role of the receiver that gets the message.</param>
internal sealed record Selector(string? Kind, string? Argument, NodeId? From, NodeId? To, Role? Role)
{
    public bool IsOne => Kind is not null && From is not null && To is not null;

    /// <summary>The number of older matching messages that the selection of one message passes over.</summary>
    public int Skipped { get; init; }
}
