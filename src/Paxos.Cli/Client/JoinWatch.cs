namespace Paxos.Cli.Client;

/// <summary>Waits until a node that was added or replaced has caught up, has got its vote, and that change has settled.</summary>
internal sealed class JoinWatch(NodeClient node, IReadOnlyList<Uri> endpoints, string id, uint epoch, TimeProvider time)
{
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(100);

    /// <summary>What the change waits for.</summary>
    public string Missing { get; private set; } = $"{id} has not caught up yet";

    /// <summary>Returns the settled configuration, or null if it does not come.</summary>
    public async Task<ConfigurationDocument?> RunAsync(CancellationToken ct)
    {
        using var timer = new PeriodicTimer(Interval, time);
        var heardAt = time.GetTimestamp();
        try
        {
            do
            {
                var status = await StatusAsync(ct);
                if (status?.Groups[0].Configuration is { } members && !members.Voters.Concat(members.Learners).Any(member => member.Id == id))
                {
                    Missing = $"{id} was removed again";
                    return null;
                }
                if (status is { Settled: true })
                    return status.Groups[0].Configuration;
                var problem = status is null ? "no running node answers at --endpoints" : Silence(status);
                if (problem is null)
                    heardAt = time.GetTimestamp();
                Missing = problem ?? Lag(status!);
            }
            while (time.GetElapsedTime(heardAt) < Patience && await timer.WaitForNextTickAsync(ct));
        }
        catch (OperationCanceledException)
        {
            // The caller reports what is missing.
        }
        return null;
    }

    private async Task<StatusDocument?> StatusAsync(CancellationToken ct)
    {
        StatusDocument? sick = null;
        await foreach (var (_, (_, status, _)) in SideBySide.AskAsync(endpoints, node.StatusAsync, ct))
        {
            if (status is not { State: "running", Groups: [var first, ..] } || first.Configuration.Epoch < epoch)
                continue;
            if (status.StorageTrouble() is null)
                return status;
            sick = status;
        }
        ct.ThrowIfCancellationRequested();
        return sick;
    }

    private string? Silence(StatusDocument status) =>
        !status.Groups[0].QuorumConnected ? $"node {status.Node} reaches no quorum"
        : status.StorageTrouble() is not null ? $"node {status.Node} cannot write, so it cannot tell. Add another node to --endpoints"
        : status.Peers.FirstOrDefault(peer => peer.Id == id)?.Problem is { } problem ? $"{id} does not answer at {problem}"
        : null;

    private string Lag(StatusDocument status) =>
        status.Groups[0].Configuration.Voters.Any(voter => voter.Id == id)
            ? $"{id} is a voter, but the change has not yet completed for all groups and decisions"
        : status.Groups[0].Lags.TryGetValue(id, out var lag) ? $"{id} is {lag} slots behind"
        : $"{id} has not caught up yet";
}
