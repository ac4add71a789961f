namespace Paxos.Cli.Client;

/// <summary>
/// Sends a request that is safe to repeat, such as a renewal. A node that is cut off may take longer to say so than a session or a lock
/// lasts. So the next node gets the request too if an answer is not prompt.
/// </summary>
/// <param name="interval">The time between two renewals.</param>
internal sealed class HedgedRequest(NodeClient node, IReadOnlyList<Uri> endpoints, TimeSpan? interval)
{
    // A session or a lock lasts for at least a second.
    private static readonly TimeSpan MaxPatience = TimeSpan.FromMilliseconds(200);

    private readonly TimeSpan patience = interval / endpoints.Count is { } share && share < MaxPatience ? share : MaxPatience;

    private volatile Uri? preferred;

    /// <summary>The endpoints, beginning with the one that has last settled a request.</summary>
    public IReadOnlyList<Uri> Endpoints => preferred is { } first ? [.. endpoints.OrderBy(endpoint => endpoint != first)] : endpoints;

    public void Prefer(Uri endpoint) => preferred = endpoint;

    /// <summary>Returns the first success or final refusal, or what all nodes have said. Several calls may run at once.</summary>
    public Task<Outcome> RunAsync(Func<Uri, CancellationToken, Task<Answer>> ask, CancellationToken ct) =>
        RunAsync(ask, firstPatience: patience, laterPatience: patience, ct);

    /// <inheritdoc cref="RunAsync(Func{Uri, CancellationToken, Task{Answer}}, CancellationToken)"/>
    public async Task<Outcome> RunAsync(
        Func<Uri, CancellationToken, Task<Answer>> ask, TimeSpan firstPatience, TimeSpan laterPatience, CancellationToken ct)
    {
        using var ending = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var untried = new Queue<Uri>(Endpoints);
        var (running, failures) = (new List<Task<Outcome>>(), new List<Outcome>());
        try
        {
            for (var pause = firstPatience; untried.Count + running.Count > 0; pause = laterPatience)
            {
                if (untried.TryDequeue(out var next))
                    running.Add(EndpointRound.RunAsync(node, [next], ask, ending.Token));
                var overdue = Task.Delay(untried.Count > 0 ? pause : Timeout.InfiniteTimeSpan, ending.Token);
                var ended = await Task.WhenAny([.. running, overdue]);
                ct.ThrowIfCancellationRequested();
                if (ended is not Task<Outcome> answered)
                    continue;
                running.Remove(answered);
                var outcome = await answered;
                if (outcome is { Endpoint: not null, ExitCode: ExitCode.Done or ExitCode.Refused })
                {
                    preferred = outcome.Endpoint;
                    return outcome;
                }
                failures.Add(outcome);
            }
        }
        finally
        {
            await ending.CancelAsync();
        }
        return Combine(failures);
    }

    private static Outcome Combine(List<Outcome> failures)
    {
        var code = failures.Exists(failure => failure.ExitCode == ExitCode.Unknown) ? ExitCode.Unknown
            : failures.Exists(failure => failure.ExitCode == ExitCode.Refused) ? ExitCode.Refused
            : ExitCode.Usage;
        // A usage error counts only if all nodes report one, because the others may serve again later.
        return (code == ExitCode.Usage ? failures.Find(failure => failure.Endpoint is not null) : null)
            ?? new Outcome(code, null, null, [.. failures.SelectMany(failure => failure.Said)]);
    }
}
