using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Paxos.Node.Client;
using Paxos.Node.Http;

namespace Paxos.Node.Commands;

/// <summary><c>paxos watch KEY</c>, <c>paxos watch --prefix P</c></summary>
internal static class WatchCommand
{
    public static Command Create()
    {
        var key = RegisterArguments.OptionalKey();
        var prefix = RegisterArguments.Prefix("Watch all registers whose keys begin with P. \"\" means all registers");
        var from = new Option<string?>("--from")
        {
            Description = "Print only changes after this revision of an earlier put or delete [default: begin with the current values]",
            HelpName = "REV",
        };
        var local = new Option<bool>("--local") { Description = "Begin with the node's own copy, which may be out of date" };
        return ClientCommand.Create(
            "watch",
            "Print the changes of registers until Ctrl-C, one per line: put|delete|reset REVISION KEY VALUE",
            [key, prefix, from, local],
            (parsed, run, ct) =>
            {
                var (what, isPrefix) = RegisterArguments.KeyOrPrefix(parsed, key, prefix);
                return RunAsync(run, what, isPrefix, Revision(parsed.GetValue(from)), parsed.GetValue(local), ct);
            });
    }

    private static async Task<int> RunAsync(ClientRun run, string what, bool isPrefix, ulong? from, bool isLocal, CancellationToken ct)
    {
        using var node = run.Connect();
        var output = new StandardOutput(run.Terminal.Process.Output);
        var client = new WatchClient(
            node,
            run.Endpoints,
            what,
            isPrefix,
            from,
            e => output.WriteLineAsync(run.Json ? JsonSerializer.Serialize(e, TerminalJson.Line.WatchReport) : Printable.Line(Line(e))),
            (endpoint, why) => run.Error.WriteLineAsync(
                $"{run.Name}: {endpoint.ToText()} has stopped sending changes ({why}). The watch continues at another node."))
        {
            IsLocal = isLocal,
        };
        try
        {
            var watching = client.RunAsync(ct);
            if (await Task.WhenAny(watching, output.WhenClosed) != watching)
                return ExitCode.BrokenPipe;
            var outcome = await watching;
            return await run.FailReadAsync(
                outcome, "the watch got no answer. Watching again is safe:", "no node can serve the watch now. Try again later, or another node:");
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            // Ctrl-C is the normal end of a watch.
            return ExitCode.Done;
        }
    }

    private static string Line(WatchReport e)
    {
        var value = e.Value is null ? e.Event == RegisterWatch.Reset ? " (absent)" : "" : " " + RegisterArguments.Print(e.Value);
        return string.Create(CultureInfo.InvariantCulture, $"{e.Event} {(e.More ? e.Version : e.Revision)} {e.Key}{value}");
    }

    private static ulong? Revision(string? text)
    {
        if (text is null)
            return null;
        return TypedNumber.Parse(text)
            ?? throw new UsageException($"--from: '{text}' is no revision. Use the whole number that a watch prints after put or delete.");
    }
}
