using Paxos.Protocol;

namespace Paxos.Scenarios.Rendering;

/// <summary>The vertical line of a node.</summary>
internal sealed record Lane(NodeId Node, string Kind, bool Votes);

internal enum Fate
{
    Taken,
    ChangesNothing,
    Lost,
}

internal enum Mark
{
    Call,
    Timer,
    Written,
    Writing,
    Recovered,
    Forgotten,
    Chosen,
    Applied,
    Undecided,
    Down,
    Up,
    Slow,
    Copy,
}

/// <summary>A message that arrives or is lost in this row. A message from a node to itself is drawn as a loop.</summary>
internal sealed record Arrow(int Row, int From, int To, string Kind, string Text, Fate Fate);

internal sealed record Note(int Row, int Lane, Mark Mark, string Text);

/// <summary>A comment of the scenario file, drawn across all lanes.</summary>
internal sealed record Caption(int Row, string Text);

internal sealed record Outage(int Lane, int From, int To);
