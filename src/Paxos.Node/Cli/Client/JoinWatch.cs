using Paxos.Node.Http;

namespace Paxos.Node.Client;

/// <summary>Waits until a node that was added or replaced has caught up, has got its vote, and that change has settled.</summary>
internal sealed class JoinWatch(NodeClient node, IReadOnlyList<Uri> endpoints, string id, uint epoch)
{
    private const long SilentAfterMs = 30_000;

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    /// <summary>What the change waits for.</summary>
    public string Missing { get; private set; } = $"{id} has not caught up yet";

    /// <summary>Returns the settled configuration, or null if it does not come.</summary>
    public async Task<ConfigurationDocument?> RunAsync(CancellationToken ct)
    {
        using var timer = new PeriodicTimer(Interval);
        try
        {
            do
            {
                await foreach (var (_, (_, status, _)) in SideBySide.AskAsync(endpoints, node.StatusAsync, ct))
                {
                    if (status is not { State: "running", Groups: [{ Configuration: var members }, ..] } || members.Epoch < epoch)
                        continue;
                    if (Obstacle(status, members) is { } obstacle)
                    {
                        Missing = obstacle;
                        return null;
                    }
                    if (status.Settled)
                        return members;
                    if (members.Voters.Any(voter => voter.Id == id))
                        Missing = $"{id} has its vote, but not all groups and decisions have followed yet";
                    else if (status.Groups[0].Lags.TryGetValue(id, out var lag))
                        Missing = $"{id} is {lag} slots behind";
                    break;
                }
            }
            while (await timer.WaitForNextTickAsync(ct));
        }
        catch (OperationCanceledException)
        {
            // The caller reports what is missing.
        }
        return null;
    }

    private string? Obstacle(StatusDocument status, ConfigurationDocument members) =>
        !members.Voters.Concat(members.Learners).Any(member => member.Id == id) ? $"{id} was removed again"
        : !status.Settled && status.Peers.Any(peer => peer.Id == id && peer.HeardMsAgo > SilentAfterMs) ? $"{id} has been silent for {SilentAfterMs / 1000} s"
        : null;
}
