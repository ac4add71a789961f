using Paxos.Protocol.Raft;

namespace Paxos.Protocol.Charts;

/// <summary>Short texts for Raft's messages and events. Null: there is no shorter text.</summary>
internal static class RaftWords
{
    public static string? Say(Message message) => message switch
    {
        AppendEntries { Entries: { Count: 1 } entries } m => $"AppendEntries({m.Term}, {m.Last}: {LogWords.Say(entries[0].Entry)})",
        AppendEntries { Entries.Count: 0 } m => $"AppendEntries({m.Term}, committed {m.Committed})",
        AppendEntries m => $"AppendEntries({m.Term}, {m.PreviousSlot + 1} to {m.Last})",
        PreVote m => $"PreVote({m.Term})",
        PreVoted m => $"PreVoted({(m.IsGranted ? "yes" : "no")})",
        RequestVote m => $"RequestVote({m.Term})",
        Voted m => $"Voted({(m.IsGranted ? "yes" : "no")})",
        Appended { IsMatch: true } m => $"Appended({m.Slot})",
        Appended => "Appended(no)",
        InstallSnapshot m => $"InstallSnapshot(1-{m.Through})",
        _ => null,
    };

    public static string? Say(Event @event) => @event switch
    {
        TermBegan { Vote: var vote } e when vote != default => $"term {e.Term}, for {vote}",
        TermBegan e => $"term {e.Term}",
        // The first entry of a leader is empty, and only its term counts.
        EntryWritten e => LogWords.Say(e.Entry) is var entry && entry == "no-op" ? $"{e.Slot}: term {e.Term}" : $"{e.Slot}: {entry}",
        RaftTrimmed { Through: 0 } e => $"committed 1-{e.Committed}",
        RaftTrimmed e => $"let go of 1-{e.Through}",
        _ => null,
    };
}
