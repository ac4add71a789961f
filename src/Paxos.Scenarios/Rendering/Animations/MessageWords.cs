using Paxos.Protocol;
using Paxos.Protocol.Charts;
using Paxos.Protocol.Log;
using Paxos.Protocol.MultiPaxos;
using Paxos.Protocol.Raft;
using Paxos.Scenarios.Invariants;
using Decree = Paxos.Protocol.SingleDecree;

namespace Paxos.Scenarios.Rendering;

/// <summary>What an animation writes on a message.</summary>
internal static class MessageWords
{
    public static string LabelOf(Message message) => message switch
    {
        PreVoted m => m.IsGranted ? "PreVoted yes" : "PreVoted no",
        Voted m => m.IsGranted ? "Voted yes" : "Voted no",
        Appended { IsMatch: false } => "Appended no",
        AppendEntries { Entries.Count: 0 } => "Committed",
        AppendEntries => "Append",
        _ => message.GetType().Name,
    };

    public static string? BallotOf(Message message) => message switch
    {
        PreVote m => $"{m.Term}",
        PreVoted m => $"{m.Term}",
        RequestVote m => $"{m.Term}",
        AppendEntries m => $"{m.Term}",
        Heartbeat m => $"{m.Term}",
        InstallSnapshot m => $"{m.Term}",
        TimeoutNow m => $"{m.Term}",
        Answer m => $"{m.Term}",
        _ => message.BallotOf() is { } ballot && ballot != Ballot.None ? $"{ballot}" : null,
    };

    /// <summary>Null: the message carries no value or entry.</summary>
    public static string? ValueOf(Message message) => message switch
    {
        Decree.Accept m => $"{m.Value}",
        Decree.Chosen m => $"{m.Value}",
        Decree.Promise { Accepted: { } accepted } => $"{accepted.Value}",
        Decree.Report { Accepted: { } accepted } => $"{accepted.Value}",
        Accept m => $"{m.Slot}: {LogWords.Say(m.Entry)}",
        Promise { Accepted: { Count: > 0 } accepted } => Slots(accepted[0].Slot, accepted[0].Entry, accepted.Count),
        AppendEntries { Entries: { Count: > 0 } entries } m => Slots(m.PreviousSlot + 1, entries[0].Entry, entries.Count),
        Entries { Items: { Count: > 0 } items } m => Slots(m.First, items[0], items.Count),
        _ => null,
    };

    private static string Slots(ulong first, Entry entry, int count) =>
        count == 1 ? $"{first}: {LogWords.Say(entry)}" : $"{first} to {first + (ulong)count - 1}";
}
