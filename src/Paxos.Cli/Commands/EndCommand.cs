using System.CommandLine;
using System.Globalization;

namespace Paxos.Cli.Commands;

/// <summary><c>paxos end lock|election NAME TOKEN</c></summary>
internal static class EndCommand
{
    public static Command Create() => new("end", "End a lock or a leadership whose holder hangs. The next holder does not overlap with it")
    {
        Of(HolderRoute.Lock, "Make the holder of a lock lose it"),
        Of(HolderRoute.Election, "Make the leader of an election lose the leadership"),
    };

    private static Command Of(string kind, string description)
    {
        var name = new Argument<string>("NAME") { Description = $"Name of the {kind}" };
        var token = new Argument<string>("TOKEN") { Description = $"Fencing token of the holder, from 'paxos list {kind}s'" };
        return ClientCommand.Create(kind, description, [name, token], (parsed, run, ct) =>
        {
            var text = parsed.GetRequiredValue(token);
            if (!ulong.TryParse(text.Trim(), NumberStyles.None, CultureInfo.InvariantCulture, out var number) || number == 0)
                throw new UsageException($"TOKEN: '{text}' is no fencing token. 'paxos list {kind}s' shows that of the holder.");
            var target = $"{HolderRoute.Path}?{kind}={Uri.EscapeDataString(parsed.GetRequiredValue(name))}&token={number}";
            return RunAsync(run, new JsonRequest<EndedDocument>(HttpMethod.Delete, target, DataJson.Http.EndedDocument), ct);
        });
    }

    private static async Task<int> RunAsync(ClientRun run, JsonRequest<EndedDocument> request, CancellationToken ct) =>
        (await run.AskAsync(request, ended => [Describe(ended)], ct)).Code;

    private static string Describe(EndedDocument ended) => string.Create(
        CultureInfo.InvariantCulture,
        $"ended {ended.Holder}. The next holder follows after its release, or in {Math.Ceiling(ended.FreeIn)} s at the latest");
}
