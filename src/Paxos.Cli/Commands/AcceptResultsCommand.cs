using System.CommandLine;
using System.Text.Json;

namespace Paxos.Cli.Commands;

/// <summary><c>paxos accept-results MACHINE</c></summary>
internal static class AcceptResultsCommand
{
    public static Command Create()
    {
        var machine = new Argument<string>("MACHINE") { Description = "Name of the app's state machine" };
        return ClientCommand.Create(
            "accept-results",
            "Let withheld replicas serve their replay, although it changes acknowledged results",
            [machine],
            (parsed, run, ct) => RunAsync(run, new AcceptRequest(parsed.GetRequiredValue(machine)), ct));
    }

    private static async Task<int> RunAsync(ClientRun run, AcceptRequest request, CancellationToken ct)
    {
        using var node = run.Connect();
        var client = new MemberClient(node);
        var outcome = await EndpointRound.RunAsync(
            node, run.Endpoints, (endpoint, token) => client.AcceptAsync(endpoint, request, token), ct);
        if (outcome.Answer is not Answer.Document<AcceptedDocument> { Content: var result })
            return await MembersCommand.FailAsync(run, outcome, "some nodes may have accepted the results. You can repeat the command:");
        await run.Output.WriteLineAsync(
            run.Json ? JsonSerializer.Serialize(result, TerminalJson.Indented.AcceptedDocument)
            : result.Nodes.Count == 0 ? "no member that is up withholds its replica"
            : Printable.Line($"accepted on {string.Join(", ", result.Nodes)}"));
        return ExitCode.Done;
    }
}
