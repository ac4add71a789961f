namespace Paxos.Cli.Client;

/// <summary>The outcome of a request to several endpoints.</summary>
/// <param name="Answer">Null: no node settled the request.</param>
/// <param name="Endpoint">The node that settled the request or called it invalid.</param>
/// <param name="Said">A line for each endpoint that did not settle the request.</param>
internal sealed record Outcome(int ExitCode, Answer.Settled? Answer, Uri? Endpoint, IReadOnlyList<string> Said);

/// <summary>
/// Sends a request to one endpoint after another until one settles it. If the outcome is unknown, the next node gets the request too, so it
/// must be safe to repeat. A node that hangs does not answer the probe, and gets no request.
/// </summary>
internal static class EndpointRound
{
    // Longer than paxos.operation-timeout (5 s by default), after which the node itself gives up.
    private static readonly TimeSpan EachTimeout = TimeSpan.FromSeconds(7);
    private static readonly TimeSpan TotalTimeout = TimeSpan.FromSeconds(15);

    public static Task<Outcome> RunAsync(
        NodeClient node, IReadOnlyList<Uri> endpoints, Func<Uri, CancellationToken, Task<Answer>> ask, CancellationToken ct) =>
        RunAsync(node, endpoints, ask, longer: TimeSpan.Zero, isRead: false, ct);

    /// <param name="longer">The time that a node may need in addition.</param>
    /// <param name="isRead">True: an unknown outcome does not hide a later node's refusal.</param>
    public static async Task<Outcome> RunAsync(
        NodeClient node,
        IReadOnlyList<Uri> endpoints,
        Func<Uri, CancellationToken, Task<Answer>> ask,
        TimeSpan longer,
        bool isRead,
        CancellationToken ct)
    {
        using var total = CancellationTokenSource.CreateLinkedTokenSource(ct);
        total.CancelAfter(TotalTimeout + longer);
        var said = new List<string>();
        var code = ExitCode.Usage;
        await foreach (var (endpoint, silent) in SideBySide.AskAsync(endpoints, node.ProbeAsync, total.Token))
        {
            if (total.IsCancellationRequested)
                break;
            using var each = CancellationTokenSource.CreateLinkedTokenSource(total.Token);
            each.CancelAfter(EachTimeout + longer);
            switch (silent ?? await ask(endpoint, each.Token))
            {
                case Answer.Settled settled:
                    return new Outcome(ExitCode.Done, settled, endpoint, said);
                case Answer.Invalid invalid when code != ExitCode.Unknown || isRead:
                    return new Outcome(invalid.Code, null, endpoint, [Line(endpoint, invalid.Detail)]);
                // An earlier endpoint may have executed the request. A usage error would wrongly say that nothing was done.
                case Answer.Invalid invalid:
                    said.Add(Line(endpoint, invalid.Detail));
                    break;
                case Answer.Refused refused:
                    said.Add(Line(endpoint, refused.Detail));
                    code = code == ExitCode.Unknown ? code : ExitCode.Refused;
                    break;
                case Answer.Unknown unknown:
                    said.Add(Line(endpoint, unknown.Detail));
                    code = ExitCode.Unknown;
                    break;
                case Answer.Unreachable unreachable:
                    said.Add(Line(endpoint, unreachable.Detail));
                    break;
            }
        }
        // An interrupted command has sent nothing, unless an outcome is unknown.
        if (code != ExitCode.Unknown)
            ct.ThrowIfCancellationRequested();
        return new Outcome(code, null, null, said);
    }

    private static string Line(Uri endpoint, string detail) => $"  {endpoint.ToText()}: {detail}";
}
