using System.CommandLine;
using System.Text.Json;

namespace Paxos.Cli.Commands;

/// <summary><c>paxos healing [pause|resume]</c></summary>
internal static class HealingCommand
{
    private const string Name = "healing";

    public static Command Create()
    {
        var command = ClientCommand.Create(Name, "Show what self-healing has done and waits for, or pause it", [], (_, run, ct) => ShowAsync(run, ct));
        command.Add(ClientCommand.Create("pause", "Stop self-healing on all nodes, until it is resumed", [], (_, run, ct) => SetAsync(run, isPaused: true, ct)));
        command.Add(ClientCommand.Create("resume", "End the pause of self-healing", [], (_, run, ct) => SetAsync(run, isPaused: false, ct)));
        return command;
    }

    private static async Task<int> ShowAsync(ClientRun run, CancellationToken ct)
    {
        var all = await StatusCommand.AskAllAsync(run, ct);
        if (HealingText.SourceIn(all) is not { Healing: { } healing } status)
        {
            var isOff = all.Any(endpoint => endpoint.Status?.State == "running");
            await run.Error.WriteLineAsync(isOff
                ? $"{run.Name}: self-healing is off. Start the nodes with --heal."
                : $"{run.Name}: no running member of a cluster answers at --endpoints. 'paxos status' says why.");
            return isOff ? ExitCode.Refused : ExitCode.NotServed;
        }
        if (run.Json)
        {
            await run.Output.WriteLineAsync(JsonSerializer.Serialize(healing, TerminalJson.Indented.HealingDocument));
            return ExitCode.Done;
        }
        foreach (var line in HealingText.Of(status, maxChanges: int.MaxValue))
            await run.Output.WriteLineAsync(Printable.Line(line));
        return ExitCode.Done;
    }

    private static async Task<int> SetAsync(ClientRun run, bool isPaused, CancellationToken ct)
    {
        using var node = run.Connect();
        var client = new MemberClient(node);
        var outcome = await EndpointRound.RunAsync(node, run.Endpoints, (endpoint, token) => client.PauseAsync(endpoint, new PauseDocument(isPaused), token), ct);
        if (outcome.Answer is not Answer.Document<PauseDocument> { Content: var state })
            return await MembersCommand.FailAsync(run, outcome, "it is not known whether self-healing is paused. You can repeat the command:");
        await run.Output.WriteLineAsync(run.Json ? JsonSerializer.Serialize(state, TerminalJson.Indented.PauseDocument) : isPaused ? "paused" : "resumed");
        return ExitCode.Done;
    }
}
