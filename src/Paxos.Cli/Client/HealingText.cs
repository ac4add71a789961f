namespace Paxos.Cli.Client;

/// <summary>Describes the self-healing of a cluster for a terminal.</summary>
internal static class HealingText
{
    /// <summary>Returns the best source among the nodes with self-healing, or null. Only the leader knows why a change was refused.</summary>
    public static StatusDocument? SourceIn(IEnumerable<EndpointStatus> all) =>
        all.Select(endpoint => endpoint.Status).Where(status => status?.Healing is not null).MaxBy(status => (status!.Leader?.Id == status.Node, status.Leader is not null));

    public static IEnumerable<string> Of(StatusDocument? status, int maxChanges)
    {
        if (status is not { Healing: { } healing, Groups: [{ Configuration.Voters: var voters }, ..] })
            return [];
        var reachable = voters.Count(voter => voter.Id == status.Node || status.Peers.Any(peer => peer.Id == voter.Id && peer.IsHeard));
        return
        [
            $"self-healing is {(healing.Paused ? "paused" : "on")}. Voters: {voters.Count}, reachable: {reachable}, wanted: {healing.WantedVoters}",
            .. healing.Waits.Select(wait => $"  waiting: {wait}"),
            .. healing.Changes.TakeLast(maxChanges).Select(change => $"  configuration {change.Epoch}: {change.Reason}"),
        ];
    }
}
