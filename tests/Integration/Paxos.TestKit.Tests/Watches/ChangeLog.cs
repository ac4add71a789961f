namespace Paxos.TestKit.Tests.Watches;

/// <summary>One command of a writer, and what a watch must show of it.</summary>
/// <param name="Events">The watched events, in order. There is at least one.</param>
/// <param name="State">The content of a reset after the command.</param>
internal sealed record Command(IReadOnlyList<string> Events, string State = "")
{
    /// <summary>Null for a prefix delete, whose answer has no revision.</summary>
    public ulong? Revision { get; set; }
}

/// <summary>What a consumer has stored together with a position.</summary>
internal abstract record Seen(ulong Revision);

internal sealed record SeenEvent(ulong Revision, string Text) : Seen(Revision);

/// <param name="IsExcused">True if the consumer had no position, had only a part of a reset, or if the kit has injected this reset.</param>
internal sealed record ResetBegun(ulong Revision, bool IsExcused) : Seen(Revision);

internal sealed record ResetEnded(ulong Revision, string State) : Seen(Revision);

/// <summary>The commands of one group as their only writer has sent them. It judges consumers without the help of any watch.</summary>
internal sealed class ChangeLog(int limit)
{
    public List<Command> Commands { get; } = [];

    /// <summary>Fails unless the consumer has got each event once and in order. Returns how often it was behind the history.</summary>
    public int Check(string consumer, IEnumerable<Seen> journal)
    {
        var events = Commands.SelectMany((command, number) => command.Events.Select(text => (Number: number, Text: text))).ToList();
        var (next, resets) = (0, 0);
        foreach (var seen in journal)
        {
            var (number, text) = next < events.Count ? events[next] : (Commands.Count, "nothing");
            switch (seen)
            {
                case SeenEvent it:
                    Require(it.Text == text, $"has got {it} instead of {text}");
                    Require(it.Revision == (Commands[number].Revision ??= it.Revision), $"has got {it} with a wrong revision");
                    next++;
                    break;
                case ResetBegun { IsExcused: false } it:
                    var behind = CountThrough(it.Revision, state: null) - number;
                    Require(behind > limit, $"was reset at {it.Revision}, {behind} commands behind, with a history of {limit}");
                    resets++;
                    break;
                case ResetEnded it:
                    var count = CountThrough(it.Revision, it.State);
                    Require(it.State == StateAfter(count), $"has got {it} instead of {StateAfter(count)}");
                    var after = events.Count(each => each.Number < count);
                    Require(after >= next, $"has gone back in time to {it}");
                    next = after;
                    break;
            }
        }
        Require(next == events.Count, $"lacks the last {events.Count - next} events");
        return resets;

        void Require(bool holds, string problem) => Assert.True(holds, $"The consumer of '{consumer}' {problem}.");
    }

    private string StateAfter(int count) => count == 0 ? "" : Commands[count - 1].State;

    // No prefix delete follows another one, and each changes the state. So the state tells whether a reset includes it.
    private int CountThrough(ulong revision, string? state)
    {
        var count = Commands.FindLastIndex(command => command.Revision <= revision) + 1;
        var delete = Commands.ElementAtOrDefault(count);
        return delete is { Revision: null } && (state is null || state == delete.State) ? count + 1 : count;
    }
}
