using Paxos.Node.Http;

namespace Paxos.Node.Client;

/// <summary>Describes the self-healing of a cluster for a terminal.</summary>
internal static class HealingText
{
    public static IEnumerable<string> Of(StatusDocument? status, int maxChanges) => status is { Healing: { } healing, Groups: [var first, ..] }
        ?
        [
            $"self-healing is {(healing.Paused ? "paused" : "on")}: {first.Configuration.Voters.Count} of {healing.WantedVoters} voters",
            .. healing.Changes.TakeLast(maxChanges).Select(change => $"  configuration {change.Epoch}: {change.Reason}"),
            .. healing.Waits.Select(wait => $"  waiting: {wait}"),
        ]
        : [];
}
