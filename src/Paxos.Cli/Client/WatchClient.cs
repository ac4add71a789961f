namespace Paxos.Cli.Client;

/// <summary>
/// Watches registers. If a stream ends or becomes silent, the watch resumes at the next node. It neither loses nor repeats events.
/// </summary>
/// <param name="warn">Called once for each interruption, however long it lasts.</param>
internal sealed class WatchClient(NodeClient node, IReadOnlyList<Uri> endpoints, WatchStreams streams, Func<string, Task> warn)
{
    private static readonly TimeSpan BetweenStreams = TimeSpan.FromMilliseconds(100);
    private static readonly TimeSpan BetweenRounds = TimeSpan.FromSeconds(1);

    /// <summary>Runs until it is cancelled. Returns if the request is invalid or forbidden, or if the first round finds no node.</summary>
    public async Task<Outcome> RunAsync(CancellationToken ct)
    {
        var (hasAnswer, hasWarned, next) = (false, false, endpoints);
        while (true)
        {
            var said = new List<string>();
            Uri? server = null;
            await foreach (var (endpoint, silent) in SideBySide.AskAsync(next, node.ProbeAsync, ct))
            {
                var (end, hasServed) = silent is null ? await streams.FollowAsync(endpoint, ct) : (silent, false);
                said.Add($"  {endpoint.ToText()}: {end.Detail}");
                // If one node has taken the request, another node's objection is a fault of that node.
                if (end is Answer.Invalid invalid && (invalid.Code == ExitCode.Refused || !streams.HasBegun))
                    return new Outcome(invalid.Code, null, endpoint, [said[^1]]);
                hasAnswer |= end is not Answer.Unreachable { IsBusy: false } || streams.HasBegun;
                if (hasServed)
                {
                    await warn($"{endpoint.ToText()} has stopped sending changes ({end.Detail}). The watch resumes as soon as it can.");
                    (server, hasWarned) = (endpoint, true);
                    break;
                }
            }
            ct.ThrowIfCancellationRequested();
            if (!hasAnswer)
                return new Outcome(ExitCode.Usage, null, null, said);
            if (!hasWarned)
                await warn($"no node serves the watch yet ({string.Join("; ", said.Select(line => line.Trim()))}). It waits for one.");
            (hasWarned, next) = (true, server is null ? next : After(server));
            await Task.Delay(server is null ? BetweenRounds : BetweenStreams, ct);
        }
    }

    private IReadOnlyList<Uri> After(Uri endpoint)
    {
        var count = endpoints.TakeWhile(each => each != endpoint).Count() + 1;
        return [.. endpoints.Skip(count), .. endpoints.Take(count)];
    }
}
