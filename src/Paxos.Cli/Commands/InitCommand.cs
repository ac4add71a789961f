using System.CommandLine;
using System.Text.Json;

namespace Paxos.Cli.Commands;

/// <summary><c>paxos init</c></summary>
internal static class InitCommand
{
    // More than paxos.found-after (8 s by default), for which founders that have just started look for an existing cluster.
    private static readonly TimeSpan Search = TimeSpan.FromSeconds(10);

    public static Command Create() => ClientCommand.Create(
        "init", "Found a new cluster of empty nodes. An existing cluster stays as it is", [], (_, run, ct) => RunAsync(run, ct));

    private static async Task<int> RunAsync(ClientRun run, CancellationToken ct)
    {
        using var node = run.Connect();
        var outcome = await EndpointRound.RunAsync(node, run.Endpoints, new MemberClient(node).InitAsync, Search, isRead: false, ct);
        if (outcome.Answer is not Answer.Document<InitDocument> { Content: var result })
            return await MembersCommand.FailAsync(run, outcome, "the cluster may still be founded. You can repeat the command:");
        await run.Output.WriteLineAsync(run.Json
            ? JsonSerializer.Serialize(result, TerminalJson.Indented.InitDocument)
            : result.Founded ? "founded" : "the cluster exists already");
        if (!result.Founded && outcome.Endpoint!.IsLoopback)
            await run.Error.WriteLineAsync("If all founders are on loopback, they found their cluster at their start, and need no order.");
        return ExitCode.Done;
    }
}
