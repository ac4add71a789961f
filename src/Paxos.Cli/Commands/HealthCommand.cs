using System.CommandLine;
using System.Text.Json;
using Paxos.Actors.Registers;

namespace Paxos.Cli.Commands;

/// <summary><c>paxos health</c></summary>
internal static class HealthCommand
{
    // Longer than paxos.operation-timeout, so that the node can say why it does not serve.
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(7);

    public static Command Create() =>
        ClientCommand.Create("health", "Exit with 0 if all given nodes serve, and otherwise with 2", [], (_, run, ct) => RunAsync(run, ct));

    private static async Task<int> RunAsync(ClientRun run, CancellationToken ct)
    {
        using var node = run.Connect();
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(ct);
        deadline.CancelAfter(Timeout);
        var answers = await Task.WhenAll(run.Endpoints.Select(endpoint => AskAsync(node, endpoint, deadline.Token)));
        var all = run.Endpoints
            .Zip(answers, (endpoint, answer) =>
                new HealthReport(endpoint.ToText(), answer is Answer.Settled, (answer as Answer.Unsettled)?.Detail))
            .ToArray();
        if (run.Json)
            await run.Output.WriteLineAsync(JsonSerializer.Serialize(all, TerminalJson.Indented.HealthReportArray));
        foreach (var each in run.Json ? [] : all)
            await run.Output.WriteLineAsync(Printable.Line(each.Serves ? $"{each.Endpoint} serves" : $"{each.Endpoint} does not serve: {each.Problem}"));
        var serving = all.Count(each => each.Serves);
        // A cluster on this machine may have fewer nodes than there are default endpoints.
        var expected = answers.Count(answer => !run.HasDefaultEndpoints || answer is not Answer.Unreachable);
        if (serving > 0 && serving == expected)
            return ExitCode.Done;
        await run.Error.WriteLineAsync($"{run.Name}: {(serving == 0 ? "no node serves" : "not all nodes serve")}.");
        return ExitCode.NotServed;
    }

    private static async Task<Answer> AskAsync(NodeClient node, Uri endpoint, CancellationToken ct)
    {
        var answer = await node.ProbeAsync(endpoint, ct) ?? await node.SendAsync(
            () => new HttpRequestMessage(HttpMethod.Get, endpoint.At(StatusRoutes.Ready)),
            (response, _) => Task.FromResult<Answer?>(response.IsSuccessStatusCode ? new Answer.Ready() : null),
            isWrite: false,
            ct);
        // A node stays ready for a moment after it has lost its quorum, so a read confirms it. Without the permission, readiness must do.
        if (answer is Answer.Ready && await new RegisterClient(node).ReadAsync(endpoint, "health", Consistency.Linearizable, ct) is not Answer.Invalid and var read)
            answer = read;
        return answer;
    }
}
