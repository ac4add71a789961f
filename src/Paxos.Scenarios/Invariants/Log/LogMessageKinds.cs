using System.Globalization;
using Paxos.Protocol;
using Paxos.Protocol.Log;

namespace Paxos.Scenarios.Invariants;

/// <summary>What a scenario must know about the messages of a replicated log.</summary>
internal static class LogMessageKinds
{
    // The messages between nodes that every protocol uses.
    private static readonly string[] Shared =
    [
        nameof(Submit), nameof(Refused), nameof(ConfirmRead), nameof(ReadConfirmed), nameof(Fetch), nameof(Entries), nameof(Trimmed),
        nameof(FetchSnapshot), nameof(SnapshotChunk),
    ];

    public static string[] NamesIn(TestedProtocol protocol) => [.. protocol.MessageNames, .. Shared];

    /// <summary>Null: the message has no ballot.</summary>
    public static Ballot? BallotOf(Message message) => First(protocol => protocol.BallotOf(message));

    /// <summary>The slot that the message is about. Null: it is about none, or about several.</summary>
    public static string? SlotOf(Message message) => First(protocol => protocol.SlotOf(message))?.ToString(CultureInfo.InvariantCulture);

    private static T? First<T>(Func<TestedProtocol, T?> find)
        where T : struct
    {
        foreach (var protocol in TestedProtocol.All)
        {
            if (find(protocol) is { } found)
                return found;
        }
        return null;
    }
}
