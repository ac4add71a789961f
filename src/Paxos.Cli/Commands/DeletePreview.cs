using System.Text.Json;
using Paxos.Actors.Registers;

namespace Paxos.Cli.Commands;

/// <summary><c>paxos delete --prefix P --dry-run</c>. It only reads, because the HTTP API has no dry run of a delete.</summary>
internal static class DeletePreview
{
    private const int ShownKeys = 10;

    public static async Task<int> PrintAsync(ClientRun run, string prefix, CancellationToken ct)
    {
        using var node = run.Connect();
        var client = new RegisterClient(node);
        var (after, count, keys) = ((string?)null, 0L, new List<string>());
        do
        {
            var outcome = await EndpointRound.RunAsync(node, run.Endpoints, ReadPageAsync, ct);
            if (outcome.Answer is not Answer.Page { Range: var page })
                return await run.FailReadAsync(outcome, "the read got no answer. Nothing was deleted:", "no node could read the keys:");
            keys.AddRange(page.Items.Take(ShownKeys - keys.Count).Select(item => item.Key));
            (after, count) = (page.Next, count + page.Items.Count);
        }
        while (after is not null);
        string[] lines = run.Json
            ? [JsonSerializer.Serialize(new DeletePreviewReport(count, keys), TerminalJson.Indented.DeletePreviewReport)]
            : [$"{count}", .. keys.Select(Printable.Line)];
        foreach (var line in lines)
            await run.Output.WriteLineAsync(line);
        return ExitCode.Done;

        Task<Answer> ReadPageAsync(Uri endpoint, CancellationToken token) =>
            client.RangeAsync(endpoint, prefix, after, RegisterInputs.MaxLimit, Consistency.Linearizable, token);
    }
}
