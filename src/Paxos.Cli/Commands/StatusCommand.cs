using System.CommandLine;
using System.Text.Json;

namespace Paxos.Cli.Commands;

/// <summary><c>paxos status</c></summary>
internal static class StatusCommand
{
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    public static Command Create() =>
        ClientCommand.Create("status", "Show the state of each node, and which other nodes it hears", [], (_, run, ct) => RunAsync(run, ct));

    public static async Task<IReadOnlyList<EndpointStatus>> AskAllAsync(ClientRun run, CancellationToken ct)
    {
        using var client = run.Connect();
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(ct);
        deadline.CancelAfter(Timeout);
        return await Task.WhenAll(run.Endpoints.Select(endpoint => client.StatusAsync(endpoint, deadline.Token)));
    }

    private static async Task<int> RunAsync(ClientRun run, CancellationToken ct)
    {
        var all = await AskAllAsync(run, ct);
        if (run.Json)
        {
            await run.Output.WriteLineAsync(JsonSerializer.Serialize(all, TerminalJson.Indented.IReadOnlyListEndpointStatus));
        }
        else
        {
            foreach (var line in StatusTable.Render(all))
                await run.Output.WriteLineAsync(Printable.Line(line));
        }
        if (all.Any(endpoint => endpoint.Status is not null))
            return ExitCode.Done;
        if (all.Any(endpoint => endpoint.IsRefused))
            return ExitCode.Refused;
        await run.Error.WriteLineAsync($"{run.Name}: {run.NobodyThere}");
        return ExitCode.Usage;
    }
}
