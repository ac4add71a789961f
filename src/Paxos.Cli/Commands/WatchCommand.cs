using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Paxos.Actors.Registers;

namespace Paxos.Cli.Commands;

/// <summary><c>paxos watch KEY</c>, <c>paxos watch --prefix P</c></summary>
internal static class WatchCommand
{
    public static Command Create()
    {
        var key = RegisterArguments.OptionalKey();
        var prefix = RegisterArguments.Prefix("Watch all registers whose keys begin with P. \"\" means all registers");
        var from = new Option<string?>("--from")
        {
            Description = "Print only changes after this position, version or revision [default: begin with the current values]",
            HelpName = "POSITION",
        };
        var local = new Option<bool>("--local") { Description = "Begin with the node's own copy, which may be out of date" };
        var positions = new Option<bool>("--positions") { Description = "Begin each line with its position, which --from takes" };
        return ClientCommand.Create(
            "watch",
            "Print the changes of registers until Ctrl-C, one per line: put|delete|reset REVISION KEY VALUE",
            [key, prefix, from, local, positions],
            (parsed, run, ct) =>
            {
                var (what, isPrefix) = RegisterArguments.KeyOrPrefix(parsed, key, prefix);
                var after = Position(parsed.GetValue(from));
                return RunAsync(run, what, isPrefix, after, parsed.GetValue(local), parsed.GetValue(positions), ct);
            });
    }

    private static async Task<int> RunAsync(
        ClientRun run, string what, bool isPrefix, WatchPosition? from, bool isLocal, bool showsPositions, CancellationToken ct)
    {
        using var node = run.Connect();
        // Completes when the reader has closed the pipe. Faults if a write fails otherwise, for example on a full disk.
        var closed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var output = StandardStream.OpenText(run.Terminal.Process.Output, onHangup: () => closed.TrySetResult());
        var streams = new WatchStreams(node, what, isPrefix, from, e => PrintAsync(output, Format(e), closed)) { IsLocal = isLocal };
        var client = new WatchClient(node, run.Endpoints, streams, why => run.Error.WriteLineAsync(Printable.Line($"{run.Name}: {why}")));
        try
        {
            var watching = client.RunAsync(ct);
            if (await Task.WhenAny(watching, closed.Task) != watching)
            {
                await closed.Task;
                return ExitCode.BrokenPipe;
            }
            const string NotServed = "no node serves the watch:";
            return await run.FailReadAsync(await watching, NotServed, NotServed);
        }
        catch (OperationCanceledException) when (ct.IsCancellationRequested)
        {
            // Ctrl-C is the normal end of a watch.
            return ExitCode.Done;
        }

        string Format(WatchReport e) => run.Json
            ? JsonSerializer.Serialize(e, TerminalJson.Line.WatchReport)
            : Printable.Line(showsPositions ? $"{e.Position} {Line(e)}" : Line(e));
    }

    private static async Task PrintAsync(TextWriter output, string line, TaskCompletionSource closed)
    {
        // A line after a lost one would hide the gap.
        if (closed.Task.IsCompleted)
            return;
        try
        {
            await output.WriteLineAsync(line);
        }
        catch (IOException e)
        {
            _ = StandardStream.IsBrokenPipe(e) ? closed.TrySetResult() : closed.TrySetException(e);
        }
    }

    private static string Line(WatchReport e)
    {
        var value = e.Value is null ? e.Event == RegisterWatch.Reset ? " (absent)" : "" : " " + RegisterArguments.Print(e.Value);
        return string.Create(CultureInfo.InvariantCulture, $"{e.Event} {(e.More ? e.Version : e.Revision)} {e.Key}{value}");
    }

    private static WatchPosition? Position(string? text)
    {
        if (text is null)
            return null;
        if (TypedNumber.Parse(text) is { } revision)
            return WatchPosition.EndOf(revision);
        return WatchPosition.TryParse(text.Trim().Trim('"'), out var position)
            ? position
            : throw new UsageException(
                $"--from: '{text}' is no revision or position. Use a position that --positions or --json prints, or a version.");
    }
}
