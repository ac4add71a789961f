using Paxos.Protocol.Log;
using Paxos.Protocol.MultiPaxos;

namespace Paxos.Protocol.Charts;

/// <summary>Short texts for the messages and events of Multi-Paxos. Null: there is no shorter text.</summary>
internal static class MultiPaxosWords
{
    public static string? Say(Message message) => message switch
    {
        Prepare m => $"Prepare({m.Ballot}, {m.From}-)",
        Promise m => $"Promise({m.Ballot}{Say(m.Accepted.AsSpan())}{(m.Next > 0 ? ", more" : "")})",
        // The chart shows the voters where the receiver accepts the entry.
        Accept { Entry.Kind: EntryKind.Configuration } m => $"Accept({m.Ballot}, {m.Slot})",
        Accept m => $"Accept({m.Ballot}, {m.Slot}: {LogWords.Say(m.Entry)})",
        Nack m => $"Nack(promised {m.Promised})",
        _ => null,
    };

    public static string? Say(Event @event) => @event switch
    {
        Promised e => $"promised {e.Ballot}",
        EntryAccepted e => $"{e.Slot}: {LogWords.Say(e.Entry)}",
        EntryLearned { Entry.Kind: EntryKind.Configuration } e => $"learned {e.Slot}",
        EntryLearned e => $"learned {e.Slot}: {LogWords.Say(e.Entry)}",
        LogTrimmed e => $"let go of 1-{e.Through}",
        _ => null,
    };

    private static string Say(ReadOnlySpan<Proposal> accepted) => accepted switch
    {
        [] => "",
        [var one] => $", {one.Slot}: {LogWords.Say(one.Entry)}",
        [var first, .., var last] => $", {first.Slot} to {last.Slot}",
    };
}
