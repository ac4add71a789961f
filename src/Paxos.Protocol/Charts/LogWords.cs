using Paxos.Protocol.Log;

namespace Paxos.Protocol.Charts;

/// <summary>What charts call the messages, events and entries of a replicated log.</summary>
internal static class LogWords
{
    private const int MaxList = 14;

    public static string Say(Message message) => MultiPaxosWords.Say(message) ?? RaftWords.Say(message) ?? message switch
    {
        Entries m => $"Entries({m.First}-{m.Last})",
        Submit m => $"Submit({Say(m.Commands)})",
        SnapshotChunk m => m.Offset == 0 && m.Total == (ulong)m.Bytes.Bytes.Length
            ? $"Snapshot(1-{m.Slot})"
            : $"Snapshot(1-{m.Slot}, {m.Offset + (ulong)m.Bytes.Bytes.Length}/{m.Total})",
        _ => message.ToString(),
    };

    public static string Say(Event @event) => MultiPaxosWords.Say(@event) ?? RaftWords.Say(@event) ?? @event.ToString();

    public static string Say(Entry entry) => entry.Kind switch
    {
        EntryKind.Batch when Batch.Decode(entry.Value) is { Commands.Count: > 0 } batch => Say(batch.Commands),
        EntryKind.Configuration => List("voters", [.. Configuration.Decode(entry.Value).Voters.Select(voter => voter.Id)]),
        _ => entry.ToString(),
    };

    /// <summary>Returns the names of these nodes after this word, or only their number if the names would not fit next to a lane.</summary>
    public static string List(string what, IReadOnlyList<NodeId> nodes)
    {
        var names = $"{what} {string.Join(' ', nodes)}";
        return names.Length <= MaxList ? names : $"{what}: {nodes.Count}";
    }

    private static string Say(EquatableArray<Value> commands) => string.Join(" + ", commands.Select(
        command => PayloadOf(command)?.ToString() ?? Command.Describe(command)));

    /// <summary>What the state machine gets. Null: the command is about a session.</summary>
    public static Value? PayloadOf(Value command) => Command.Decode(command) switch
    {
        Command.Apply m => m.Payload,
        Command.Keyed m => m.Payload,
        _ => null,
    };
}
